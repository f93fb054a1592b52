package io.kumki.ha.upgrade;

import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobFacts;
import io.kumki.ha.procedure.JobResult;
import java.util.Optional;

/**
 * What an upgrade decides from, besides the loop's situation.
 *
 * @param barredStart whether the disk barred a start when the running job began
 */
public record UpgradeFacts(UpgradeDisk disk, JobFacts<UpgradeJob> jobs, boolean barredStart) {
    /** The run of that kind, between its start and its point of no return. */
    static Optional<ProcedureRun> running(Situation s, ProcedureKind kind) {
        return s.cluster()
                .procedures()
                .of(kind)
                .filter(run -> run.phase() == ProcedureRun.Phase.RUNNING);
    }

    /** Whether the cluster has left the local data behind, by an upgrade or its undo. */
    static boolean replaced(Situation s) {
        return s.server()
                .control()
                .filter(control -> s.cluster().hasReplaced(control.systemIdentifier()))
                .isPresent();
    }

    static boolean isReserve(Situation s) {
        return s.cluster().upgrade().flatMap(MajorUpgrade::reserve).equals(Optional.of(s.me()));
    }

    static boolean at(Situation s, MajorUpgrade.Stage stage) {
        return s.cluster().upgrade().filter(last -> last.stage() == stage).isPresent();
    }

    /** Whether the linked directory has become the cluster's data. */
    boolean committed(Situation s) {
        return disk.linked()
                .filter(linked ->
                        s.cluster().systemIdentifier().equals(Optional.of(linked.newIdentifier())))
                .isPresent();
    }

    /** Whether the reserve's data is as it was linked. An operator may have started it since. */
    boolean unchanged(Situation s) {
        return disk.linked()
                .flatMap(linked ->
                        s.server()
                                .control()
                                .filter(control ->
                                        control.standbySignal()
                                                && control.checkpointLsn()
                                                        .equals(linked.oldCheckpoint())))
                .isPresent();
    }

    boolean succeeded(UpgradeJob job, ProcedureRun run) {
        return jobs.result(job, run.number()).filter(JobResult::ok).isPresent();
    }
}
