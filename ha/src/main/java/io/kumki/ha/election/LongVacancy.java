package io.kumki.ha.election;

import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.ha.keys.RollbackMark;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Situation;
import io.kumki.ha.sync.FailedPromotions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * There has been no leader for a long time, and this member may not lead by itself. It may lack
 * commits, or defer to a member that doesn't act. It continues to wait, and reports what an
 * operator must do.
 */
public final class LongVacancy {

    /** Elections take seconds, and a lost lease is known after a {@code ttl}. */
    private static final Duration SHORTEST = Duration.ofSeconds(60);

    public static final String FAILOVER =
            "kumkictl failover --candidate NAME, with the member that has the most WAL; commits that"
                    + " it lacks are lost";

    private LongVacancy() {}

    /**
     * When the time without a working leader began. A member that isn't promoted yet doesn't count.
     */
    static OptionalLong since(Situation s) {
        if (s.etcdSilent()) {
            return s.memory().election().leaderlessSinceNanos();
        }
        boolean led =
                s.iHoldKey()
                        ? s.server().primary() || s.followsRemote()
                        : s.cluster()
                                .leader()
                                .flatMap(s.cluster()::member)
                                .filter(LongVacancy::leads)
                                .isPresent();
        if (led) {
            return OptionalLong.empty();
        }
        return s.memory().election().leaderlessSinceNanos().isPresent()
                ? s.memory().election().leaderlessSinceNanos()
                : OptionalLong.of(s.nowNanos());
    }

    private static boolean leads(Member leader) {
        return !leader.status()
                .role()
                .is(ServerRole.REPLICA, ServerRole.UNINITIALIZED, ServerRole.DEMOTED);
    }

    /** The same decision, or one that says what an operator must do. */
    public static Decision explained(Situation s, Decision waits) {
        OptionalLong since = s.memory().election().leaderlessSinceNanos();
        Duration limit = Durations.longer(SHORTEST, s.settings().timing().ttl().multipliedBy(2));
        boolean tells =
                waits.actions().isEmpty()
                        && !s.paused()
                        && since.isPresent()
                        && s.since(since.getAsLong()).compareTo(limit) > 0;
        return tells
                ? new Decision(
                        "election.needs-person",
                        "there has been no leader for "
                                + s.since(since.getAsLong()).toSeconds()
                                + " s, and this member waits: "
                                + waits.reason()
                                + " ("
                                + waits.rule()
                                + "). "
                                + advice(s, waits.rule()),
                        List.of(),
                        waits.memory(),
                        waits.next(),
                        Decision.Severity.NEEDS_OPERATOR)
                : waits;
    }

    private static String advice(Situation s, String rule) {
        Optional<String> unable = FailedPromotions.unable(s);
        boolean onlyYields =
                rule.equals("election.yields") || rule.equals("recovery.waits-for-successor");
        if (unable.isPresent() && onlyYields) {
            return unable.get() + ". Fix that, or start another member";
        }
        return remedy(s, rule) + unable.map(why -> ". Also, " + why).orElse("");
    }

    private static String remedy(Situation s, String rule) {
        return switch (rule) {
            case "election.tagged-nofailover" ->
                    "Start another member, or remove the tag nofailover from this one";
            case "election.unfit" -> "Fix that, or start another member";
            case "election.server-silent" ->
                    "Restart its server with " + s.self().command("restart");
            case "server.starting", "server.stopping" ->
                    "Read PostgreSQL's log, because recovery can take long. If it makes no progress, start another member, or run \"pg_ctl stop -m immediate\" so that the agent starts it again";
            case "election.not-synchronous" ->
                    "According to the key \"sync\", only "
                            + names(RollbackMark.voters(s.cluster().sync()))
                            + " can be sure to have every acknowledged commit. Start one of these. If"
                            + " all of them are lost: "
                            + FAILOVER;
            case "election.lags-too-much" ->
                    "Start the former leader. If it is lost: "
                            + FAILOVER
                            + ". With maximum_lag_timeout, that happens automatically";
            case "election.not-in-failsafe" ->
                    "Start "
                            + names(s.cluster().failsafe().orElseThrow().keySet())
                            + ". If one of them is lost, and you are sure that its server isn't a primary:"
                            + " kumkictl edit-config --set failsafe_mode=false";
            case "election.set-back-waits" -> "Start the members that don't answer";
            case "data.waits-for-leader" ->
                    "Start a member that has the cluster's data. If there is none, restore a backup";
            default -> "If you can't fix that: " + FAILOVER;
        };
    }

    private static String names(Iterable<MemberName> members) {
        StringBuilder names = new StringBuilder();
        members.forEach(name -> names.append(names.isEmpty() ? "" : ", ").append(name));
        return names.toString();
    }
}
