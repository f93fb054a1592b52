package io.kumki.ha.upgrade;

import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Procedure;
import io.kumki.ha.model.Situation;
import io.kumki.ha.procedure.Interlocks;
import io.kumki.ha.procedure.JobResult;
import io.kumki.ha.procedure.ProcedureRules;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What the loop does while a major upgrade concerns this member. These rules only stop servers and
 * keep them stopped. The usual rules start them.
 */
public record UpgradeRules(UpgradeFacts facts) implements Procedure {
    private static final Names NAMES =
            new Names("major upgrade", "upgrade.waits", "upgrade.refuses-command");

    /** Clients are waiting. */
    private static final Duration SOON = Duration.ofMillis(100);

    @Override
    public Names names() {
        return NAMES;
    }

    @Override
    public Optional<Decision> step(Situation s) {
        return UpgradeFacts.running(s, ProcedureKind.UPGRADE)
                .flatMap(run -> beforeCommit(s, run))
                .or(() ->
                        UpgradeFacts.running(s, ProcedureKind.UPGRADE_UNDO)
                                .filter(UpgradeJob.STOP::isStepOf)
                                .flatMap(_ -> undoes(s)))
                .or(() -> forData(s))
                .or(() -> awaitsPrimary(s));
    }

    private Optional<Decision> beforeCommit(Situation s, ProcedureRun run) {
        boolean stopped = UpgradeJob.CONVERT.isStepOf(run) || UpgradeJob.LINK.isStepOf(run);
        if (UpgradeValues.converts(s, run)) {
            if (UpgradeJob.STOP.isStepOf(run) && facts.succeeded(UpgradeJob.STOP, run)) {
                return Optional.of(s.atRest() ? waits(s, run.detail()) : stops(s));
            }
            return Optional.of(waits(s, run.detail())).filter(_ -> stopped);
        }
        if (!stopped) {
            return Optional.empty();
        }
        if (s.atRest()) {
            return Optional.of(waits(s, run.detail()));
        }
        boolean replayed =
                s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby standby
                        && standby.replayedLsn()
                                        .compareTo(
                                                UpgradeValues.lsn(
                                                        run, UpgradeValues.OLD_CHECKPOINT))
                                > 0;
        return Optional.of(
                replayed
                        ? stops(s)
                        : waits(
                                        s,
                                        "the standby stops once it has replayed the primary's last checkpoint")
                                .after(SOON));
    }

    /**
     * The undo may still be cancelled, so the standbys run until the primary has sent its last WAL.
     */
    private static Optional<Decision> undoes(Situation s) {
        if (s.otherLeads()) {
            return Optional.empty();
        }
        if (!s.atRest()) {
            return Optional.of(stops(s));
        }
        return Optional.of(
                s.iHoldKey()
                        ? releases(s)
                        : waits(s, "all servers are being stopped for the undo"));
    }

    private Optional<Decision> forData(Situation s) {
        boolean exchanges =
                facts.jobs().runs(UpgradeJob.INSTALL) || facts.jobs().runs(UpgradeJob.ERASE);
        // a cancelled job may not have left its marker yet
        boolean links = facts.jobs().runs(UpgradeJob.CONVERT) || facts.jobs().runs(UpgradeJob.LINK);
        boolean repairs = facts.jobs().runs(UpgradeJob.DISCARD) && facts.barredStart();
        boolean replaced =
                UpgradeFacts.replaced(s)
                        || facts.committed(s)
                        || facts.disk().stage() == UpgradeDisk.Stage.KEPT;
        if (!exchanges && !links && !repairs && !replaced && !facts.disk().barsStart()) {
            return Optional.empty();
        }
        if (replaced && !s.atRest()) {
            return Optional.of(stops(s));
        }
        Optional<UpgradeJob> job = UpgradeTasks.forDisk(s, facts);
        Optional<String> failure =
                job.flatMap(due -> facts.jobs().result(due, UpgradeTasks.NO_RUN))
                        .filter(result -> !result.ok())
                        .map(JobResult::text);
        boolean works = exchanges || links || repairs || job.isPresent();
        if (s.iHoldKey() && s.atRest() && (!works || failure.isPresent())) {
            return Optional.of(releases(s));
        }
        if (!works) {
            return Optional.of(keepsData(s));
        }
        if (!exchanges && !replaced) {
            return Optional.of(
                    waits(
                            s,
                            failure.orElse(
                                    "the files of an unfinished upgrade are being put in order")));
        }
        return Optional.of(
                Decision.of(
                                "upgrade.exchanges-data",
                                failure.orElse(
                                        "the data directory is being prepared for the cluster's version"),
                                Interlocks.forOtherData(s.memory()))
                        .after(ProcedureRules.SOON));
    }

    private Decision keepsData(Situation s) {
        Memory memory = Interlocks.forOtherData(s.memory());
        if (facts.disk().stage() == UpgradeDisk.Stage.UNREADABLE) {
            return waits(s, "DATA_DIR.kumki-upgrade can't be read. Check its owner and its disk")
                    .needingOperator();
        }
        boolean reserve = UpgradeFacts.isReserve(s) && facts.committed(s);
        if (reserve && UpgradeFacts.at(s, MajorUpgrade.Stage.UNCONFIRMED)) {
            return Decision.of(
                    "upgrade.keeps-reserve",
                    "this member keeps the old version until kumkictl upgrade --confirm or --undo",
                    memory);
        }
        if (reserve || UpgradeFacts.at(s, MajorUpgrade.Stage.UNDONE)) {
            return waits(
                    s.withMemory(memory),
                    "this member keeps its data until another one runs the primary");
        }
        return Decision.of(
                        "upgrade.holds-old-data",
                        "the data is from before a major upgrade, so it isn't started. If the other members have the cluster's data, empty this data directory",
                        memory)
                .needingOperator();
    }

    /** A standby whose first connection fails tries again only after seconds. */
    private static Optional<Decision> awaitsPrimary(Situation s) {
        boolean starts =
                s.cluster()
                        .procedures()
                        .of(ProcedureKind.UPGRADE)
                        .filter(run -> run.active() && UpgradeJob.INSTALL.isStepOf(run))
                        .isPresent();
        return starts
                        && s.atRest()
                        && s.otherLeads()
                        && !s.cluster().hasRunningPrimary()
                        && s.cluster()
                                .leaderMember()
                                .filter(leader ->
                                        !leader.status().state().is(ServerState.START_FAILED))
                                .isPresent()
                ? Optional.of(waits(s, "the primary starts first").after(SOON))
                : Optional.empty();
    }

    /** The servers of pg_upgrade take no clients. */
    @Override
    public boolean hidesServer() {
        return facts.jobs().runs(UpgradeJob.CONVERT)
                || facts.disk().stage() == UpgradeDisk.Stage.TOUCHED;
    }

    @Override
    public Optional<String> barsBootstrap(Situation s) {
        return Optional.empty();
    }

    /** The repository's newest backup may be of the other version. */
    @Override
    public Optional<String> barsReplicaMethods(Situation s) {
        return s.cluster()
                .upgrade()
                .filter(last ->
                        last.unconfirmed() || facts.jobs().ended().containsKey(UpgradeJob.ERASE))
                .map(_ -> "after a major upgrade, only a leader can provide the data");
    }

    private static Decision stops(Situation s) {
        return s.ongoing().filter(ongoing -> ongoing.operation().demotes()).isPresent()
                ? waits(s, "the server is stopping")
                : Decision.of(
                                "upgrade.stops-server",
                                "a major upgrade or its undo changes this server's version",
                                s.memory(),
                                Interlocks.stop(s, Optional.empty()))
                        .after(SOON);
    }

    private static Decision releases(Situation s) {
        return Decision.of(
                        "upgrade.releases-leader-key",
                        "this member can't run the cluster's next primary",
                        s.memory(),
                        new Action.ReleaseLeadership(
                                s.server()
                                        .shutdownCheckpoint()
                                        .filter(_ -> !UpgradeFacts.replaced(s))))
                .after(SOON);
    }

    /** The silent servers of pg_upgrade must not count as a primary that hangs. */
    private static Decision waits(Situation s, String reason) {
        return ProcedureRules.waits(
                s.withMemory(s.memory().inLeader(it -> it.withCrashedSince(OptionalLong.empty()))),
                NAMES,
                reason);
    }
}
