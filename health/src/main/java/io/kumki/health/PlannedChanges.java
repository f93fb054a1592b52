package io.kumki.health;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.LeaderChanges;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question.Answer;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Tells the passing states of a switchover or a rolling restart from an outage. */
final class PlannedChanges {

    /** After the hand-over, the members have this long to take their new roles. */
    private static final Duration SETTLING = Duration.ofSeconds(20);

    private static final Set<Check> DISTURBED =
            EnumSet.of(
                    Check.leader,
                    Check.members,
                    Check.standbys,
                    Check.sync,
                    Check.lag,
                    Check.timelines,
                    Check.sites,
                    Check.citus,
                    Check.sql);

    private PlannedChanges() {}

    /** Replaces the findings that a switchover causes with one that names it. */
    static List<Finding> explain(Evidence evidence, List<Finding> findings) {
        List<Finding> passing = findings.stream().filter(PlannedChanges::isPassing).toList();
        Optional<MemberName> from = formerLeader(evidence);
        if (passing.isEmpty() || from.isEmpty() || !goesAsPlanned(evidence, from.get())) {
            return restartsOneStandby(evidence)
                    ? findings.stream()
                            .filter(one ->
                                    !isPassing(one) || one.effects().containsKey(Question.write))
                            .toList()
                    : findings;
        }
        Finding named =
                Check.maintenance
                        .unknown(
                                "a planned switchover from " + from.get() + " is in progress",
                                "Look again in a few seconds. kumkictl why --all shows its steps.")
                        .answers(
                                Answer.changing,
                                passing.stream()
                                        .flatMap(one -> one.effects().keySet().stream())
                                        .toArray(Question[]::new))
                        .answers(Answer.changing, Question.failover);
        return Stream.concat(Stream.of(named), findings.stream().filter(one -> !isPassing(one)))
                .toList();
    }

    /** The procedure has a finding and a time limit of its own. */
    private static boolean restartsOneStandby(Evidence evidence) {
        List<Report> reports = evidence.reports();
        return evidence.view()
                        .procedures()
                        .active()
                        .filter(run -> run.kind() == ProcedureKind.ROLLING_RESTART)
                        .isPresent()
                && reports.stream().allMatch(report -> report.failure().isEmpty())
                && reports.stream().filter(report -> !report.running()).count() < 2;
    }

    private static boolean isPassing(Finding finding) {
        return DISTURBED.contains(finding.check())
                        && !finding.concernsAllGroups()
                        && finding.severity() != Finding.Severity.NOTE
                || finding.check() == Check.backups
                        && finding.severity() == Finding.Severity.UNKNOWN;
    }

    private static Optional<MemberName> formerLeader(Evidence evidence) {
        ClusterView view = evidence.view();
        Optional<MemberName> stopping =
                view.failover()
                        .leader()
                        .filter(name ->
                                view.leadership().heldBy(name)
                                        && evidence.leader().filter(Report::primary).isEmpty()
                                        && view.failover().isDueBefore(evidence.now()));
        return stopping.or(() ->
                evidence.changes()
                        .resignation()
                        .filter(last ->
                                last.switchoverAt()
                                        .filter(time ->
                                                Duration.between(time, evidence.now())
                                                                .abs()
                                                                .compareTo(SETTLING)
                                                        < 0)
                                        .isPresent())
                        .map(LeaderChanges.Resignation::member));
    }

    /** No plan includes a silent agent, a second primary, or another server that is down. */
    private static boolean goesAsPlanned(Evidence evidence, MemberName from) {
        List<Report> reports = evidence.reports();
        return evidence.view().member(from).isPresent()
                && reports.stream().filter(Report::primary).count() < 2
                && reports.stream()
                        .allMatch(report ->
                                report.failure().isEmpty()
                                        && (report.running()
                                                || report.isReserve(evidence.view())
                                                || report.member().name().equals(from)));
    }
}
