package io.kumki.ha.passwords;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureRequests;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureRun.Phase;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobFacts;
import io.kumki.ha.procedure.JobResult;
import io.kumki.ha.procedure.Runs;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A member's part in a password rotation. The members compare their next passwords with the
 * leader's, before and after the operator's answer. Then any leader sets them. Agents log in with
 * either password, so a rotation that ends at any point locks none of them out.
 *
 * @param adopted whether this agent uses the next password of each role
 */
public record RotationSteps(Situation s, ProcedureRun run, JobFacts<Job> jobs, boolean adopted) {
    /**
     * A step takes about a second. This leaves time for a failover, in addition to the {@code ttl}.
     */
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /** Each is also the name of a step. */
    public enum Job {
        CHECK,
        COMPARE,
        SET
    }

    /** The job that must begin. */
    public Optional<Job> job() {
        boolean due =
                step() == Job.SET
                        ? leads() && !s.paused()
                        : !run.reported(s.me())
                                && (s.iHoldKey()
                                        || leaderReport()
                                                .filter(ProcedureRun.Report::ok)
                                                .isPresent());
        return Optional.of(step()).filter(_ -> due && result().isEmpty());
    }

    /** What this member writes to the key. */
    public Optional<ProcedureRun> next() {
        return switch (run.phase()) {
            case CHECKING -> comparison();
            case RUNNING ->
                    Runs.disturbance(s, run)
                            .or(() -> Runs.changeOfMembers(s, run))
                            .or(() ->
                                    Optional.of("no answer from " + run.awaited())
                                            .filter(_ -> late()))
                            .map(why -> run.in(Phase.FAILED, why + "\nNo password was changed."))
                            .or(this::comparison)
                            .or(this::advance);
            case COMMITTED -> leads() && result().isPresent() ? afterSet(result().get()) : follow();
            case DONE, FAILED -> Optional.empty();
        };
    }

    private Optional<ProcedureRun> comparison() {
        if (run.reported(s.me())) {
            return Optional.empty();
        }
        if (s.ongoing().filter(work -> work.operation().replacesData()).isPresent()) {
            return Optional.of(
                    run.withReport(
                            s.me(),
                            false,
                            "a base backup or a rewind is running. Wait for its end"));
        }
        if (leaderReport().filter(report -> !report.ok()).isPresent()) {
            // there is nothing to compare with, and the leader's report prevents the start
            return Optional.of(run.withReport(s.me(), true, ""));
        }
        return result().map(result -> Runs.report(s, run, result));
    }

    private Optional<ProcedureRun> advance() {
        if (!leads() || !run.awaited().isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                step() == Job.CHECK
                        ? run.at(Job.COMPARE.name(), "Comparing the members' next passwords")
                        : run.in(Phase.COMMITTED, "").at(Job.SET.name(), "Setting the passwords"));
    }

    private Optional<ProcedureRun> afterSet(JobResult result) {
        if (!result.ok()) {
            return Optional.of(unfinished(s.me() + ": " + result.text()));
        }
        if (!Runs.hasSameLeader(s, run)) {
            return Optional.of(Runs.report(s, Runs.withLeader(s, run), result));
        }
        if (!late() && !(adopted && ProcedureRequests.silent(s.cluster(), run).isEmpty())) {
            return Optional.empty();
        }
        List<MemberName> behind =
                run.reports().entrySet().stream()
                        .filter(entry -> !run.reported(entry.getKey()) || !entry.getValue().ok())
                        .map(Map.Entry::getKey)
                        .toList();
        return Optional.of(
                run.in(
                        Phase.DONE,
                        "The passwords are changed. On each member, make next_password the password, and reload."
                                + (behind.isEmpty()
                                        ? ""
                                        : "\nKeep both passwords on "
                                                + behind
                                                + " until the change is replayed there.")));
    }

    private Optional<ProcedureRun> follow() {
        if (jobs.stepTook(s, limit().multipliedBy(2))) {
            return Optional.of(unfinished("no primary has confirmed the new passwords"));
        }
        boolean ready = adopted && Runs.hasCaughtUp(s, run);
        return !s.iHoldKey() && !run.reported(s.me()) && (ready || Runs.replaysLate(s))
                ? Optional.of(run.withReport(s.me(), ready, ""))
                : Optional.empty();
    }

    private ProcedureRun unfinished(String why) {
        return run.in(
                Phase.FAILED,
                why
                        + "\nThe roles may have either password. Keep both on all members, and run the command again.");
    }

    private Job step() {
        if (run.phase() == Phase.COMMITTED) {
            return Job.SET;
        }
        return run.step().equals(ProcedureRun.CHECK) ? Job.CHECK : Job.COMPARE;
    }

    private Optional<ProcedureRun.Report> leaderReport() {
        return s.cluster().leader().filter(run::reported).map(name -> run.reports().get(name));
    }

    private Optional<JobResult> result() {
        return jobs.result(step(), run.number());
    }

    private boolean leads() {
        return s.iHoldKey() && s.server().primary();
    }

    private boolean late() {
        return jobs.stepTook(s, limit());
    }

    private Duration limit() {
        return PATIENCE.plus(s.settings().timing().ttl());
    }
}
