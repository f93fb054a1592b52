package io.kumki.agent.cluster;

import io.kumki.dcs.TimeLimit;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * Waits for a condition with a deadline that grows with the load, and says what was seen instead.
 */
final class Await {

    private Await() {}

    @FunctionalInterface
    interface Condition {
        boolean reached() throws Exception;
    }

    /** Repeats a check until its assertions hold. */
    static void untilAsserted(String what, Duration limit, Runnable check, Supplier<String> seen) {
        until(
                what,
                limit,
                () -> {
                    try {
                        check.run();
                        return true;
                    } catch (AssertionError e) {
                        throw new IllegalStateException(e);
                    }
                },
                seen);
    }

    static void until(String what, Duration limit, Condition condition, Supplier<String> seen) {
        long start = System.nanoTime();
        Exception last = null;
        while (true) {
            long began = System.nanoTime();
            try {
                if (condition.reached()) {
                    return;
                }
                last = null;
            } catch (Exception e) {
                last = e;
            }
            Duration allowed = TimeLimit.scaled(limit);
            if (System.nanoTime() - start > allowed.toNanos()) {
                throw new AssertionError(
                        "not within "
                                + allowed.toSeconds()
                                + " s: "
                                + what
                                + "; seen: "
                                + seen.get(),
                        last);
            }
            try {
                // a costly check, such as a login, must leave most of the CPU to the cluster
                long tookMs = Duration.ofNanos(System.nanoTime() - began).toMillis();
                Thread.sleep(Math.clamp(8 * tookMs, 20, 250));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new AssertionError("interrupted while waiting for " + what, e);
            }
        }
    }
}
