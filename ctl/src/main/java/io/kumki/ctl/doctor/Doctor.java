package io.kumki.ctl.doctor;

import io.kumki.ctl.config.StoreChoice;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.doctor.Finding.Check;
import io.kumki.ctl.members.Report;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.ctl.session.Parallel;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.sql.Login;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.environment.ImageFiles;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Gathers facts from etcd, the agents and the servers, and runs all checks. It changes nothing. */
public record Doctor(Session session, ClusterAccess cluster, Set<Check> skipped) {

    private static final Duration SQL_LIMIT = Duration.ofSeconds(5);

    /** Worst first. */
    public List<Finding> examine(Groups groups) {
        List<Finding> findings = new ArrayList<>();
        groups.views()
                .forEach((group, view) ->
                        examineGroup(view)
                                .forEach(finding ->
                                        findings.add(
                                                cluster.allGroups()
                                                        ? finding.inGroup(group)
                                                        : finding)));
        findings.addAll(Certificates.ofFiles(session.config(), session.clock().instant()));
        findings.addAll(etcd(Groups.settings(groups.view(cluster.group().orElse(0)))));
        return findings.stream()
                .filter(finding -> !skipped.contains(finding.check()))
                .flatMap(finding -> singleServer() ? ofSingleServer(finding) : Stream.of(finding))
                .sorted(Comparator.comparing(Finding::severity).thenComparing(Finding::check))
                .toList();
    }

    /** One server without etcd has no standby, and no second primary to be fenced from. */
    private static Stream<Finding> ofSingleServer(Finding finding) {
        return switch (finding.check()) {
            case standbys, fencing -> Stream.empty();
            case sync ->
                    Stream.of(finding).filter(_ -> finding.severity() != Finding.Severity.NOTE);
            // its password may be random, and it may admit no client at its published address
            case sql -> Stream.of(Check.sql.note(finding.problem(), finding.remedy()));
            default -> Stream.of(finding);
        };
    }

    private boolean singleServer() {
        return StoreChoice.etcd3(session.config().root()).containsKey(ImageFiles.STORE_KEY);
    }

    private List<Finding> etcd(ClusterSettings settings) {
        if (singleServer()) {
            return List.of();
        }
        try {
            return EtcdChecks.of(cluster.await(cluster.store().checkHealth()), settings);
        } catch (CtlException e) {
            return List.of(
                    Check.etcd.warning(
                            "etcd's members can't be listed: " + e.getMessage(),
                            "Check them with etcdctl endpoint health --cluster."));
        }
    }

    private List<Finding> examineGroup(ClusterView view) {
        List<Report> reports = Report.of(session, view.members().values());
        List<Finding> findings = new ArrayList<>(GroupChecks.of(view, reports));
        reports.forEach(report ->
                findings.addAll(MemberChecks.of(view, report, session.clock().instant())));
        Login login = Login.superuser(session, SQL_LIMIT);
        List<Member> running =
                reports.stream().filter(Report::running).map(Report::member).toList();
        Map<Member, ServerFacts> servers =
                Parallel.ask(
                        running,
                        member ->
                                skipped.contains(Check.sql)
                                        ? ServerFacts.NONE
                                        : ServerFacts.read(login, member));
        findings.addAll(ServerChecks.of(view, servers));
        findings.addAll(BackupChecks.of(view, reports, servers, session.clock().instant()));
        // only a primary outside maintenance mode is guarded, and only Kumki reports how
        Report.ofLeader(view, reports)
                .filter(leader ->
                        leader.primary()
                                && leader.status().has("kumki")
                                && !Groups.settings(view).pause())
                .flatMap(this::fencing)
                .ifPresent(findings::add);
        return findings;
    }

    private Optional<Finding> fencing(Report leader) {
        String metrics;
        try {
            metrics =
                    session.api()
                            .send(leader.member(), "GET", "metrics", null, MemberApi.PROBE)
                            .body();
        } catch (ApiUnreachableException e) {
            return Optional.of(
                    Check.fencing.note(
                            "the watchdog wasn't checked: " + e.getMessage(), "Run doctor again."));
        }
        if (hasValue(metrics, "kumki_watchdog_armed", 1)) {
            return Optional.empty();
        }
        return Optional.of(
                hasValue(metrics, "kumki_lease_guard_running", 0)
                        ? Check.fencing.warning(
                                leader.name()
                                        + " has neither a watchdog nor a lease guard, so a hung agent can leave two primaries",
                                "Set lease_guard: required, or see docs/options/watchdog.md.")
                        : Check.fencing.note(
                                leader.name()
                                        + " has no armed watchdog, which would reset a frozen machine",
                                "See docs/options/watchdog.md."));
    }

    private static boolean hasValue(String metrics, String name, int value) {
        return metrics.lines()
                .anyMatch(line -> line.matches(name + "(\\{.*})? " + value + "(\\.0)?"));
    }
}
