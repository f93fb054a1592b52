package io.kumki.ha.model;

import io.kumki.dcs.cluster.MemberName;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The progress of following a leader.
 *
 * @param rejoin the progress of rejoining as a standby
 * @param avoided the upstream of a cascade that sent nothing
 * @param standstill when this standby stopped advancing although its leader is ahead
 * @param announcedSinceNanos when this member began to announce a new base backup
 * @param awaitedSinceNanos when a procedure began to wait for this standby's replay
 * @param readers what decides whether this standby gets readers
 * @param detached whether it has tried to leave a former leader, and has followed no other since
 */
@RecordBuilder
public record StandbyMemory(
        Rejoin rejoin,
        Optional<Avoided> avoided,
        Optional<Standstill> standstill,
        OptionalLong announcedSinceNanos,
        OptionalLong awaitedSinceNanos,
        FastFailoverMemory fastFailover,
        ReaderMemory readers,
        boolean detached)
        implements StandbyMemoryBuilder.With {

    static final StandbyMemory FRESH =
            new StandbyMemory(
                    Rejoin.FRESH,
                    Optional.empty(),
                    Optional.empty(),
                    OptionalLong.empty(),
                    OptionalLong.empty(),
                    FastFailoverMemory.FRESH,
                    ReaderMemory.FRESH,
                    false);

    /** Until then this standby streams from the leader instead of its {@code replicatefrom}. */
    public record Avoided(MemberName member, long untilNanos) {}
}
