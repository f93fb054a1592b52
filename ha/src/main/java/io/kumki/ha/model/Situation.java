package io.kumki.ha.model;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;

/**
 * Everything a turn decides from. Instants with "nanos" are on the monotonic clock.
 *
 * @param cluster as read in this turn; if etcd is unreachable, the last view with {@link
 *     Leadership.Unknown}
 * @param server as observed in this turn
 * @param targetCheck what is known about the recovery settings in force
 * @param lease the local lease
 * @param ongoing the operation that runs
 * @param command what an operator waits for
 * @param procedures this member's part in each kind of cluster-wide operation
 * @param peers answers of other members, if they were asked in this turn
 * @param memory of earlier turns
 * @param nowNanos monotonic now
 * @param wallClock for what people schedule, nothing else
 */
@RecordBuilder
public record Situation(
        Self self,
        ClusterView cluster,
        ClusterSettings settings,
        LocalServer server,
        TargetCheck targetCheck,
        Lease lease,
        Optional<Ongoing> ongoing,
        Optional<OperatorCommand> command,
        List<Procedure> procedures,
        Optional<SortedMap<MemberName, PeerAnswer>> peers,
        Memory memory,
        long nowNanos,
        Instant wallClock,
        Machines machines)
        implements SituationBuilder.With {

    /**
     * @param leaseId etcd's id, empty before the first grant
     * @param sentNanos when the last good refresh was sent
     * @param leaderUntilNanos up to when this member leads for sure; empty if it doesn't lead. It
     *     may lie in the past: then leadership is lost
     * @param provenNanos when the last refresh that extended leadership was sent. Other refreshes
     *     don't feed the watchdog
     * @param resetAtNanos when the armed watchdog resets this machine unless a renewal comes before
     * @param keptUntilNanos up to when the members' promises in failsafe mode keep this leader
     */
    public record Lease(
            OptionalLong leaseId,
            OptionalLong sentNanos,
            OptionalLong leaderUntilNanos,
            OptionalLong provenNanos,
            OptionalLong resetAtNanos,
            OptionalLong keptUntilNanos) {

        public Lease(OptionalLong leaseId, OptionalLong sentNanos, OptionalLong leaderUntilNanos) {
            this(
                    leaseId,
                    sentNanos,
                    leaderUntilNanos,
                    sentNanos,
                    OptionalLong.empty(),
                    OptionalLong.empty());
        }

        public Lease withResetAt(OptionalLong nanos) {
            return new Lease(
                    leaseId, sentNanos, leaderUntilNanos, provenNanos, nanos, keptUntilNanos);
        }

        /**
         * The end of the lease or the watchdog's reset, whichever is first; empty without
         * leadership.
         */
        public OptionalLong endNanos() {
            return endsWithReset() ? resetAtNanos : leaderUntilNanos;
        }

        public boolean endsWithReset() {
            return leaderUntilNanos.isPresent()
                    && resetAtNanos.isPresent()
                    && resetAtNanos.getAsLong() - leaderUntilNanos.getAsLong() < 0;
        }

        public static final Lease NONE =
                new Lease(OptionalLong.empty(), OptionalLong.empty(), OptionalLong.empty());
    }

    /**
     * @param shutdown during a clean stop: the end of the WAL, once no commit can follow
     */
    public record Ongoing(
            Operation operation, long startedNanos, Optional<CleanShutdown> shutdown) {}

    public MemberName me() {
        return self.name();
    }

    /** Whether commits shall wait for standbys, and for which. */
    public ClusterSettings.SynchronousMode synchronousMode() {
        return settings.synchronousMode();
    }

    public boolean paused() {
        return settings.pause();
    }

    /** Whether etcd gave no answer, so that the leader is unknown. */
    public boolean etcdSilent() {
        return cluster.leadership() instanceof Leadership.Unknown;
    }

    /** Why the leader is unknown; empty if it is known. */
    public String silence() {
        return cluster.leadership() instanceof Leadership.Unknown unknown ? unknown.why() : "";
    }

    /** Whether the leader is unknown only because etcd is unreachable. */
    public boolean onlyStoreSilent() {
        return cluster.leadership() instanceof Leadership.Unknown unknown && unknown.storeSilent();
    }

    /**
     * Whether the cluster gets its WAL from a remote ({@code standby_cluster}). No member writes
     * then, and the remote has any missing WAL.
     */
    public boolean followsRemote() {
        return settings.standbyCluster().isPresent();
    }

    public boolean vacant() {
        return cluster.leadership() instanceof Leadership.Vacant;
    }

    public boolean iHoldKey() {
        return cluster.leadership().heldBy(me());
    }

    /** Another agent has the leader key under this member's name, or had it and is gone. */
    public boolean namesakeLeads() {
        return cluster.leadership() instanceof Leadership.Namesake;
    }

    public boolean otherLeads() {
        return cluster.leader().filter(name -> !name.equals(me())).isPresent();
    }

    /** Whether the leader's member key shows a standby. Without a member key, nothing is known. */
    public boolean leaderAwaitsPromotion() {
        return cluster.leaderMember()
                .map(member -> member.status().role())
                .filter(role -> role.is(ServerRole.REPLICA, ServerRole.PROMOTED))
                .isPresent();
    }

    /**
     * Lease left as leader; zero without leadership or past its deadline. An armed watchdog ends it
     * earlier: a server that isn't stopped by then goes down with the machine.
     */
    public Duration leaseLeft() {
        return lease.endNanos().isPresent()
                ? Duration.ofNanos(Math.max(0, lease.endNanos().getAsLong() - nowNanos))
                : Duration.ZERO;
    }

    /** Whether this member is leader by its own clock. */
    public boolean leadsByClock() {
        return !leaseLeft().isZero();
    }

    /** Whether this member leads, by the key or, while etcd is unreachable, by its own clock. */
    public boolean leads() {
        return iHoldKey() || etcdSilent() && leadsByClock();
    }

    /** Whether this member doesn't lead, and its server is down with nothing under way. */
    public boolean leadershipIsOver() {
        return !leads() && server.ended() && ongoing.isEmpty();
    }

    /** Whether this member led and its deadline passed without a renewal. */
    public boolean leaseRanOut() {
        return lease.leaderUntilNanos().isPresent() && leaseLeft().isZero();
    }

    /**
     * The lease time that must be left when a stop begins: half for a clean stop, half for a forced
     * one. With a watchdog it is at most half of what is left at the next renewal, so that a
     * regular renewal is in time.
     */
    public Duration stopMargin() {
        Duration quarter = settings.timing().ttl().dividedBy(4);
        Duration margin = Durations.shorter(quarter, MAX_STOP_MARGIN);
        if (!lease.endsWithReset() || lease.provenNanos().isEmpty()) {
            return margin;
        }
        long counts = lease.resetAtNanos().getAsLong() - lease.provenNanos().getAsLong();
        Duration half = Duration.ofNanos(counts).minus(settings.timing().loopWait()).dividedBy(2);
        Duration atMost = half.isNegative() ? Duration.ZERO : half;
        return Durations.shorter(margin, atMost);
    }

    private static final Duration MAX_STOP_MARGIN = Duration.ofSeconds(5);

    /**
     * Whether the server may be taking writes, or begin to at any moment: it said that it is a
     * primary, or it can't be asked and nothing shows that it is a standby.
     */
    public boolean couldWrite() {
        if (server.promotionAsked()
                || ongoing.filter(work -> makesPrimary(work.operation())).isPresent()) {
            return true;
        }
        if (server.answer().isPresent()) {
            return server.primary();
        }
        return !server.ended() && startsAsPrimary() && !finishesStop();
    }

    /**
     * Whether the server has written its shutdown checkpoint, and only archives or sends its last
     * WAL.
     */
    public boolean finishesStop() {
        return server.postmaster() == LocalServer.Postmaster.STOPPING
                && ongoing.filter(work -> work.operation() instanceof Operation.StepDown)
                        .flatMap(Ongoing::shutdown)
                        .isPresent();
    }

    /** Whether the operation ends with a primary, whatever the last observation showed. */
    public boolean makesPrimary(Operation operation) {
        return switch (operation) {
            case Operation.Promote(), Operation.StartPrimary _, Operation.RecoverBackup() -> true;
            case Operation.Restart _ ->
                    server.answer().isPresent() ? server.primary() : startsAsPrimary();
            case Operation.Bootstrap(),
                    Operation.FinishBootstrap(),
                    Operation.DiscardBootstrap(),
                    Operation.Clone _,
                    Operation.CloneRemote _,
                    Operation.StartStandby _,
                    Operation.StepDown _,
                    Operation.DemoteCluster(),
                    Operation.StopInTime _,
                    Operation.FenceStop(),
                    Operation.Follow _,
                    Operation.CopySlots _,
                    Operation.KeepTimeline _,
                    Operation.Assess _,
                    Operation.WeighCopy _,
                    Operation.Rewind _,
                    Operation.SingleUserRecovery() ->
                    false;
        };
    }

    /**
     * How long a clean stop of the primary may take ({@code primary_stop_timeout}). Only where
     * standbys confirm each commit: there a stop cut short loses nothing that was acknowledged.
     */
    public Optional<Duration> stopLimit() {
        boolean confirmed =
                settings.synchronousMode() != ClusterSettings.SynchronousMode.OFF
                        && settings.primaryStopTimeout().isPositive();
        return confirmed ? Optional.of(settings.primaryStopTimeout()) : Optional.empty();
    }

    /** Nothing shows that the data directory is a standby's. */
    private boolean startsAsPrimary() {
        return server.control()
                .map(LocalServer.ControlData::startsAsPrimary)
                .orElse(memory.lifecycle().wasPrimary());
    }

    /** An operator wants this agent to end. */
    public boolean endingAsked() {
        return command.filter(OperatorCommand.Shutdown.class::isInstance).isPresent();
    }

    /** Nanoseconds since an instant. */
    public Duration since(long instantNanos) {
        return Duration.ofNanos(nowNanos - instantNanos);
    }

    public boolean reached(OptionalLong instantNanos) {
        return instantNanos.isEmpty() || nowNanos - instantNanos.getAsLong() >= 0;
    }

    /** The time until a failed step of the rejoin may be repeated; zero if it is due. */
    public Duration untilRetry() {
        return Duration.ofNanos(
                Math.max(0, memory.rejoin().retryAtNanos().orElse(nowNanos) - nowNanos));
    }

    /** Whether the time in which this member leaves leadership to others is over. */
    public boolean yieldIsOver() {
        return reached(memory.election().yieldUntilNanos());
    }

    /**
     * The local position in the WAL: flushed on a primary, the larger of received and replayed on a
     * standby.
     */
    public Lsn position() {
        return server.answer()
                .map(answer ->
                        switch (answer) {
                            case LocalServer.Answer.Primary primary -> primary.flushedLsn();
                            case LocalServer.Answer.Standby standby -> standby.position();
                        })
                .orElse(Lsn.ZERO);
    }

    public int timeline() {
        return server.answer()
                .map(answer ->
                        switch (answer) {
                            case LocalServer.Answer.Primary primary -> primary.timeline();
                            case LocalServer.Answer.Standby standby -> standby.timeline();
                        })
                .orElse(0);
    }

    /** Whether the recovery settings can stay. This proves nothing about the source of the WAL. */
    public boolean followsTarget() {
        return targetCheck != TargetCheck.DIFFERS;
    }

    /** Whether the recovery settings were read in this turn, and name the target. */
    public boolean surelyFollowsTarget() {
        return targetCheck == TargetCheck.FOLLOWS;
    }

    /** Whether no server runs, and no operation could start one. */
    public boolean atRest() {
        return server.postmaster() == LocalServer.Postmaster.STOPPED && ongoing.isEmpty();
    }
}
