package io.kumki.ctl.command.inspect;

import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.ClusterName;
import io.kumki.ctl.command.base.FormatOption;
import io.kumki.ctl.doctor.LossWarnings;
import io.kumki.ctl.doctor.StandbyEvidence;
import io.kumki.ctl.members.Reports;
import io.kumki.ctl.output.Column;
import io.kumki.ctl.output.OutputFormat;
import io.kumki.ctl.output.OutputFormat.Missing;
import io.kumki.ctl.output.Table;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.cluster.Amounts;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.FastFailover;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ShownRole;
import io.kumki.health.Finding;
import io.kumki.health.Proofs;
import io.kumki.health.Rehearsal;
import io.kumki.health.Report;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Says what a failover would do right now. It changes nothing, and exits with 1 if no member could
 * take over.
 */
@Command(
        name = "rehearse",
        description = "Show which member would win a failover now, and what would be lost.")
public final class RehearseCommand extends ClusterCommand {

    @Mixin private final ClusterName name = new ClusterName();

    @Mixin private final FormatOption format = new FormatOption();

    @Option(
            names = "--site",
            paramLabel = "SITE",
            description = "rehearse the loss of this whole site")
    private @Nullable String site;

    @Override
    public Integer call() {
        try (ClusterAccess cluster = open(clusterName(name.given()), chosenGroup())) {
            if (site != null) {
                return new SiteRehearsal(session(), cluster, siteNamed(site), format.chosen())
                                .show(existing(cluster))
                        ? DONE
                        : FAILED;
            }
            SortedMap<Integer, Rehearsal> groups = new TreeMap<>();
            existing(cluster)
                    .views()
                    .forEach((group, view) ->
                            groups.put(
                                    group,
                                    new Rehearsal(
                                            view, Reports.of(session(), view.members().values()))));
            Map<Report, List<Finding>> risks = risks(groups.values());
            print(format.chosen().format("", table(cluster, groups, risks), Missing.LEAVE_OUT));
            if (format.chosen() == OutputFormat.pretty) {
                groups.forEach((group, rehearsal) -> {
                    if (cluster.allGroups()) {
                        print("Citus group: " + group);
                    }
                    summarize(rehearsal);
                    new LossWarnings(session()).ofLeaderChange(rehearsal.view());
                    rehearsal.standbys().stream()
                            .flatMap(standby -> risks.getOrDefault(standby, List.of()).stream())
                            .forEach(risk -> print(line(risk)));
                });
            }
            return groups.values().stream().anyMatch(rehearsal -> rehearsal.winners().isEmpty())
                    ? FAILED
                    : DONE;
        }
    }

    /** For each standby, why it may not be able to do the leader's job. */
    private Map<Report, List<Finding>> risks(Collection<Rehearsal> groups) {
        Map<Report, List<Finding>> risks = new HashMap<>();
        for (Rehearsal rehearsal : groups) {
            Proofs proofs = StandbyEvidence.proofs(session(), rehearsal);
            rehearsal.standbys().forEach(standby -> risks.put(standby, proofs.against(standby)));
        }
        return risks;
    }

    static String line(Finding risk) {
        return (risk.severity() == Finding.Severity.WARNING ? "Warning: " : "Unknown: ")
                + risk.problem()
                + ". "
                + risk.remedy();
    }

    private Table table(
            ClusterAccess cluster,
            SortedMap<Integer, Rehearsal> groups,
            Map<Report, List<Finding>> risks) {
        List<List<Object>> rows = new ArrayList<>();
        groups.forEach((group, rehearsal) -> {
            for (Report standby : rehearsal.standbys()) {
                rows.add(
                        List.of(
                                group,
                                standby.name(),
                                ShownRole.of(
                                                standby.member(),
                                                rehearsal.view(),
                                                Groups.settings(rehearsal.view()))
                                        .text(),
                                standby.running() ? rehearsal.behindBytes(standby) : "",
                                rehearsal.verdict(standby),
                                risks.getOrDefault(standby, List.of()).stream()
                                        .map(Finding::problem)
                                        .collect(Collectors.joining("; "))));
            }
        });
        Table table =
                new Table(
                        List.of(
                                Column.right("Group"),
                                Column.left("Member"),
                                Column.left("Role"),
                                Column.right("Bytes behind"),
                                Column.left("Result"),
                                Column.left("Risks")),
                        rows);
        if (format.chosen() == OutputFormat.pretty) {
            table = table.withoutLastColumn(); // the sentences are too long for it
        }
        return cluster.citus() ? table : table.withoutFirstColumn();
    }

    private void summarize(Rehearsal rehearsal) {
        ClusterSettings settings = settings(rehearsal.view());
        Optional<MemberName> leader = rehearsal.view().leader();
        String start =
                leader.map(member -> "If " + member + " failed now, ")
                        .orElse("There is no leader, and ");
        List<Report> winners = rehearsal.winners();
        if (winners.isEmpty()) {
            print(start + "no member would take over.");
            return;
        }
        print(
                start
                        + winners.stream().map(Report::name).collect(Collectors.joining(" or "))
                        + " would take over"
                        + (leader.isEmpty()
                                ? "."
                                : FastFailover.applies(rehearsal.view(), settings)
                                        ? " within seconds (fast_failover)."
                                        : " when its lease runs out (at most "
                                                + settings.timing().ttl().toSeconds()
                                                + " s)."));
        long behind = rehearsal.behindBytes(winners.getFirst());
        if (settings.standbyCluster().isPresent()) {
            print("A standby cluster has no commits of its own to lose.");
        } else if (rehearsal.synchronous()) {
            print("No synchronous commit would be lost.");
            if (behind > 0) {
                print(
                        "About "
                                + Amounts.bytes(behind)
                                + " of other WAL would be lost, including commits that didn't wait for a standby.");
            }
        } else if (behind > 0) {
            print(
                    "About "
                            + Amounts.bytes(behind)
                            + " of WAL would be lost, because replication is asynchronous.");
        } else {
            print(
                    "No WAL is missing at this moment, but asynchronous replication can lose the last commits.");
        }
        for (Report winner : winners) {
            winner.unreadySlots()
                    .forEach(slot ->
                            print(
                                    "The consumer of logical slot "
                                            + slot
                                            + " could miss changes on "
                                            + winner.name()
                                            + "."));
        }
    }
}
