package io.kumki.ha.upgrade;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.IdentityChange;
import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureRun.Phase;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.dcs.cluster.TimelineHistory;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.JobResult;
import io.kumki.ha.procedure.Runs;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What a member writes to the key {@code procedure} when the operator confirms an upgrade, or
 * undoes it.
 */
final class VerdictSteps {
    private static final Duration LIMIT = Duration.ofMinutes(5);

    private VerdictSteps() {}

    static Optional<UpgradeWrite> next(Situation s, UpgradeFacts facts) {
        ProcedureState state = s.cluster().procedures();
        return state.of(ProcedureKind.UPGRADE_UNDO)
                .or(() -> state.of(ProcedureKind.UPGRADE_CONFIRM))
                .flatMap(run ->
                        switch (run.phase()) {
                            case CHECKING ->
                                    Optional.of(
                                                    UpgradeWrite.of(
                                                            s, Runs.report(s, run, check(s, run))))
                                            .filter(_ -> !run.reported(s.me()));
                            case RUNNING ->
                                    failure(s, facts, run)
                                            .map(why -> UpgradeWrite.failed(s, run, why))
                                            .or(() ->
                                                    run.kind() == ProcedureKind.UPGRADE_UNDO
                                                            ? undoes(s, run)
                                                            : Optional.of(confirms(s, run)));
                            case COMMITTED -> awaitsPrimary(s, facts, run);
                            case DONE, FAILED -> Optional.empty();
                        });
    }

    private static JobResult check(Situation s, ProcedureRun run) {
        if (run.kind() != ProcedureKind.UPGRADE_UNDO || !UpgradeFacts.isReserve(s)) {
            return JobResult.done("");
        }
        if (!UpgradeFacts.replaced(s)) {
            return JobResult.failed("it doesn't have the data from before the upgrade");
        }
        return s.self().tags().nofailover()
                ? JobResult.failed("it has the tag nofailover. Remove the tag")
                : s.self().unfit().map(JobResult::failed).orElse(JobResult.done(""));
    }

    private static Optional<String> failure(Situation s, UpgradeFacts facts, ProcedureRun run) {
        if (!UpgradeFacts.at(s, MajorUpgrade.Stage.UNCONFIRMED)
                || s.memory().history().storeTrust().doubt().isPresent()) {
            return Optional.of("etcd has changed since the check");
        }
        if (UpgradeSteps.took(s, facts, LIMIT)) {
            return Optional.of("not all servers have stopped");
        }
        return Runs.disturbance(s, run)
                .or(() -> Runs.changeOfMembers(s, run))
                .or(() ->
                        Optional.of(check(s, run))
                                .filter(result -> !result.ok())
                                .map(result -> s.me() + ": " + result.text()));
    }

    private static UpgradeWrite confirms(Situation s, ProcedureRun run) {
        MajorUpgrade upgrade = s.cluster().upgrade().orElseThrow();
        String text =
                "The upgrade is confirmed."
                        + upgrade.reserve()
                                .map(name ->
                                        " "
                                                + name
                                                + " joins now; kumkictl wait returns when it streams.")
                                .orElse("");
        return new UpgradeWrite(
                s.cluster()
                        .procedures()
                        .with(upgrade.at(MajorUpgrade.Stage.CONFIRMED))
                        .with(run.in(Phase.DONE, text)),
                Optional.empty());
    }

    /**
     * Once the leader key is free, no member can write the keys of the new version any more. An
     * ordinary election follows.
     */
    private static Optional<UpgradeWrite> undoes(Situation s, ProcedureRun run) {
        if (!UpgradeJob.STOP.isStepOf(run)) {
            return Optional.of(
                    UpgradeWrite.of(s, run.at(UpgradeJob.STOP.name(), "Stopping all servers")));
        }
        if (!s.atRest() || !s.vacant()) {
            return Optional.empty();
        }
        if (!run.reported(s.me())) {
            return Optional.of(UpgradeWrite.of(s, run.withReport(s.me(), true, "")));
        }
        if (!UpgradeFacts.isReserve(s)
                || !run.awaited().isEmpty()
                || !UpgradeSteps.showsNoTimeline(s)) {
            return Optional.empty();
        }
        MajorUpgrade upgrade = s.cluster().upgrade().orElseThrow();
        ClusterStatus status =
                new ClusterStatus(
                        s.server().control().map(LocalServer.ControlData::checkpointLsn),
                        new TreeMap<>(),
                        s.cluster().status().retainSlots());
        Optional<SyncState> sync =
                Optional.of(new SyncState(Optional.of(s.me()), 0, List.of(), 0))
                        .filter(_ -> s.cluster().sync().active());
        return Optional.of(
                new UpgradeWrite(
                        s.cluster()
                                .procedures()
                                .with(upgrade.at(MajorUpgrade.Stage.UNDONE))
                                .with(
                                        run.in(
                                                Phase.COMMITTED,
                                                "Starting "
                                                        + s.me()
                                                        + " on PostgreSQL "
                                                        + upgrade.from())),
                        Optional.of(
                                new IdentityChange(
                                        0,
                                        upgrade.oldIdentifier(),
                                        TimelineHistory.UNKNOWN,
                                        status,
                                        sync))));
    }

    private static Optional<UpgradeWrite> awaitsPrimary(
            Situation s, UpgradeFacts facts, ProcedureRun run) {
        if (s.cluster().hasRunningPrimary()) {
            return Optional.of(
                    UpgradeWrite.of(
                            s,
                            run.in(
                                    Phase.DONE,
                                    "The upgrade is undone. The other members get new base backups; kumkictl wait returns when they stream.")));
        }
        return Optional.of(
                        UpgradeWrite.failed(
                                s,
                                run,
                                "the cluster is back on the old version, but the reserve hasn't become the primary. The other members keep their data until it has. See kumkictl why"))
                .filter(_ -> UpgradeSteps.took(s, facts, LIMIT));
    }
}
