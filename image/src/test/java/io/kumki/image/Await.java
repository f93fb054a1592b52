package io.kumki.image;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** Awaitility, which also says what was seen instead: mostly a container's log. */
final class Await {

    private Await() {}

    /**
     * A limit applies as written while each process gets a core, and grows with the load per core.
     */
    static Duration underLoad(Duration limit) {
        var system = ManagementFactory.getOperatingSystemMXBean();
        double load = system.getSystemLoadAverage() / system.getAvailableProcessors();
        return Duration.ofMillis(Math.round(limit.toMillis() * Math.max(1, load)));
    }

    /**
     * A look that fails, as while a container starts, counts as "not yet"; the last one is told.
     */
    static void until(
            String what, Duration limit, Callable<Boolean> condition, Supplier<String> seen) {
        // most conditions start Docker's client, which takes CPU time from the containers
        until(what, limit, Duration.ofSeconds(1), condition, seen);
    }

    static void until(
            String what,
            Duration limit,
            Duration interval,
            Callable<Boolean> condition,
            Supplier<String> seen) {
        try {
            Awaitility.await(what)
                    .atMost(underLoad(limit))
                    .pollDelay(Duration.ZERO)
                    .pollInterval(interval)
                    .pollInSameThread()
                    .ignoreExceptions()
                    .until(condition);
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(e.getMessage() + "; seen: " + seen.get(), e);
        }
    }
}
