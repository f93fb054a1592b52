package io.kumki.agent.watchdog;

import java.time.Duration;
import java.util.Optional;

/**
 * The time-out of a watchdog, in whole seconds.
 *
 * @param wanted from a keep-alive to the reset, while renewals come as they should
 * @param loopWait a keep-alive comes this often
 */
record WatchdogTiming(int wanted, int loopWait) {

    /** The margin that selects half of {@code ttl}; see docs/options/watchdog.md. */
    private static final int HALF = -1;

    /** The largest value that the driver accepts. */
    static final int LONGEST = 65_534;

    /**
     * @param safetyMarginSeconds between the reset and the end of the lease; -1: the wanted time is
     *     half of {@code ttl}
     */
    static WatchdogTiming of(Duration ttl, Duration loopWait, int safetyMarginSeconds) {
        long seconds = ttl.toSeconds();
        long wanted =
                safetyMarginSeconds == HALF ? seconds / 2 : seconds - (long) safetyMarginSeconds;
        return new WatchdogTiming(
                Math.clamp(wanted, Integer.MIN_VALUE, LONGEST), (int) ceilSeconds(loopWait));
    }

    private static long ceilSeconds(Duration time) {
        return time.plus(Duration.ofSeconds(1).minusNanos(1)).toSeconds();
    }

    /**
     * Why no watchdog can be used with these times. With nothing left over after {@code loop_wait}
     * it would reset a healthy machine, because keep-alives come a little later than {@code
     * loop_wait} apart.
     */
    Optional<String> impossible() {
        return wanted > loopWait
                ? Optional.empty()
                : Optional.of(
                        "ttl minus watchdog.safety_margin leaves a time-out of "
                                + wanted
                                + " s, and keep-alives come every "
                                + loopWait
                                + " s (loop_wait): raise ttl, or lower loop_wait or"
                                + " watchdog.safety_margin");
    }

    String whyTooShort(int seconds) {
        return "it counts "
                + seconds
                + " s at most, and keep-alives come every "
                + loopWait
                + " s (loop_wait): it would reset a healthy machine; lower loop_wait";
    }

    /** Whether a device with this time-out may fire after the lease. */
    boolean tooLong(int seconds) {
        return seconds > wanted;
    }

    String whyTooLong(int seconds) {
        return "it counts "
                + seconds
                + " s, and "
                + wanted
                + " s (ttl minus watchdog.safety_margin) are allowed, or the reset could come after"
                + " the lease; raise ttl, or use a device whose time-out can be set";
    }

    /**
     * The time-out to set now: not longer than the lease lasts, however long the renewal's answer
     * took. Below 1 there is none.
     */
    int within(Duration leaseLeft) {
        return (int) Math.min(wanted, leaseLeft.toSeconds());
    }
}
