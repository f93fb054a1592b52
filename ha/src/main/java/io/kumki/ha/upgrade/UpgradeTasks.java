package io.kumki.ha.upgrade;

import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureRun.Phase;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobFacts;
import io.kumki.ha.procedure.JobFacts.Task;
import io.kumki.ha.upgrade.UpgradeDisk.Stage;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.stream.Stream;

/** Which job a member runs for an upgrade. */
public final class UpgradeTasks {
    private static final Duration RETRY = Duration.ofSeconds(5);

    /** For jobs that follow from the disk, whichever run etcd shows. They are never cancelled. */
    static final long NO_RUN = 0;

    private UpgradeTasks() {}

    public static Optional<Task<UpgradeJob>> next(Situation s, UpgradeFacts facts) {
        if (s.etcdSilent() || s.endingAsked()) {
            return Optional.empty();
        }
        Optional<UpgradeJob> local =
                UpgradeFacts.running(s, ProcedureKind.UPGRADE).isPresent()
                        ? Optional.empty()
                        : forDisk(s, facts);
        return local.filter(job -> isDue(s, facts, job))
                .map(job -> new Task<>(job, NO_RUN))
                .or(() ->
                        s.cluster()
                                .procedures()
                                .of(ProcedureKind.UPGRADE)
                                .flatMap(run ->
                                        forRun(s, facts, run)
                                                .filter(job ->
                                                        !run.reported(s.me())
                                                                && facts.jobs()
                                                                        .result(job, run.number())
                                                                        .isEmpty())
                                                .map(job -> new Task<>(job, run.number()))));
    }

    /** Whether a running task is no longer needed. */
    public static boolean cancels(Situation s, Task<UpgradeJob> task) {
        return task.number() != NO_RUN
                && (s.endingAsked()
                        || s.cluster()
                                .procedures()
                                .run()
                                .filter(run ->
                                        run.number() == task.number()
                                                && (run.active() || run.phase() == Phase.CHECKING))
                                .isEmpty());
    }

    /** Whether the poolers keep their clients waiting for this run. */
    public static boolean holdsClients(ProcedureRun run) {
        return run.active()
                && EnumSet.range(UpgradeJob.HOLD, UpgradeJob.INSTALL).stream()
                        .anyMatch(step -> step.isStepOf(run));
    }

    private static boolean isDue(Situation s, UpgradeFacts facts, UpgradeJob job) {
        JobFacts.Ended last = facts.jobs().ended().get(job);
        return last == null || last.result().ok() || s.since(last.nanos()).compareTo(RETRY) >= 0;
    }

    private static Optional<UpgradeJob> forRun(Situation s, UpgradeFacts facts, ProcedureRun run) {
        if (run.phase() == Phase.CHECKING) {
            return when(UpgradeObstacles.of(s, facts, run).isEmpty(), UpgradeJob.CHECK);
        }
        if (run.phase() == Phase.COMMITTED) {
            return when(
                    UpgradeJob.FINISH.isStepOf(run) && s.iHoldKey() && s.server().primary(),
                    UpgradeJob.FINISH);
        }
        if (run.phase() != Phase.RUNNING || UpgradeSteps.failure(s, facts, run).isPresent()) {
            return Optional.empty();
        }
        boolean converts = UpgradeValues.converts(s, run);
        return Stream.of(
                        Optional.of(UpgradeJob.PREPARE),
                        Optional.of(UpgradeJob.HOLD),
                        when(converts, UpgradeJob.STOP),
                        when(converts && s.atRest(), UpgradeJob.CONVERT),
                        when(s.atRest(), UpgradeJob.LINK))
                .flatMap(Optional::stream)
                .filter(job -> job.isStepOf(run))
                .findFirst();
    }

    /**
     * No upgrade is before its point of no return, so etcd has decided about any linked directory.
     */
    static Optional<UpgradeJob> forDisk(Situation s, UpgradeFacts facts) {
        Stage stage = facts.disk().stage();
        boolean emptied = s.server().data() instanceof LocalServer.DataDirectory.Empty;
        return switch (stage) {
            case UNREADABLE -> Optional.empty();
            case INSTALLING -> Optional.of(UpgradeJob.INSTALL);
            case ERASING -> Optional.of(UpgradeJob.ERASE);
            case SCRATCH -> Optional.of(UpgradeJob.DISCARD);
            case CLEAN ->
                    when(
                            UpgradeFacts.replaced(s)
                                    && UpgradeFacts.at(s, MajorUpgrade.Stage.UNDONE)
                                    && mayGiveUpData(s),
                            UpgradeJob.ERASE);
            case TOUCHED, KEPT ->
                    facts.committed(s) && !emptied
                            ? forCommitted(s, facts)
                            : when(
                                    stage == Stage.TOUCHED || emptied || isUndone(s, facts),
                                    UpgradeJob.DISCARD);
        };
    }

    /** A rollback of etcd also brings back the old identifier, but must not start the reserve. */
    private static boolean isUndone(Situation s, UpgradeFacts facts) {
        return facts.disk()
                .linked()
                .filter(linked -> s.cluster().hasReplaced(linked.newIdentifier()))
                .isPresent();
    }

    private static Optional<UpgradeJob> forCommitted(Situation s, UpgradeFacts facts) {
        if (!UpgradeFacts.isReserve(s)) {
            return when(s.atRest() && facts.disk().stage() == Stage.TOUCHED, UpgradeJob.INSTALL);
        }
        if (facts.disk().stage() == Stage.TOUCHED) {
            return Optional.of(UpgradeJob.KEEP);
        }
        boolean catchesUp =
                facts.unchanged(s)
                        && s.cluster().upgrade().orElseThrow().walIsKept(s.cluster().status());
        return when(
                UpgradeFacts.at(s, MajorUpgrade.Stage.CONFIRMED)
                        && UpgradeFacts.replaced(s)
                        && mayGiveUpData(s),
                catchesUp ? UpgradeJob.INSTALL : UpgradeJob.ERASE);
    }

    private static boolean mayGiveUpData(Situation s) {
        return s.atRest() && !s.paused() && s.otherLeads() && s.cluster().hasRunningPrimary();
    }

    private static Optional<UpgradeJob> when(boolean due, UpgradeJob job) {
        return due ? Optional.of(job) : Optional.empty();
    }
}
