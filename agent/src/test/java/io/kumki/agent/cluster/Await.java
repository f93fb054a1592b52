package io.kumki.agent.cluster;

import io.kumki.dcs.TimeLimit;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/**
 * Waits for a condition with a deadline that grows with the load, and says what was seen instead.
 */
final class Await {

    /** A costly check, such as a login, must leave most of the CPU to the cluster. */
    private static final int PAUSE_PER_CHECK_TIME = 15;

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
        value(
                what,
                limit,
                () -> Optional.of(condition.reached()).filter(Boolean::booleanValue),
                seen);
    }

    /**
     * Returns the first value that {@code look} finds. A second look could find another state, or
     * none.
     */
    static <T> T value(
            String what, Duration limit, Callable<Optional<T>> look, Supplier<String> seen) {
        long start = System.nanoTime();
        while (true) {
            long began = System.nanoTime();
            Exception failure = null;
            try {
                Optional<T> found = look.call();
                if (found.isPresent()) {
                    return found.get();
                }
            } catch (Exception e) {
                failure = e;
            }
            Duration allowed = TimeLimit.scaled(limit);
            if (System.nanoTime() - start > allowed.toNanos()) {
                String missed = "not within " + allowed.toSeconds() + " s: " + what;
                AssertionError late = new AssertionError(missed + "; seen: " + seen.get(), failure);
                ThreadDumps.saveFor(late);
                throw late;
            }
            try {
                long tookMs = Duration.ofNanos(System.nanoTime() - began).toMillis();
                Thread.sleep(Math.clamp(PAUSE_PER_CHECK_TIME * tookMs, 20, 250));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new AssertionError("interrupted while waiting for " + what, e);
            }
        }
    }
}
