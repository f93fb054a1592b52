package io.kumki.agent.watchdog;

import java.time.Duration;

/**
 * The countdown of an armed device since its last keep-alive.
 *
 * @param asked the time-out that it should have, in seconds
 * @param seconds the one that it has
 * @param endNanos when it resets the machine, counted from before the keep-alive
 */
record Countdown(int asked, int seconds, long endNanos) {

    static final Countdown NONE = new Countdown(0, 0, 0);

    static Countdown begun(int asked, int seconds, long nowNanos) {
        return new Countdown(asked, seconds, nowNanos + Duration.ofSeconds(seconds).toNanos());
    }

    Countdown begunAnew(long nowNanos) {
        return begun(asked, seconds, nowNanos);
    }

    /** A shorter time-out may have been set before the keep-alive failed. */
    Countdown atMost(int newSeconds, long nowNanos) {
        Countdown shorter = begun(newSeconds, newSeconds, nowNanos);
        return shorter.endNanos - endNanos < 0 ? shorter : this;
    }

    /** Whether the time-out would expire before a healthy loop's next lease renewal. */
    boolean tooShort(WatchdogTiming timing) {
        return seconds < asked && seconds <= timing.loopWait();
    }

    /**
     * The keep-alive interval for a device whose time-out is shorter than the time between
     * renewals.
     */
    Duration third() {
        return Duration.ofSeconds(seconds).dividedBy(3);
    }
}
