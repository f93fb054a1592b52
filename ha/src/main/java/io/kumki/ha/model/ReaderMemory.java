package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.NoReaders;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What decides whether the local standby gets readers.
 *
 * @param marks the leader's recent positions, oldest first
 * @param heardNanos when the leader's position was last known
 * @param refusal the result of the last turn
 */
public record ReaderMemory(List<Mark> marks, OptionalLong heardNanos, Optional<NoReaders> refusal) {

    static final ReaderMemory FRESH =
            new ReaderMemory(List.of(), OptionalLong.empty(), Optional.empty());

    public ReaderMemory {
        marks = List.copyOf(marks);
    }

    /** The leader had WAL up to {@code leaderLsn} at an instant of the local monotonic clock. */
    public record Mark(Lsn leaderLsn, long atNanos) {}
}
