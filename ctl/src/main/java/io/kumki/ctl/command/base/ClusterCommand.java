package io.kumki.ctl.command.base;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.Spelling;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A command about one cluster, or about one group of a Citus cluster. */
public abstract class ClusterCommand extends CtlCommand {

    @Option(names = "--group", paramLabel = "N", description = "the Citus group")
    private @Nullable Integer group;

    /** The group of the command line. */
    protected OptionalInt chosenGroup() {
        return group == null ? OptionalInt.empty() : OptionalInt.of(group);
    }

    /** The group of the command line, else the one of the configuration. */
    protected OptionalInt ownGroup() {
        return group == null ? session().config().citusGroup() : OptionalInt.of(group);
    }

    /** Whether the operator has Citus and must say which group is meant. */
    protected boolean groupMissing() {
        return group == null && session().config().citusGroup().isPresent();
    }

    /** A cluster and some of its members, as named on the command line. */
    public record Target(String cluster, List<String> members) {}

    /**
     * Reads {@code [CLUSTER] [MEMBER...]}. The first word is a member only if the configured
     * cluster has such a member, and no cluster has that name.
     */
    protected Target target(List<String> words) {
        if (words.isEmpty() || isOwnMember(words.getFirst()) && !isCluster(words.getFirst())) {
            return new Target(clusterName(null), words);
        }
        return new Target(words.getFirst(), words.subList(1, words.size()));
    }

    /** Whether a word names a member of the configured cluster, and not that cluster itself. */
    protected boolean isOwnMember(String word) {
        Optional<String> scope = session().config().scope().filter(name -> !name.equals(word));
        if (scope.isEmpty()) {
            return false;
        }
        try (ClusterAccess cluster = open(scope.get(), chosenGroup())) {
            return cluster.readGroups().hasMember(word);
        }
    }

    private boolean isCluster(String word) {
        try (ClusterAccess cluster = open(word, chosenGroup())) {
            return cluster.readGroups().exists();
        } catch (CtlException e) {
            throw new CtlException(
                    "can't check whether "
                            + word
                            + " is also a cluster, so name the cluster first: "
                            + e.getMessage(),
                    e);
        }
    }

    /** The named members, or all if none is named. */
    public static List<Member> named(Target target, Groups groups) {
        for (String name : target.members()) {
            if (!groups.hasMember(name)) {
                List<String> known =
                        groups.members().stream().map(member -> member.name().value()).toList();
                throw new CtlException(
                        name
                                + " is not a member of cluster "
                                + target.cluster()
                                + Spelling.meant(name, known)
                                        .map(meant -> ". Did you mean " + meant + "?")
                                        .orElse(""));
            }
        }
        return groups.members().stream()
                .filter(member ->
                        target.members().isEmpty()
                                || target.members().contains(member.name().value()))
                .toList();
    }

    /** The value of {@code --site}. */
    public static Site siteNamed(String text) {
        return Site.parse(text)
                .orElseThrow(() ->
                        new CtlException(
                                "--site is \"" + text + "\", but must be " + Site.ALLOWED));
    }

    public static CtlException groupNeeded() {
        return new CtlException("For Citus clusters the --group must me specified");
    }

    /** The group of the command line, or of an answer to the prompt for it. */
    protected OptionalInt requiredGroup(boolean mayAsk) {
        if (!groupMissing()) {
            return chosenGroup();
        }
        if (!mayAsk) {
            throw groupNeeded();
        }
        while (true) {
            String answer = console().prompt("Citus group");
            try {
                return OptionalInt.of(Integer.parseInt(answer.strip()));
            } catch (NumberFormatException _) {
                print("Error: '" + answer + "' is not a valid integer.");
            }
        }
    }
}
