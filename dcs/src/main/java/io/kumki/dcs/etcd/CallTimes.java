package io.kumki.dcs.etcd;

import io.kumki.dcs.cluster.ClusterSettings.Timing;
import io.kumki.dcs.cluster.Durations;
import java.time.Duration;

/**
 * The timeout of one attempt. It is short in the first round, so that a hanging endpoint costs
 * little. It grows in later rounds, so that a slow etcd can still answer.
 */
final class CallTimes {

    /** No attempt starts with less time left. */
    static final Duration MINIMUM = Duration.ofMillis(20);

    /** The timeout of a read just after a machine has died. */
    static final Duration HURRIED_TRY = Duration.ofMillis(250);

    /** Long enough for etcd's own election. Afterwards a slow etcd gets its time again. */
    static final Duration HURRY = Duration.ofSeconds(3);

    private static final Duration LONGEST_FIRST_TRY = Duration.ofSeconds(1);

    /** The first call also connects and loads classes, which takes seconds on a busy machine. */
    private static final Duration COLD_TRY = Duration.ofSeconds(3);

    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(100);

    /** A DNS lookup usually takes milliseconds. */
    private static final Duration SHORTEST_WAIT = Duration.ofMillis(10);

    private CallTimes() {}

    /**
     * @param round 0 for the first time an endpoint is asked
     * @param warm whether the endpoint answered before
     * @param notAskedYet endpoints of this round that come after this one
     * @param left what is left of the budget
     */
    static Duration tryTime(
            Timing timing, int round, boolean warm, int notAskedYet, Duration left) {
        Duration share = left.dividedBy(notAskedYet + 1L);
        if (round == 0 && !warm) {
            return Durations.shorter(COLD_TRY, share);
        }
        Duration base = Durations.shorter(LONGEST_FIRST_TRY, timing.ttl().dividedBy(10));
        Duration grown = base.multipliedBy(1L << Math.min(round, 6));
        return Durations.shorter(
                left, round == 0 ? base : Durations.shorter(grown, Durations.longer(share, base)));
    }

    static Duration pauseBefore(int round) {
        return Durations.shorter(
                LONGEST_PAUSE, SHORTEST_PAUSE.multipliedBy(1L << Math.min(round - 1, 6)));
    }

    /**
     * How long to wait for the first address of any host.
     *
     * @param waits the number of earlier waits
     */
    static Duration waitForAddress(int waits) {
        return Durations.shorter(
                LONGEST_PAUSE, SHORTEST_WAIT.multipliedBy(1L << Math.min(waits, 9)));
    }
}
