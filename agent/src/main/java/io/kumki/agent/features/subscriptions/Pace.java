package io.kumki.agent.features.subscriptions;

import java.time.Duration;

/**
 * What one look has seen of a subscription's worker.
 *
 * @param idle the samples in which it waited for its publisher, or didn't run
 * @param committing the samples in which a commit waited for the disk or a standby
 * @param bytesPerSecond how fast it has moved through its publisher's WAL
 */
record Pace(int idle, int committing, double bytesPerSecond) {

    /** The samples of a look that finds a worker busy. */
    static final int SAMPLES = 100;

    /** Fewer samples may be chance. */
    private static final int ENOUGH = 5;

    /** Changes that aren't published count as speed too, so a lower load may not show. */
    private static final Duration TRY_AGAIN = Duration.ofMinutes(10);

    /**
     * When the worker last fell behind.
     *
     * @param bytesPerSecond its speed while its commits waited
     */
    record Limit(double bytesPerSecond, long sinceNanos) {}

    boolean keepsUp() {
        return idle >= ENOUGH;
    }

    /** One large transaction isn't slowed by its commit, and a silent standby isn't a load. */
    boolean isSlowedByCommits() {
        return !keepsUp() && committing >= ENOUGH && bytesPerSecond > 0;
    }

    /** Whether it is worth letting the commits wait again. */
    boolean fits(Limit limit, long nowNanos) {
        return bytesPerSecond < limit.bytesPerSecond() / 2
                || nowNanos - limit.sinceNanos() >= TRY_AGAIN.toNanos();
    }
}
