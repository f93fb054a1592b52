package io.kumki.ha.upgrade;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.IdentityChange;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureRun.Phase;
import io.kumki.dcs.cluster.TimelineHistory;
import io.kumki.dcs.cluster.UpgradePlans;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobResult;
import io.kumki.ha.procedure.ReplayWait;
import io.kumki.ha.procedure.Runs;
import io.kumki.ha.sync.SyncPlan;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What a member writes to the key {@code procedure} during an upgrade. Each member reports on each
 * step, and the leader begins the next.
 */
public final class UpgradeSteps {
    /** How long a step waits for something that takes a second in a healthy cluster. */
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /** How long a step whose time grows with the data may make no progress. */
    private static final Duration WORK_LIMIT = Duration.ofMinutes(10);

    /** How long the clients wait for a synchronous standby, unless the mode is strict. */
    private static final Duration SYNC_WAIT = Duration.ofSeconds(20);

    private static final List<UpgradeJob> ORDER =
            List.copyOf(EnumSet.range(UpgradeJob.CHECK, UpgradeJob.LINK));

    private UpgradeSteps() {}

    public static Optional<UpgradeWrite> next(Situation s, UpgradeFacts facts) {
        if (s.etcdSilent()) {
            return Optional.empty();
        }
        return s.cluster()
                .procedures()
                .of(ProcedureKind.UPGRADE)
                .flatMap(run ->
                        switch (run.phase()) {
                            case CHECKING ->
                                    checks(s, facts, run).map(next -> UpgradeWrite.of(s, next));
                            case RUNNING -> beforeCommit(s, facts, run);
                            case COMMITTED ->
                                    afterCommit(s, facts, run)
                                            .map(next -> UpgradeWrite.of(s, next));
                            case DONE, FAILED -> Optional.<UpgradeWrite>empty();
                        })
                .or(() -> VerdictSteps.next(s, facts));
    }

    private static Optional<ProcedureRun> checks(
            Situation s, UpgradeFacts facts, ProcedureRun run) {
        if (run.reported(s.me())) {
            return Optional.empty();
        }
        return UpgradeObstacles.of(s, facts, run)
                .map(JobResult::failed)
                .or(() -> facts.jobs().result(UpgradeJob.CHECK, run.number()))
                .map(result -> UpgradeObstacles.withChecksumsCompared(run, result))
                .map(result -> Runs.report(s, run, result))
                .or(() -> Optional.of(run.withBegun(s.me())).filter(begun -> !begun.equals(run)));
    }

    /** Why the upgrade must end on the old version. */
    static Optional<String> failure(Situation s, UpgradeFacts facts, ProcedureRun run) {
        String leader = UpgradeValues.text(run, UpgradePlans.LEADER);
        if (s.cluster().leader().filter(name -> name.value().equals(leader)).isEmpty()
                || s.followsRemote()) {
            return Optional.of(leader + " no longer runs the primary");
        }
        return Runs.disturbance(s, run)
                .or(() -> Runs.changeOfMembers(s, run))
                .or(() -> ownFailure(s, facts, run));
    }

    private static Optional<String> ownFailure(Situation s, UpgradeFacts facts, ProcedureRun run) {
        // these also keep an old request from running again after a rollback of etcd
        if (s.endingAsked() || !facts.succeeded(UpgradeJob.CHECK, run)) {
            return Optional.of("the agent of " + s.me() + " was stopped or restarted");
        }
        if (s.memory().history().storeTrust().doubt().isPresent()) {
            return Optional.of("etcd was rolled back");
        }
        if (UpgradeJob.CONVERT.isStepOf(run)
                && UpgradeValues.converts(s, run)
                && !run.reported(s.me())) {
            return Optional.empty();
        }
        // a member that still links watches its own progress
        boolean othersWork =
                UpgradeJob.LINK.isStepOf(run) && run.reported(s.me()) && !run.awaited().isEmpty()
                        || UpgradeJob.CONVERT.isStepOf(run)
                                && run.awaited().stream()
                                        .allMatch(s.cluster().leadership()::heldBy);
        boolean brief = UpgradeJob.HOLD.isStepOf(run) || UpgradeJob.CONVERT.isStepOf(run);
        Duration limit =
                brief
                        ? PATIENCE
                        : WORK_LIMIT.plus(
                                UpgradeJob.PREPARE.isStepOf(run)
                                        ? run.waitLimit().time()
                                        : Duration.ZERO);
        long since = brief ? facts.jobs().stepSinceNanos() : facts.jobs().progressNanos();
        return !othersWork && s.since(since).compareTo(limit) > 0
                ? Optional.of(
                        "the step \""
                                + run.detail()
                                + "\" made no progress for "
                                + limit.toSeconds()
                                + " s; it waited for "
                                + run.awaited())
                : Optional.empty();
    }

    private static Optional<UpgradeWrite> beforeCommit(
            Situation s, UpgradeFacts facts, ProcedureRun run) {
        Optional<UpgradeJob> step = ORDER.stream().filter(job -> job.isStepOf(run)).findFirst();
        Optional<String> failure =
                step.isEmpty()
                        ? Optional.of("there is no step " + run.step())
                        : failure(s, facts, run);
        if (failure.isPresent()) {
            return Optional.of(
                    UpgradeWrite.failed(
                            s,
                            run,
                            failure.get()
                                    + "\nThe cluster continues on the old version, with all its data."));
        }
        if (!run.reported(s.me())) {
            return result(s, facts, run, step.get())
                    .map(result -> UpgradeWrite.of(s, Runs.report(s, run, result)));
        }
        if (!UpgradeValues.converts(s, run) || !run.awaited().isEmpty()) {
            return Optional.empty();
        }
        return step.get() == UpgradeJob.LINK
                ? commit(s, facts, run)
                : Optional.of(
                        UpgradeWrite.of(s, ORDER.get(ORDER.indexOf(step.get()) + 1).begin(run)));
    }

    /** This member's result of the current step; empty while it is working on it. */
    private static Optional<JobResult> result(
            Situation s, UpgradeFacts facts, ProcedureRun run, UpgradeJob step) {
        Optional<JobResult> job = facts.jobs().result(step, run.number());
        if (job.filter(result -> !result.ok()).isPresent()) {
            return job;
        }
        boolean converts = UpgradeValues.converts(s, run);
        return switch (step) {
            case PREPARE ->
                    UpgradeObstacles.of(s, facts, run)
                            .map(JobResult::failed)
                            .or(() ->
                                    job.filter(_ -> isReady(s, run))
                                            .flatMap(done ->
                                                    UpgradeMoment.report(s, facts, run, done)));
            case STOP ->
                    converts
                            ? job.filter(_ -> s.atRest()).map(_ -> stoppedPrimary(s))
                            : Optional.of(JobResult.done(""));
            case CONVERT ->
                    converts ? job : Optional.of(stoppedStandby(s, run)).filter(_ -> s.atRest());
            default -> job;
        };
    }

    private static boolean isReady(Situation s, ProcedureRun run) {
        if (s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby standby) {
            return s.cluster()
                            .status()
                            .leaderLsn()
                            .orElse(Lsn.ZERO)
                            .bytesBeyond(standby.replayedLsn())
                    < ReplayWait.LAG_BYTES;
        }
        return s.server().answer().orElse(null) instanceof LocalServer.Answer.Primary primary
                && !reserveConfirms(s, run)
                && !SyncPlan.awaitsSuccessor(s, primary);
    }

    private static boolean reserveConfirms(Situation s, ProcedureRun run) {
        return UpgradeValues.reserve(run).filter(s.cluster().sync()::names).isPresent();
    }

    private static JobResult stoppedPrimary(Situation s) {
        return s.server()
                .control()
                .filter(LocalServer.ControlData::isShutDownPrimary)
                .map(control -> new JobResult(true, "", end(control)))
                .orElse(JobResult.failed("the primary didn't stop cleanly"));
    }

    /** Files of any other state must never be linked to the new catalogs. */
    private static JobResult stoppedStandby(Situation s, ProcedureRun run) {
        return s.server()
                        .control()
                        .filter(control ->
                                control.state() == LocalServer.ClusterState.SHUT_DOWN_IN_RECOVERY
                                        && run.values()
                                                .entrySet()
                                                .containsAll(end(control).entrySet()))
                        .isPresent()
                ? JobResult.done("")
                : JobResult.failed("the standby didn't stop at the primary's last checkpoint");
    }

    private static Map<String, String> end(LocalServer.ControlData control) {
        return Map.of(
                UpgradeValues.OLD_IDENTIFIER,
                control.systemIdentifier(),
                UpgradeValues.OLD_TIMELINE,
                Integer.toString(control.timeline()),
                UpgradeValues.OLD_CHECKPOINT,
                control.checkpointLsn().toString());
    }

    /**
     * The point of no return. The key {@code sync} stays true, because every linked standby has all
     * commits.
     */
    private static Optional<UpgradeWrite> commit(
            Situation s, UpgradeFacts facts, ProcedureRun run) {
        String identifier = UpgradeValues.text(run, UpgradeValues.NEW_IDENTIFIER);
        if (reserveConfirms(s, run)
                || facts.disk()
                        .linked()
                        .filter(linked -> linked.newIdentifier().equals(identifier))
                        .isEmpty()) {
            return Optional.of(
                    UpgradeWrite.failed(
                            s,
                            run,
                            "the reserve became a synchronous standby, or the new directory is gone. Try again"));
        }
        if (!(s.cluster().leadership() instanceof Leadership.Held held)
                || !s.atRest()
                || !showsNoTimeline(s)) {
            return Optional.empty();
        }
        MajorUpgrade upgrade =
                new MajorUpgrade(
                        UpgradeValues.number(run, UpgradeValues.FROM),
                        UpgradeValues.number(run, UpgradePlans.TO),
                        UpgradeValues.text(run, UpgradeValues.OLD_IDENTIFIER),
                        identifier,
                        UpgradeValues.reserve(run),
                        UpgradeValues.lsn(run, UpgradeValues.WAL_KEPT_UNTIL),
                        MajorUpgrade.Stage.UNCONFIRMED);
        Lsn checkpoint = UpgradeValues.lsn(run, UpgradeValues.NEW_CHECKPOINT);
        ClusterStatus status =
                s.cluster()
                        .status()
                        .withLeaderLsn(s.me(), checkpoint)
                        .withWriter(
                                Optional.of(
                                        new ClusterStatus.Writer(
                                                s.me(), identifier, 1, Optional.of(checkpoint))));
        return Optional.of(
                new UpgradeWrite(
                        s.cluster()
                                .procedures()
                                .with(upgrade)
                                .with(UpgradeJob.INSTALL.begin(run.in(Phase.COMMITTED, ""))),
                        Optional.of(
                                new IdentityChange(
                                        held.createRevision(),
                                        identifier,
                                        TimelineHistory.EMPTY,
                                        status,
                                        Optional.empty()))));
    }

    /** A member key must not carry a timeline over to data with another history. */
    static boolean showsNoTimeline(Situation s) {
        return s.cluster().members().values().stream()
                .allMatch(member -> member.wal().timeline() == 0);
    }

    /**
     * Any leader ends the upgrade. Without one it ends too, so that clients stop waiting and an
     * undo is possible.
     */
    private static Optional<ProcedureRun> afterCommit(
            Situation s, UpgradeFacts facts, ProcedureRun run) {
        String version =
                "The cluster has the data of PostgreSQL "
                        + UpgradeValues.text(run, UpgradePlans.TO);
        if (!s.iHoldKey()
                || !(s.server().answer().orElse(null)
                        instanceof LocalServer.Answer.Primary primary)) {
            boolean stuck =
                    !s.cluster().hasRunningPrimary()
                            && took(
                                    s,
                                    facts,
                                    PATIENCE.plus(s.settings().timing().ttl().multipliedBy(3)));
            return Optional.of(
                            run.in(
                                    Phase.FAILED,
                                    "no primary is running. "
                                            + version
                                            + ". See kumkictl why, and once there is a primary, run ANALYZE and any REINDEX that the check named"))
                    .filter(_ -> stuck);
        }
        if (UpgradeJob.FINISH.isStepOf(run)) {
            return facts.jobs()
                    .result(UpgradeJob.FINISH, run.number())
                    .map(result ->
                            run.in(
                                    Phase.DONE,
                                    (version
                                                    + ".\n"
                                                    + (result.ok()
                                                            ? ""
                                                            : "Run ALTER EXTENSION UPDATE and ANALYZE in each database, and any REINDEX that the check named, because this failed: ")
                                                    + result.text())
                                            .strip()));
        }
        boolean ready = !s.server().clientsHeldOff() && !SyncPlan.awaitsSuccessor(s, primary);
        return Optional.of(UpgradeJob.FINISH.begin(run))
                .filter(_ -> ready || took(s, facts, SYNC_WAIT));
    }

    static boolean took(Situation s, UpgradeFacts facts, Duration limit) {
        return s.since(facts.jobs().stepSinceNanos()).compareTo(limit) > 0;
    }
}
