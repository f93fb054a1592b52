package io.kumki.ha.lifecycle;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ReplicationState;
import io.kumki.dcs.cluster.ScheduledRestart;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.fencing.FailsafeRules;
import io.kumki.ha.fencing.ShortLeaseRules;
import io.kumki.ha.model.LifecycleMemory;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Procedure;
import io.kumki.ha.model.Situation;
import io.kumki.ha.standby.FastFailoverRules;
import io.kumki.ha.standby.Readers;
import io.kumki.ha.sync.SyncLeaveRules;
import java.util.Optional;
import java.util.OptionalLong;

/** What this member publishes about itself, in the terms of Patroni's member key. */
public final class Published {

    /** The version of Patroni whose formats Kumki uses. Other members detect features by it. */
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

    /**
     * The end of the lease while the leader stops its server as planned. The checkpoint before that
     * stop may take minutes, and the server takes writes meanwhile.
     */
    public static OptionalLong handsOverUntil(Situation s) {
        boolean stepsDown =
                s.ongoing()
                        .filter(ongoing -> ongoing.operation() instanceof Operation.StepDown)
                        .isPresent();
        return stepsDown && s.leads() && !s.machines().cutOff()
                ? s.lease().endNanos()
                : OptionalLong.empty();
    }

    public static ServerState state(Situation s) {
        if (s.procedures().stream().anyMatch(Procedure::hidesServer)) {
            return ServerState.STOPPED;
        }
        Optional<ServerState> byOperation =
                s.ongoing()
                        .flatMap(ongoing ->
                                switch (ongoing.operation()) {
                                    case Operation.Bootstrap() -> Optional.of(bootstrapping(s));
                                    case Operation.Clone _, Operation.CloneRemote _ ->
                                            Optional.of(ServerState.CREATING_REPLICA);
                                    case Operation.Restart _ -> Optional.of(ServerState.RESTARTING);
                                    default -> Optional.empty();
                                });
        return byOperation.orElseGet(() ->
                s.memory().standby().announcedSinceNanos().isPresent()
                        ? ServerState.CREATING_REPLICA
                        : stateOfServer(s));
    }

    private static ServerState bootstrapping(Situation s) {
        if (!s.self().customBootstrap()) {
            return ServerState.INITDB;
        }
        return s.server().postmaster() == LocalServer.Postmaster.STOPPED
                ? ServerState.CUSTOM_BOOTSTRAP
                : ServerState.BOOTSTRAP_STARTING;
    }

    private static ServerState stateOfServer(Situation s) {
        return switch (s.server().postmaster()) {
            case RUNNING -> ServerState.RUNNING;
            case STARTING -> ServerState.STARTING;
            case ORPHANED, KILLED -> ServerState.CRASHED;
            case STOPPING ->
                    s.memory()
                                    .lifecycle()
                                    .failedWork()
                                    .equals(Optional.of(LifecycleMemory.FailedWork.STOP))
                            ? ServerState.STOP_FAILED
                            : ServerState.STOPPING;
            case STOPPED -> {
                if (s.memory().lifecycle().bootstrap()
                        instanceof LifecycleMemory.BootstrapStage.Failed) {
                    yield s.self().customBootstrap()
                            ? ServerState.CUSTOM_BOOTSTRAP_FAILED
                            : ServerState.INITDB_FAILED;
                }
                if (s.memory().rejoin().failedStarts() > 0) {
                    yield ServerState.START_FAILED;
                }
                if (s.memory()
                        .lifecycle()
                        .failedWork()
                        .equals(Optional.of(LifecycleMemory.FailedWork.RESTART))) {
                    yield ServerState.RESTART_FAILED;
                }
                boolean clean =
                        s.server()
                                .control()
                                .filter(LocalServer.ControlData::isShutDownPrimary)
                                .isPresent();
                yield s.memory().leader().crashedSinceNanos().isPresent() && !clean
                        ? ServerState.CRASHED
                        : ServerState.STOPPED;
            }
        };
    }

    public static ServerRole role(Situation s) {
        if (s.ongoing().isPresent() && s.ongoing().get().operation() instanceof Operation.Promote) {
            return s.server().primary() ? ServerRole.PRIMARY : ServerRole.REPLICA;
        }
        if (s.server().answer().isPresent()) {
            return s.server().primary() ? ServerRole.PRIMARY : standby(s);
        }
        if (s.server().control().isEmpty()) {
            return ServerRole.UNINITIALIZED;
        }
        if (s.server().control().get().standbySignal()) {
            return standby(s);
        }
        return s.iHoldKey() && s.memory().leader().stepDown().isEmpty()
                ? ServerRole.PRIMARY
                : ServerRole.DEMOTED;
    }

    /** The role of a standby, which may be the leader of a standby cluster. */
    private static ServerRole standby(Situation s) {
        return s.leads() && s.followsRemote() ? ServerRole.STANDBY_LEADER : ServerRole.REPLICA;
    }

    /** The local member entry. */
    public static Member member(Situation s, Optional<ScheduledRestart> scheduledRestart) {
        ServerRole role = role(s);
        boolean leads = s.iHoldKey() && role.is(ServerRole.PRIMARY);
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
                        ShortLeaseRules.status(s, FastFailoverRules.complaint(s)),
                        FailsafeRules.seenRevision(s));
        return new Member(
                s.me(),
                s.self().addresses(),
                status,
                wal(s),
                tags(s),
                s.lease().leaseId().orElse(0),
                s.server().health().volumes().coarse(),
                s.self().site(),
                unfit(s),
                Readers.refusal(s),
                s.server().health().divergedWal(),
                s.memory().history().received());
    }

    /** A leader reports only damaged pages, because they matter to each copy of its data. */
    private static Optional<String> unfit(Situation s) {
        return s.server()
                .health()
                .unfit()
                .filter(_ -> !s.iHoldKey() || s.server().health().damaged());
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
    public static Optional<ReplicationState> replicationState(LocalServer.Answer.Standby standby) {
        if (standby.receiver().filter(LocalServer.Receiver::streaming).isPresent()) {
            return Optional.of(ReplicationState.STREAMING);
        }
        return standby.restoreCommand()
                ? Optional.of(ReplicationState.FROM_ARCHIVE)
                : Optional.empty();
    }

    private static Optional<Lsn> known(Lsn lsn) {
        return lsn.isZero() ? Optional.empty() : Optional.of(lsn);
    }
}
