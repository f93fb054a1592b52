package io.kumki.ha.lifecycle;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ScheduledRestart;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.model.LifecycleMemory;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Procedure;
import io.kumki.ha.model.Situation;
import io.kumki.ha.standby.CopyAnnouncement;
import io.kumki.ha.sync.SyncLeaveRules;
import java.util.Optional;
import java.util.OptionalLong;

/** What this member publishes about itself, in the terms of the wire contract. */
public final class Published {

    /** The version of the wire contract. Other members use it to detect features. */
    public static final String WIRE_VERSION = "4.1.4";

    private Published() {}

    /**
     * Until when this member reports leadership to load balancers (monotonic). That is the end of
     * the lease, unless it has begun to step down. While etcd is unreachable, a stopped primary
     * isn't restarted, so it counts as stepped down.
     */
    public static OptionalLong leadsUntil(Situation s) {
        boolean goesOn = s.couldWrite() || s.settings().standbyCluster().isPresent();
        boolean keyIsOurs = s.etcdSilent() ? goesOn : s.iHoldKey();
        boolean stepsDown =
                s.ongoing().filter(ongoing -> ongoing.operation().demotes()).isPresent();
        // which may take hours, unlike the start of a crashed primary
        boolean recovers =
                s.ongoing()
                        .filter(ongoing -> ongoing.operation() instanceof Operation.RecoverBackup)
                        .isPresent();
        return keyIsOurs && !stepsDown && !recovers && !s.machines().cutOff()
                ? s.lease().endNanos()
                : OptionalLong.empty();
    }

    /** One of the contract's state texts. */
    public static String state(Situation s) {
        if (s.procedures().stream().anyMatch(Procedure::hidesServer)) {
            return "stopped";
        }
        Optional<String> byOperation =
                s.ongoing()
                        .flatMap(ongoing ->
                                switch (ongoing.operation()) {
                                    case Operation.Bootstrap() -> Optional.of(bootstrapping(s));
                                    case Operation.Clone _, Operation.CloneRemote _ ->
                                            Optional.of(CopyAnnouncement.CREATING_REPLICA);
                                    case Operation.Restart _ -> Optional.of("restarting");
                                    default -> Optional.empty();
                                });
        return byOperation.orElseGet(() ->
                s.memory().standby().announcedSinceNanos().isPresent()
                        ? CopyAnnouncement.CREATING_REPLICA
                        : stateOfServer(s));
    }

    private static String bootstrapping(Situation s) {
        if (!s.self().customBootstrap()) {
            return "initializing new cluster";
        }
        return s.server().postmaster() == LocalServer.Postmaster.STOPPED
                ? "running custom bootstrap script"
                : "starting after custom bootstrap";
    }

    private static String stateOfServer(Situation s) {
        return switch (s.server().postmaster()) {
            case RUNNING -> "running";
            case STARTING -> "starting";
            case ORPHANED, KILLED -> "crashed";
            case STOPPING ->
                    s.memory()
                                    .lifecycle()
                                    .failedWork()
                                    .equals(Optional.of(LifecycleMemory.FailedWork.STOP))
                            ? "stop failed"
                            : "stopping";
            case STOPPED -> {
                if (s.memory().lifecycle().bootstrap()
                        instanceof LifecycleMemory.BootstrapStage.Failed) {
                    yield s.self().customBootstrap() ? "custom bootstrap failed" : "initdb failed";
                }
                if (s.memory().rejoin().failedStarts() > 0) {
                    yield "start failed";
                }
                if (s.memory()
                        .lifecycle()
                        .failedWork()
                        .equals(Optional.of(LifecycleMemory.FailedWork.RESTART))) {
                    yield "restart failed";
                }
                boolean clean =
                        s.server()
                                .control()
                                .filter(LocalServer.ControlData::isShutDownPrimary)
                                .isPresent();
                yield s.memory().leader().crashedSinceNanos().isPresent() && !clean
                        ? "crashed"
                        : "stopped";
            }
        };
    }

    /**
     * {@code primary}, {@code replica}, {@code standby_leader}, {@code promoted}, {@code demoted}
     * or {@code uninitialized}.
     */
    public static String role(Situation s) {
        if (s.ongoing().isPresent() && s.ongoing().get().operation() instanceof Operation.Promote) {
            return s.server().primary() ? "primary" : "replica";
        }
        if (s.server().answer().isPresent()) {
            return s.server().primary() ? "primary" : standby(s);
        }
        if (s.server().control().isEmpty()) {
            return "uninitialized";
        }
        if (s.server().control().get().standbySignal()) {
            return standby(s);
        }
        return s.iHoldKey() && s.memory().leader().stepDown().isEmpty() ? "primary" : "demoted";
    }

    /** The role of a standby, which may be the leader of a standby cluster. */
    private static String standby(Situation s) {
        return s.leads() && s.followsRemote() ? "standby_leader" : "replica";
    }

    /** The local member entry. */
    public static Member member(Situation s, Optional<ScheduledRestart> scheduledRestart) {
        String role = role(s);
        boolean leads = s.iHoldKey() && role.equals("primary");
        boolean checkpointDue =
                leads
                        && s.timeline() > 1
                        && s.memory().leader().checkpointedTimeline() != s.timeline();
        Member.Status status =
                new Member.Status(
                        state(s),
                        role,
                        WIRE_VERSION,
                        checkpointDue,
                        !s.server().pendingRestart().isEmpty(),
                        s.server().pendingRestart(),
                        scheduledRestart,
                        s.paused(),
                        s.settings().fastFailover(),
                        s.settings().fastFailover());
        return new Member(
                s.me(),
                s.self().addresses(),
                status,
                wal(s),
                tags(s),
                s.lease().leaseId().orElse(0),
                s.server().health().volumes().coarse(),
                s.self().site());
    }

    /** The configured tags, with {@code nosync} while it leaves the synchronous standbys. */
    public static Tags tags(Situation s) {
        return SyncLeaveRules.tags(s);
    }

    private static Member.WalProgress wal(Situation s) {
        return switch (s.server().answer().orElse(null)) {
            case null -> Member.WalProgress.UNKNOWN;
            case LocalServer.Answer.Primary primary ->
                    new Member.WalProgress(
                            known(primary.flushedLsn()),
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty(),
                            primary.timeline());
            case LocalServer.Answer.Standby standby ->
                    new Member.WalProgress(
                            known(standby.position()),
                            known(standby.receivedLsn()),
                            known(standby.replayedLsn()),
                            replicationState(standby),
                            standby.timeline());
        };
    }

    /** {@code streaming}, else {@code in archive recovery} if there is an archive, else nothing. */
    public static Optional<String> replicationState(LocalServer.Answer.Standby standby) {
        if (standby.receiver().filter(LocalServer.Receiver::streaming).isPresent()) {
            return Optional.of("streaming");
        }
        return standby.restoreCommand() ? Optional.of("in archive recovery") : Optional.empty();
    }

    private static Optional<Lsn> known(Lsn lsn) {
        return lsn.isZero() ? Optional.empty() : Optional.of(lsn);
    }
}
