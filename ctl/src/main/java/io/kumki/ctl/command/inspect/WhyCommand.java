package io.kumki.ctl.command.inspect;

import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.FormatOption;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.explain.Decisions;
import io.kumki.ctl.explain.LeaderHistory;
import io.kumki.ctl.output.Column;
import io.kumki.ctl.output.OutputFormat;
import io.kumki.ctl.output.OutputFormat.Missing;
import io.kumki.ctl.output.Table;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.LeaderChanges;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Explains each change of leader, newest first. On request it prints the members' decisions. */
@Command(name = "why", description = "Explain each change of leader, or a member's last decisions.")
public final class WhyCommand extends ClusterCommand {

    private static final List<Column> COLUMNS =
            Stream.of("Time", "Group", "TL", "From", "To", "Reason", "Requested by", "Loss")
                    .map(Column::left)
                    .toList();

    @Parameters(
            arity = "0..*",
            paramLabel = "[CLUSTER_NAME] [MEMBER_NAMES...]",
            hideParamSyntax = true,
            description = "name members to see their decisions")
    private List<String> words = List.of();

    @Option(
            names = {"-c", "--cluster"},
            paramLabel = "CLUSTER_NAME",
            description = "the cluster, if a member has the same name")
    private @Nullable String name;

    @Option(
            names = "-n",
            paramLabel = "N",
            description = "the last N changes, or decisions of each member (default: 10)")
    private int number = 10;

    @Option(
            names = {"-a", "--all"},
            description = "also show the members' decisions, including those that only wait")
    private boolean all;

    @Option(
            names = "--changes",
            description = "print the changes of leader with --format, not the decisions")
    private boolean onlyChanges;

    @Mixin private final FormatOption format = new FormatOption();

    private record Change(OptionalInt group, LeaderChanges.Entry entry) {}

    @Override
    public Integer call() {
        Target target =
                name != null || !words.isEmpty() && isOwnMember(words.getFirst())
                        ? new Target(clusterName(name), words)
                        : target(words);
        try (ClusterAccess cluster = open(target.cluster(), chosenGroup())) {
            Groups groups = cluster.readGroups();
            if (!groups.exists()) {
                throw new CtlException(
                        target.cluster()
                                + " is neither a cluster nor a member. kumkictl list --all shows both");
            }
            List<Member> members = named(target, groups);
            if (onlyChanges
                    || target.members().isEmpty() && format.chosen() == OutputFormat.pretty) {
                printChanges(changes(cluster, groups));
                if (onlyChanges) {
                    return DONE;
                }
                if (!all) {
                    printDivergedWal(members);
                    groups.views()
                            .forEach((group, view) ->
                                    explainVacancy(
                                            cluster.citus() ? "Group " + group : "The cluster",
                                            view));
                    return DONE;
                }
                print("");
            }
            if (members.isEmpty()) {
                throw new CtlException(cluster.name() + " cluster doesn't have any members");
            }
            boolean answered = new Decisions(session(), format.chosen(), number, all).show(members);
            if (format.chosen() == OutputFormat.pretty) {
                printDivergedWal(members);
            }
            return answered ? DONE : FAILED;
        }
    }

    private void printDivergedWal(List<Member> members) {
        List<String> lines =
                members.stream()
                        .flatMap(member ->
                                member.divergedWal().stream()
                                        .map(kept -> member.name() + " keeps " + kept))
                        .toList();
        if (!lines.isEmpty()) {
            print("");
            lines.forEach(this::print);
        }
    }

    private List<Change> changes(ClusterAccess cluster, Groups groups) {
        List<Change> changes = new ArrayList<>();
        groups.views()
                .forEach((key, view) -> {
                    OptionalInt group = cluster.citus() ? OptionalInt.of(key) : OptionalInt.empty();
                    try (ClusterAccess one = open(cluster.name(), group)) {
                        new LeaderHistory(
                                        view.history(),
                                        one.await(one.store().readLeaderChanges()),
                                        session().clock())
                                .changes()
                                .forEach(entry -> changes.add(new Change(group, entry)));
                    }
                });
        changes.sort(Comparator.comparing(change -> change.entry().time()));
        return changes.reversed();
    }

    private void printChanges(List<Change> changes) {
        Stream<Change> shown = changes.stream().limit(Math.max(0, number));
        if (format.chosen() != OutputFormat.pretty) {
            print(
                    format.chosen()
                            .format(
                                    "",
                                    new Table(COLUMNS, shown.map(WhyCommand::row).toList()),
                                    Missing.LEAVE_OUT));
        } else if (changes.isEmpty()) {
            print("No change of leader is recorded.");
        } else {
            shown.map(this::line).forEach(this::print);
        }
    }

    private String line(Change change) {
        return "%-19s  %s%s"
                .formatted(
                        LeaderHistory.timeOf(change.entry())
                                .map(time -> Timestamps.seconds(time, session().clock()))
                                .orElse("(time unknown)"),
                        change.group().isPresent()
                                ? "group " + change.group().getAsInt() + ": "
                                : "",
                        LeaderHistory.sentence(change.entry()));
    }

    private static List<Object> row(Change change) {
        LeaderChanges.Entry entry = change.entry();
        return List.of(
                LeaderHistory.timeOf(entry).map(Instant::toString).orElse(""),
                change.group().isPresent() ? change.group().getAsInt() : "",
                entry.timeline() == 0 ? "" : entry.timeline(),
                entry.from().map(MemberName::value).orElse(""),
                entry.to().value(),
                entry.reason(),
                entry.requestedBy().orElse(""),
                entry.loss());
    }

    private void explainVacancy(String subject, ClusterView view) {
        if (view.leader().isEmpty()) {
            print(
                    "\n"
                            + subject
                            + " has no leader now. "
                            + (view.members().isEmpty()
                                    ? "No agent is running."
                                    : "The last decision of each member:"));
            new Decisions(session(), format.chosen(), 1, false)
                    .show(List.copyOf(view.members().values()));
        }
    }
}
