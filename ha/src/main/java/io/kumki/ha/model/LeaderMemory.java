package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What a member remembers of its own leadership.
 *
 * @param stepDown a planned hand-over by this leader
 * @param crashedSinceNanos when this leader's server failed or stopped answering
 * @param downSeenNanos when the server was last seen stopped, starting or under an operation
 * @param promotedNanos when this agent's last promotion ended
 * @param stoppedBecause why this leader has stopped its server by force, in order to hand over
 * @param startLimit how long this holder's server may take to start after a restart that asked for
 *     it; empty: {@code primary_start_timeout}
 * @param crashes how often the server ended unexpectedly while this member led
 * @param checkpointedTimeline the timeline on which this primary has completed a checkpoint; 0 for
 *     none
 * @param leadLapsed whether leadership was ever in doubt since this server was a primary that led:
 *     the lease ran out, etcd named another leader or none, or the agent is new
 * @param leaseGap whether this leader couldn't reach etcd until after its lease ended
 * @param promotions what came of the last tries
 * @param archiveChecked whether this leader has kept its standby off later timelines in the archive
 * @param wasVacant whether the leader key has been free since the server last answered
 * @param preparation the last switchover that had to wait
 * @param replay how fast this primary's standbys replay
 * @param refusedWrite the last write to the key {@code sync} that etcd has refused
 */
@RecordBuilder
public record LeaderMemory(
        Optional<StepDown> stepDown,
        OptionalLong crashedSinceNanos,
        OptionalLong downSeenNanos,
        OptionalLong promotedNanos,
        Optional<String> stoppedBecause,
        Optional<Duration> startLimit,
        Crashes crashes,
        int checkpointedTimeline,
        boolean leadLapsed,
        LeaseGap leaseGap,
        PromotionTries promotions,
        boolean archiveChecked,
        boolean wasVacant,
        Optional<Preparation> preparation,
        ReplayPace replay,
        Optional<RefusedWrite> refusedWrite)
        implements LeaderMemoryBuilder.With {

    static final LeaderMemory FRESH =
            new LeaderMemory(
                    Optional.empty(),
                    OptionalLong.empty(),
                    OptionalLong.empty(),
                    OptionalLong.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Crashes.NONE,
                    0,
                    true,
                    LeaseGap.NONE,
                    PromotionTries.NONE,
                    false,
                    false,
                    Optional.empty(),
                    ReplayPace.UNKNOWN,
                    Optional.empty());

    /**
     * If a later read shows the same revision, no other writer was the cause. A full etcd does
     * that.
     *
     * @param revision that of the short lease
     * @param promisedUntilNanos up to when the members have promised since not to take over
     */
    public record RefusedWrite(long revision, OptionalLong promisedUntilNanos) {}

    /**
     * The wait before a switchover.
     *
     * @param flushedLsn the primary's position when the wait began
     */
    public record Preparation(long requestRevision, long sinceNanos, Lsn flushedLsn) {}

    /**
     * A planned hand-over.
     *
     * @param requestRevision revision of the request that it serves
     * @param candidate the member to take over; empty for any
     * @param startedNanos when it began
     * @param shutdown the end of the WAL, once no commit can follow
     * @param failure why the server could not be stopped
     */
    @RecordBuilder
    public record StepDown(
            long requestRevision,
            Optional<MemberName> candidate,
            long startedNanos,
            Optional<Shutdown> shutdown,
            Optional<String> failure)
            implements LeaderMemoryStepDownBuilder.With {

        /** The end of the WAL, and when it was known. */
        public record Shutdown(CleanShutdown end, long knownNanos) {}

        /** A hand-over without a request, to any member that can take over. */
        public static StepDown unasked(long nowNanos) {
            return new StepDown(0, Optional.empty(), nowNanos, Optional.empty(), Optional.empty());
        }

        /** Whether it serves a request. */
        public boolean requested() {
            return requestRevision != 0;
        }
    }

    /** The limit of a start and the reason for a stop end when the server is up. */
    public LeaderMemory withCrashedSince(OptionalLong nanos) {
        return withCrashedSinceNanos(nanos)
                .withStartLimit(nanos.isEmpty() ? Optional.empty() : startLimit)
                .withStoppedBecause(nanos.isEmpty() ? Optional.empty() : stoppedBecause);
    }

    /** Records the end of the WAL for a hand-over, as soon as an operation has reported it. */
    public LeaderMemory withShutdown(Optional<CleanShutdown> reported, long nowNanos) {
        Optional<StepDown.Shutdown> known =
                reported.map(end -> new StepDown.Shutdown(end, nowNanos));
        return withStepDown(
                stepDown.map(step -> step.withShutdown(step.shutdown().or(() -> known))));
    }
}
