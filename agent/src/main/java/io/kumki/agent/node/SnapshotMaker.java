package io.kumki.agent.node;

import io.kumki.agent.postgres.rejoin.copy.CloneProgress;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ScheduledRestart;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.ha.election.CrashLoop;
import io.kumki.ha.election.FinalVotes;
import io.kumki.ha.history.EarlierCopy;
import io.kumki.ha.history.TimelineCheck;
import io.kumki.ha.history.WalOrigin;
import io.kumki.ha.leader.CrashRules;
import io.kumki.ha.leader.Estimates;
import io.kumki.ha.leader.Stalls;
import io.kumki.ha.lifecycle.Published;
import io.kumki.ha.model.DamagedWal;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Stall;
import io.kumki.ha.standby.FastFailoverRules;
import io.kumki.ha.standby.Readers;
import io.kumki.ha.standby.StandstillCheck;
import io.kumki.ha.sync.FailedPromotions;
import io.kumki.ha.sync.SyncPlan;
import io.kumki.restapi.Delays;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.documents.WireTime;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/** Makes the snapshot that the REST API serves out of a turn's facts. */
final class SnapshotMaker {

    private final String scope;
    private String startText = "";
    private Optional<OffsetDateTime> started = Optional.empty();

    SnapshotMaker(String scope) {
        this.scope = scope;
    }

    /**
     * @param lastGood the last view that etcd gave, and when it was asked for
     * @param nextRunNanos planned begin of the next turn
     * @param failsafeUntil until when failsafe mode is in action here; empty if it isn't
     * @param primaries members seen to be primaries at the same time
     */
    NodeSnapshot snapshot(
            Situation s,
            Optional<LastGood> lastGood,
            Optional<ScheduledRestart> scheduledRestart,
            long nextRunNanos,
            OptionalLong failsafeUntil,
            List<String> primaries) {
        Duration ttl = s.settings().timing().ttl();
        boolean runningPrimary = s.couldWrite();
        return new NodeSnapshot(
                scope,
                s.me().value(),
                s.self().site(),
                server(s),
                new NodeSnapshot.Leadership(
                        Published.leadsUntil(s),
                        Published.handsOverUntil(s),
                        s.machines().cutOff()),
                s.etcdSilent()
                        ? Optional.empty()
                        : lastGood.map(good ->
                                new NodeSnapshot.CachedCluster(
                                        s.cluster(), good.sentNanos() + ttl.toNanos())),
                s.settings(),
                Published.tags(s),
                s.self().tags(),
                new NodeSnapshot.LoopState(
                        nextRunNanos,
                        runningPrimary ? ttl.toNanos() : ttl.multipliedBy(2).toNanos(),
                        lastGood.map(LastGood::wall).orElse(Instant.EPOCH)),
                scheduledRestart,
                failsafeUntil,
                s.self().unfit().isPresent(),
                new NodeSnapshot.Condition(
                        s.server().health().volumes(),
                        CrashLoop.recent(s),
                        CrashLoop.impairment(s),
                        s.server()
                                .health()
                                .damagedWal()
                                .map(DamagedWal::described)
                                .or(() -> FailedPromotions.unable(s))
                                .or(() -> EarlierCopy.why(s)),
                        CrashRules.trouble(s),
                        primaries,
                        TimelineCheck.surelyForeign(s),
                        FastFailoverRules.confirmedSilent(s)
                                .map(name ->
                                        new NodeSnapshot.SilentLeader(
                                                name.value(), FastFailoverRules.lapsedRevision(s))),
                        WalOrigin.writer(s).map(MemberName::value),
                        Stalls.blockingWrites(s)
                                .filter(_ -> !s.followsRemote())
                                .map(SnapshotMaker::stall),
                        delays(s)));
    }

    private static Delays delays(Situation s) {
        SortedMap<String, Duration> estimates = new TreeMap<>();
        SortedMap<String, Duration> replay = new TreeMap<>();
        if (s.iHoldKey() && s.server().primary()) {
            estimates.put("crash_recovery", Estimates.crashRecovery(s));
            estimates.put("crash", Estimates.crash(s));
            Estimates.failover(s).ifPresent(time -> estimates.put("failover", time));
            Estimates.replay(s).forEach((name, time) -> replay.put(name.value(), time));
        }
        return new Delays(
                s.server().health().archiveBacklog(),
                SyncPlan.waitForCheckpoint(s),
                estimates,
                replay);
    }

    private static NodeSnapshot.Stall stall(Stall stall) {
        return new NodeSnapshot.Stall(
                stall.cause().name().toLowerCase(Locale.ROOT), stall.age(), stall.text());
    }

    /** The last answer of the store. */
    record LastGood(ClusterView view, long sentNanos, Instant wall) {}

    private NodeSnapshot.ServerStatus server(Situation s) {
        Optional<NodeSnapshot.Answer> answer = s.server().answer().flatMap(a -> answer(s, a));
        ServerState state = Published.state(s);
        ServerState shown =
                state.is(ServerState.RUNNING) && answer.isEmpty() ? ServerState.UNKNOWN : state;
        ServerRole role = Published.role(s);
        return new NodeSnapshot.ServerStatus(
                shown,
                role,
                role,
                answer,
                s.server().control().map(LocalServer.ControlData::systemIdentifier),
                s.server().pendingRestart(),
                Optional.empty(),
                List.of(),
                List.of(),
                new TreeMap<>(),
                StandstillCheck.lasting(s).map(time -> standstill(s, time)),
                Optional.empty(),
                Readers.refusal(s));
    }

    private static NodeSnapshot.Standstill standstill(Situation s, Duration time) {
        return new NodeSnapshot.Standstill(
                time,
                "nothing has been received or replayed for "
                        + time.toSeconds()
                        + " s: the local WAL ends at "
                        + s.position()
                        + ", the leader's at "
                        + StandstillCheck.leaderPosition(s));
    }

    private Optional<NodeSnapshot.Answer> answer(Situation s, LocalServer.Answer answer) {
        LocalServer.ServerInfo info = answer.info();
        if (!startText.equals(info.postmasterStartTime())) {
            startText = info.postmasterStartTime();
            started = WireTime.read(startText);
        }
        return started.map(start ->
                new NodeSnapshot.Answer(
                        start,
                        info.version(),
                        wal(s, answer),
                        s.timeline(),
                        leaderEnd(answer),
                        answer instanceof LocalServer.Answer.Standby standby
                                ? Published.replicationState(standby)
                                : Optional.empty(),
                        senders(info)));
    }

    private static List<NodeSnapshot.Sender> senders(LocalServer.ServerInfo info) {
        List<NodeSnapshot.Sender> senders = new ArrayList<>();
        for (LocalServer.Sender sender : info.senders()) {
            senders.add(sender(sender));
        }
        return senders;
    }

    private static NodeSnapshot.Wal wal(Situation s, LocalServer.Answer answer) {
        return switch (answer) {
            case LocalServer.Answer.Primary primary ->
                    new NodeSnapshot.Wal.Primary(primary.flushedLsn());
            case LocalServer.Answer.Standby standby ->
                    new NodeSnapshot.Wal.Standby(
                            known(
                                    standby.receivedLsn().isZero()
                                            ? standby.replayedLsn()
                                            : standby.receivedLsn()),
                            known(standby.replayedLsn()),
                            standby.replayedTimestamp().flatMap(WireTime::read),
                            standby.replayPaused(),
                            FinalVotes.reportsAllWal(s, standby),
                            FinalVotes.confirmsCommits(s));
        };
    }

    private static Optional<Lsn> leaderEnd(LocalServer.Answer answer) {
        return answer instanceof LocalServer.Answer.Standby standby
                ? standby.receiver()
                        .map(LocalServer.Receiver::latestEndLsn)
                        .flatMap(SnapshotMaker::known)
                : Optional.empty();
    }

    private static Optional<Lsn> known(Lsn lsn) {
        return lsn.isZero() ? Optional.empty() : Optional.of(lsn);
    }

    private static NodeSnapshot.Sender sender(LocalServer.Sender sender) {
        return new NodeSnapshot.Sender(
                sender.usename(),
                sender.applicationName(),
                sender.clientAddr(),
                sender.state(),
                sender.syncState(),
                sender.syncPriority());
    }

    /** How far a copy has come. */
    static NodeSnapshot.CloneProgress progress(CloneProgress clone) {
        return new NodeSnapshot.CloneProgress(
                clone.method(), clone.source(), clone.bytes(), clone.totalBytes(), clone.seconds());
    }
}
