package io.kumki.ctl.command;

import io.kumki.dcs.cluster.Spelling;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Says what a mistyped or guessed word may have meant. */
public final class Hints {

    /** Nobody should get to these by accident. */
    private static final Set<String> DELETING =
            Set.of("remove", "reinit", "uninstall", "--confirm");

    /** Words that people know from other tools and try after {@code command}. */
    private record Guess(String command, String words, String advice) {
        Guess(String words, String advice) {
            this("kumkictl", words, advice);
        }
    }

    private static final String RECOVERY =
            "To go back in time, see 'kumkictl help restore'. After the loss of all machines, see --recover in 'kumkictl help install'. If the cluster has no leader, run 'kumkictl doctor'.";

    private static final List<Guess> GUESSES =
            List.of(
                    new Guess(
                            "status state show info ls members nodes cluster lag",
                            "'kumkictl list' shows the members, and 'kumkictl doctor' their problems."),
                    new Guess(
                            "health check verdict repair fix rejoin rewind resync rebuild recreate reset",
                            "'kumkictl doctor' shows each problem with its remedy."),
                    new Guess("recover recovery pitr rollback revert undo", RECOVERY),
                    new Guess(
                            "promote demote stepdown failback",
                            "'kumkictl switchover' changes the leader. For a whole standby cluster, use promote-cluster or demote-cluster."),
                    new Guess(
                            "start stop",
                            "Start or stop the agent's service or container. To turn off only automatic failover, run 'kumkictl pause'."),
                    new Guess("maintenance unpause", "Did you mean pause or resume?"),
                    new Guess(
                            "config settings set get", "Did you mean show-config or edit-config?"),
                    new Guess("log logs explain", "Did you mean why or events?"),
                    new Guess("create setup bootstrap", "Did you mean init?"),
                    new Guess("add join replace member node", "See 'kumkictl help machine'."),
                    new Guess("renew rotate", "Did you mean certificates or passwords?"),
                    new Guess("certs tls", "Did you mean certificates?"),
                    new Guess("sql psql connect", "Did you mean query or dsn?"),
                    new Guess("verify", "Did you mean backup verify?"),
                    new Guess("kumkictl backup", "create take start now", "Did you mean run?"),
                    new Guess(
                            "kumkictl backup",
                            "status info show ls",
                            "Did you mean list or check?"),
                    new Guess("kumkictl backup", "restore recover", RECOVERY),
                    new Guess(
                            "kumkictl backup",
                            "remove delete expire prune",
                            "Backups expire by themselves, as the retention says."),
                    new Guess("kumkictl machine", "move", "Did you mean move-etcd?"),
                    new Guess("kumkictl dump", "restore", "Did you mean load?"),
                    new Guess("kumkictl citus", "list", "Did you mean status?"),
                    new Guess("kumkictl machine", "replace", "Did you mean add --replaces?"),
                    new Guess("kumkictl restore", "--time", "Did you mean --to-time?"),
                    new Guess("kumkictl install", "--to-time", "Did you mean --time?"));

    private Hints() {}

    public static String spelling(String word, Collection<String> known) {
        return after("", word, known);
    }

    /** The hint begins with a space, or is empty. */
    public static String after(String command, String word, Collection<String> known) {
        Map<String, String> advice = new LinkedHashMap<>();
        known.forEach(name -> advice.put(name, "Did you mean " + name + "?"));
        for (Guess guess : GUESSES) {
            if (guess.command().equals(command)) {
                Stream.of(guess.words().split(" "))
                        .forEach(name -> advice.put(name, guess.advice()));
            }
        }
        return Spelling.meant(word.toLowerCase(Locale.ROOT), advice.keySet())
                .filter(meant -> !(DELETING.contains(meant) && known.contains(meant)))
                .map(meant -> " " + advice.get(meant))
                .orElse("");
    }
}
