package io.kumki.health;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.dcs.cluster.Amounts;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.NoReaders;
import io.kumki.dcs.cluster.ReportPhrases;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question.Answer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Checks what one member's agent reports. */
final class MemberChecks {

    /** HTTP gives the time in whole seconds. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(2);

    /** Replaying this much delays a promotion noticeably. */
    private static final long REPLAY_BACKLOG_BYTES = 256L << 20;

    private static final long LONG_REPLAY_SECONDS = 10;

    /** An archiver that keeps up takes a segment within seconds. */
    private static final Duration OLD_BACKLOG = Duration.ofMinutes(1);

    private static final int LOW_FREE_PERCENT = 10;
    private static final int CRITICAL_FREE_PERCENT = 3;
    private static final int FULL_SOON_MINUTES = 60;

    private final Report report;
    private final String name;
    private final List<Finding> findings = new ArrayList<>();

    private MemberChecks(Report report) {
        this.report = report;
        this.name = report.name();
    }

    static List<Finding> of(ClusterView view, Report report, MemberFacts facts) {
        if (report.failure().isPresent()) {
            return List.of(
                    Check.members.warning(
                            "the agent of "
                                    + report.name()
                                    + " can't be asked: "
                                    + report.failure().get(),
                            "Check that it runs, and that its REST port is reachable from here."));
        }
        MemberChecks checks = new MemberChecks(report);
        if (!report.isReserve(view)) {
            checks.state();
        }
        checks.parameters();
        checks.replay();
        checks.backlogs(view);
        checks.volumes(report.leads(view) ? Question.write : Question.failover);
        checks.dumps();
        checks.pooler(facts);
        checks.clock();

        return checks.findings;
    }

    private void state() {
        String why = "Read kumkictl why " + name + " and the logs on that member.";
        if (!report.running()) {
            findings.add(
                    Check.members.warning(
                            "PostgreSQL on " + name + " isn't running (" + report.activity() + ")",
                            why));
        }
        report.text("impaired")
                .or(() -> report.text("unable"))
                .ifPresent(
                        problem -> findings.add(Check.members.warning(name + ": " + problem, why)));
        report.standstill().ifPresent(problem -> findings.add(Check.lag.warning(problem, why)));
        if (report.running()
                && report.standstill().isEmpty()
                && report.text(NoReaders.FIELD).equals(Optional.of(NoReaders.BEHIND.text()))) {
            findings.add(
                    Check.lag.warning(
                            name + " gets no readers until it has caught up with the leader",
                            "Look for long queries and a slow disk on that member."));
        }
        report.text("foreign_timeline")
                .ifPresent(problem ->
                        findings.add(Check.timelines.warning(name + ": " + problem, why)));
        if (report.status().has("watchdog_failed")) {
            findings.add(
                    Check.fencing.warning(
                            name
                                    + " can't lead, because its required watchdog or lease guard is missing",
                            why));
        }
    }

    private void parameters() {
        if (report.status().has("pending_restart")) {
            String changed =
                    report.status()
                            .path("pending_restart_reason")
                            .propertyStream()
                            .map(Map.Entry::getKey)
                            .collect(Collectors.joining(", "));
            findings.add(
                    Check.restarts.warning(
                            name
                                    + " needs a restart"
                                    + (changed.isEmpty() ? "" : " to apply " + changed),
                            "Run kumkictl restart --pending."));
        }
        report.status()
                .path("parameter_problems")
                .forEach(problem ->
                        findings.add(
                                Check.parameters.warning(
                                        name + ": " + problem.asText(),
                                        "Correct it with kumkictl edit-config, or in that member's file.")));
    }

    private void replay() {
        if (!report.running() || report.primary() || report.member().tags().nofailover()) {
            return;
        }
        long backlog = report.positionBytes() - report.replayedBytes();
        if (backlog > REPLAY_BACKLOG_BYTES) {
            findings.add(
                    Check.lag.warning(
                            name
                                    + " must replay "
                                    + Amounts.bytes(backlog)
                                    + " of WAL before it can be promoted",
                            "Look for long queries on it. Tag a delayed standby nofailover."));
        }
        report.unreadySlots()
                .forEach(slot ->
                        findings.add(
                                Check.slots.warning(
                                        "the logical slot "
                                                + slot
                                                + " isn't ready for a failover to "
                                                + name,
                                        "Check that its consumer is running. See docs/options/slots.md.")));
    }

    private void backlogs(ClusterView view) {
        JsonNode status = report.status();
        Duration waited = Duration.ofSeconds(status.path("archive_backlog_seconds").asLong());
        if (waited.compareTo(OLD_BACKLOG) >= 0 && !status.has("archiver_stuck")) {
            findings.add(
                    Check.archiver.warning(
                            "the archive is "
                                    + Amounts.time(waited)
                                    + " behind "
                                    + name
                                    + ", so a restore can't reach later commits",
                            "Speed up archive_command. In pgBackRest's file, set compress-type=zst, and for a distant repository archive-async=y and process-max=2."));
        }
        report.text("waits_for_checkpoint")
                .ifPresent(wait ->
                        findings.add(
                                Check.lag
                                        .warning(
                                                "on " + name + ", " + wait,
                                                "Wait, because PostgreSQL can't interrupt a checkpoint. A faster disk shortens it.")
                                        .answers(Answer.at_risk, Question.write)));
        for (Member member : view.members().values()) {
            long seconds = status.path("replay_seconds").path(member.name().value()).asLong();
            if (seconds >= LONG_REPLAY_SECONDS && !member.tags().nofailover()) {
                findings.add(
                        Check.lag.warning(
                                member.name()
                                        + " would replay for about "
                                        + seconds
                                        + " s before a promotion",
                                "Check its disk and its load. Tag a delayed standby nofailover."));
            }
        }
    }

    private void dumps() {
        JsonNode dumps = report.status().path("dumps");
        String last =
                dumps.has("last_success")
                        ? "; the last complete ones are from " + dumps.path("last_success").asText()
                        : "";
        if (dumps.path("failing").asBoolean()) {
            findings.add(
                    Check.dumps.warning(
                            "the dumps on " + name + " fail" + last,
                            "kumkictl dump list shows the error."));
        } else if (dumps.path("overdue").asBoolean()) {
            findings.add(
                    Check.dumps.warning(
                            "the dumps on " + name + " are overdue" + last,
                            "Read that member's log. If they take this long, raise dumps.interval_minutes."));
        }
        if (dumps.path("nothing_matches").asBoolean()) {
            findings.add(
                    Check.dumps.warning(
                            "the dump filter of " + name + " matches no database",
                            "Correct dumps.filter, or BACKUP_ONLY_FILTER in a container."));
        }
    }

    private void pooler(MemberFacts facts) {
        JsonNode pooler = report.status().path("pooler");
        boolean down = pooler.at("/primary/state").asText().equals("down");
        pooler.path("problems")
                .valueStream()
                .filter(problem ->
                        facts.own().isEmpty()
                                || !problem.asText().startsWith(ReportPhrases.POOLED_LOGIN_FAILS))
                .forEach(problem ->
                        findings.add(
                                Check.pooler
                                        .warning(
                                                "the pooler of " + name + ": " + problem.asText(),
                                                "See docs/tasks/pooler.md.")
                                        .withCodeIf(
                                                problem.equals(pooler.path("hba_problem")),
                                                "pooler-hba-rules")
                                        .answersIf(down, Answer.at_risk, Question.write)));
        if (!pooler.has("problems") && down) {
            findings.add(
                    Check.pooler
                            .warning(
                                    "the pooler of " + name + " isn't running",
                                    "It starts once there is a primary. Otherwise read that member's log.")
                            .answers(Answer.at_risk, Question.write));
        }
        if (!pooler.path("named_statements").asBoolean(true)) {
            findings.add(
                    Check.pooler.note(
                            "the PgBouncer of "
                                    + name
                                    + " is older than 1.22, so drivers that name their prepared statements get errors",
                            "Install a newer one from Debian 13 or PostgreSQL's own package repository, or see docs/tasks/pooler.md."));
        }
    }

    private void volumes(Question affected) {
        JsonNode data = report.status().path("volumes").path("data");
        JsonNode wal = report.status().path("volumes").path("wal");
        volume("data", data, affected);
        if (!wal.equals(data)) {
            volume("WAL", wal, affected);
        }
    }

    private void volume(String which, JsonNode volume, Question affected) {
        long free = volume.path("free_bytes").asLong();
        long onePercent = volume.path("total_bytes").asLong() / 100;
        long minutes = volume.path("full_in_minutes").asLong(Long.MAX_VALUE);
        if (free < onePercent * LOW_FREE_PERCENT || minutes < FULL_SOON_MINUTES) {
            findings.add(
                    Check.disk
                            .warning(
                                    "the "
                                            + which
                                            + " volume of "
                                            + name
                                            + " has "
                                            + Amounts.bytes(free)
                                            + " free"
                                            + (minutes < FULL_SOON_MINUTES
                                                    ? " and will be full in " + minutes + " min"
                                                    : ""),
                                    "Free some space, or enlarge the volume.")
                            .criticalIf(free < onePercent * CRITICAL_FREE_PERCENT)
                            .answers(Answer.at_risk, affected));
        }
    }

    private void clock() {
        Duration offset = report.clockOffset();
        if (offset.abs().compareTo(CLOCK_TOLERANCE) >= 0) {
            findings.add(
                    Check.clocks.warning(
                            "the clock of "
                                    + name
                                    + " is "
                                    + offset.abs().toSeconds()
                                    + " s "
                                    + (offset.isNegative() ? "behind" : "ahead of")
                                    + " this machine's",
                            "Run NTP on both. Schedules and log times depend on it, leases don't."));
        }
    }
}
