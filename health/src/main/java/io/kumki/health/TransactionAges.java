package io.kumki.health;

import io.kumki.dcs.cluster.Durations;
import java.time.Duration;

/**
 * How far a primary is from a wraparound.
 *
 * @param ids the transactions since the oldest one that vacuum hasn't frozen
 * @param multixactIds the same for multixacts
 * @param prepared the age of the oldest prepared transaction; zero without one
 */
public record TransactionAges(long ids, long multixactIds, Duration prepared) {

    /** The greater of each age. */
    TransactionAges worst(TransactionAges other) {
        return new TransactionAges(
                Math.max(ids, other.ids),
                Math.max(multixactIds, other.multixactIds),
                Durations.longer(prepared, other.prepared));
    }
}
