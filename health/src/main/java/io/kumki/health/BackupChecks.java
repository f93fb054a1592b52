package io.kumki.health;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.kumki.dcs.cluster.Amounts;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question.Answer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks whether one group could be restored from its backups. */
final class BackupChecks {

    /** How long a backup or verification may take after it became due. */
    private static final Duration GRACE = Duration.ofHours(12);

    /** The coordinator makes one every hour. */
    private static final Duration LATE_RESTORE_POINT = Duration.ofHours(2);

    private static final String VERIFICATION = "backup_verification";
    private static final String SEE_CHECK = "kumkictl backup check shows the cause.";
    private static final String SEE_RESULT = "kumkictl backup verify --last shows the reason.";

    private final Evidence evidence;
    private final List<Report> reports;
    private final List<Finding> findings = new ArrayList<>();

    private BackupChecks(Evidence evidence) {
        this.evidence = evidence;
        this.reports = evidence.reports();
    }

    static List<Finding> of(Evidence evidence) {
        ClusterView view = evidence.view();
        if (view.settings().standbyCluster().isPresent() || declined(evidence)) {
            return List.of();
        }
        if (view.restore().started().isPresent()) {
            return List.of(
                    Check.backups.unknown(
                            "the backups weren't checked, because a restore is in progress",
                            "Look again when it has ended."));
        }
        BackupChecks checks = new BackupChecks(evidence);
        evidence.leader()
                .filter(Report::primary)
                .ifPresentOrElse(
                        checks::schedule,
                        () ->
                                checks.findings.add(
                                        Check.backups.unknown(
                                                "the backups weren't checked, because no primary answers",
                                                "Look again when there is one.")));
        evidence.reports().stream()
                .filter(BackupChecks::hasBackups)
                .forEach(report -> checks.member(view, report, evidence.factsOf(report).server()));
        checks.verification(evidence.now());
        return checks.findings;
    }

    /** Whether the cluster runs without Kumki's backups on purpose. */
    static boolean declined(Evidence evidence) {
        return evidence.reports().stream().noneMatch(BackupChecks::hasBackups)
                && evidence.facts().values().stream().anyMatch(MemberFacts::declinesBackups);
    }

    /** The chosen standby sees its own backup before the leader does. */
    static Optional<Instant> lastBackup(List<Report> reports) {
        return reports.stream()
                .map(report -> report.status().at("/backup/last_success"))
                .filter(JsonNode::isTextual)
                .map(time -> Instant.parse(time.asText()))
                .max(Comparator.naturalOrder());
    }

    /** Empty on a Citus worker, because only the coordinator has the list of restore points. */
    static Optional<Instant> restorableUntil(Evidence evidence) {
        Optional<Report> citus = evidence.leader().filter(leader -> leader.status().has("citus"));
        if (citus.isPresent()) {
            return citus.filter(BackupChecks::coordinates)
                    .flatMap(leader -> evidence.factsOf(leader).archivedUntil());
        }
        return lastBackup(evidence.reports())
                .map(backup ->
                        evidence.leader()
                                .flatMap(leader -> evidence.factsOf(leader).archivedUntil())
                                .filter(backup::isBefore)
                                .orElse(backup));
    }

    /** When the last completed verification ended, if it passed. */
    static Optional<Instant> verified(Evidence evidence) {
        return new BackupChecks(evidence)
                .newest("last_verdict")
                .filter(last -> last.path("outcome").asText().equals("passed"))
                .map(BackupChecks::ended);
    }

    private static boolean hasBackups(Report report) {
        return report.status().has("backup") || report.status().has(VERIFICATION);
    }

    private void schedule(Report leader) {
        if (reports.stream().noneMatch(BackupChecks::hasBackups)) {
            findings.add(missing(leader));
            return;
        }
        for (Report report : reports) {
            if (!hasBackups(report) && (report.equals(leader) || runsKumki(report))) {
                findings.add(
                        Check.backups
                                .warning(
                                        report.name()
                                                + " has backups off, so the cluster has none while it leads",
                                        "Give all members the same backup section.")
                                .criticalIf(report.equals(leader))
                                .answersIf(report.equals(leader), Answer.no, Question.restore));
            }
        }
        if (hasBackups(leader)) {
            age(leader.status().path("backup"));
            if (coordinates(leader)) {
                restorePoint();
            }
        }
    }

    static boolean coordinates(Report report) {
        return report.status().at("/citus/role").asText().equals("coordinator");
    }

    private void restorePoint() {
        Optional<Duration> age =
                restorableUntil(evidence).map(point -> Duration.between(point, evidence.now()));
        String remedy = "Run kumkictl citus backup.";
        if (age.isEmpty()) {
            findings.add(
                    Check.backups.unknown(
                            "no archived restore point for all Citus groups is known", remedy));
        } else if (age.get().compareTo(LATE_RESTORE_POINT) > 0) {
            findings.add(
                    Check.backups.warning(
                            "the last restore point for all Citus groups is "
                                    + Amounts.time(age.get())
                                    + " old",
                            remedy));
        }
    }

    private Finding missing(Report leader) {
        String remedy =
                "See docs/tasks/backup.md. If this is on purpose, set backup.enabled to false, or BACKUP_ENABLED=false in a container.";
        if (!evidence.factsOf(leader)
                .server()
                .parameters()
                .getOrDefault("archive_mode", "off")
                .equals("off")) {
            // this is a supported setup, so doctor must not fail
            return Check.backups
                    .note("Kumki takes no backups, and can't check those of another tool", remedy)
                    .answers(Answer.unknown, Question.restore);
        }
        return reports.stream()
                        .anyMatch(report -> report.status().path("dumps").has("last_success"))
                ? Check.backups.warning(
                        "Kumki takes no backups, so only the dumps can be restored", remedy)
                : Check.backups
                        .warning(
                                "Kumki takes no backups, so it can't restore lost or deleted data",
                                remedy)
                        .answers(Answer.no, Question.restore);
    }

    /** Patroni doesn't report whether it takes backups. */
    private static boolean runsKumki(Report standby) {
        return standby.status().has("kumki");
    }

    private void age(JsonNode ofLeader) {
        Optional<Duration> age =
                reports.stream()
                        .map(report -> report.status().at("/backup/age_seconds"))
                        .filter(JsonNode::isNumber)
                        .map(seconds -> Duration.ofSeconds(seconds.asLong()))
                        .min(Comparator.naturalOrder());
        if (age.isEmpty()
                && !ofLeader.has("running_since")
                && !ofLeader.path("failing").asBoolean()) {
            findings.add(
                    Check.backups.unknown(
                            "the leader hasn't found a complete backup yet",
                            "If this lasts, " + SEE_CHECK));
        } else if (age.isEmpty()) {
            findings.add(
                    Check.backups
                            .warning(
                                    "no complete backup is known",
                                    ofLeader.has("running_since")
                                            ? "Wait for the one that is running."
                                            : SEE_CHECK)
                            .answers(Answer.no, Question.restore));
        } else if (!ofLeader.has("interval_seconds")) {
            findings.add(
                    Check.backups.unknown(
                            "the age of the backups wasn't checked, because the leader reports no schedule",
                            "Upgrade its agent, or read kumkictl backup list."));
        } else if (isLate(age.get(), ofLeader)) {
            findings.add(
                    Check.backups.warning(
                            "the newest backup is "
                                    + Amounts.count(age.get().toHours(), "hour")
                                    + " old",
                            SEE_CHECK));
        }
    }

    private static boolean isLate(Duration age, JsonNode schedule) {
        return schedule.has("interval_seconds")
                && age.compareTo(GRACE.plusSeconds(schedule.path("interval_seconds").asLong())) > 0;
    }

    private void member(ClusterView view, Report report, ServerFacts server) {
        if (report.status().at("/backup/failing").asBoolean()) {
            findings.add(
                    Check.backups.warning("the backups on " + report.name() + " fail", SEE_CHECK));
        }
        if ("off".equals(server.parameters().get("archive_mode"))) {
            findings.add(
                    Check.backups
                            .warning(
                                    "archive_mode is off on "
                                            + report.name()
                                            + ", so its commits can't be restored from the repository",
                                    "If you have set it, for example with ALTER SYSTEM, remove it. Then restart that member, and run kumkictl backup run.")
                            .openly("archiving is off on " + report.name())
                            .criticalIf(report.leads(view)));
        }
    }

    private void verification(Instant now) {
        Optional<JsonNode> verdict = newest("last_verdict");
        if (verdict.isEmpty()
                && reports.stream()
                        .anyMatch(report ->
                                report.status().path(VERIFICATION).has("interval_seconds"))) {
            findings.add(
                    Check.backups.note(
                            "verifications are scheduled, but no member reports a completed one",
                            "Run kumkictl backup verify."));
        }
        verdict.filter(last -> last.path("outcome").asText().equals("failed"))
                .ifPresent(_ ->
                        findings.add(
                                Check.backups
                                        .critical(
                                                "the last verification of a backup failed",
                                                SEE_RESULT)
                                        .answers(Answer.no, Question.restore)));
        newest("last")
                .filter(last -> last.path("outcome").asText().equals("could_not_run"))
                .ifPresent(_ ->
                        findings.add(
                                Check.backups.warning(
                                        "the last verification of a backup couldn't run",
                                        SEE_RESULT)));
        verdict.map(last -> Duration.between(ended(last), now))
                .filter(age ->
                        reports.stream()
                                .anyMatch(
                                        report -> isLate(age, report.status().path(VERIFICATION))))
                .ifPresent(age ->
                        findings.add(
                                Check.backups.warning(
                                        "no backup has been verified for "
                                                + Amounts.count(age.toHours(), "hour"),
                                        "Run kumkictl backup verify.")));
    }

    /** Any member may have run the last one, also one that has left. */
    private Optional<JsonNode> newest(String field) {
        Stream<JsonNode> stored =
                evidence.verified().stream()
                        .map(last ->
                                JsonNodeFactory.instance
                                        .objectNode()
                                        .put("ended", last.ended().toString())
                                        .put("outcome", last.passed() ? "passed" : "failed"));
        return Stream.concat(
                        stored,
                        reports.stream()
                                .map(report -> report.status().path(VERIFICATION).path(field)))
                .filter(JsonNode::isObject)
                .max(Comparator.comparing(BackupChecks::ended));
    }

    private static Instant ended(JsonNode verification) {
        return Instant.parse(verification.path("ended").asText());
    }
}
