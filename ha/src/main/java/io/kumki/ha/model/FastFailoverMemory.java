package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lsn;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;

/**
 * A standby's progress towards a fast failover.
 *
 * @param silence present while the leader's machine is silent
 * @param freed when this member last freed the leader key
 * @param mayHaveVoted whether it may have given a final vote since its last read of etcd began
 */
@RecordBuilder
public record FastFailoverMemory(
        Optional<Silence> silence, Optional<Freed> freed, boolean mayHaveVoted)
        implements FastFailoverMemoryBuilder.With {

    static final FastFailoverMemory FRESH =
            new FastFailoverMemory(Optional.empty(), Optional.empty(), true);

    /**
     * @param quietAtNanos from then on the stream counts as dead, unless it has passed {@code
     *     received}
     * @param trustedAtNanos from then on, this member's own loss of the network can't be the cause
     * @param othersSilent how many other machines are silent too
     */
    public record Silence(Lsn received, long quietAtNanos, long trustedAtNanos, int othersSilent) {}

    /**
     * @param timeline of the primary that lost the key
     */
    public record Freed(int timeline, long nanos) {}
}
