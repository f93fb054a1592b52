package io.kumki.dcs;

import java.lang.management.ManagementFactory;
import java.time.Duration;

/**
 * Upper bounds on elapsed time. A bound applies as written while each process gets a core. On a
 * busier machine it grows with the load per core.
 */
public final class TimeLimit {
    private TimeLimit() {}

    /** Fails with the words that {@code tools/run-tests} counts as a missed time limit. */
    public static void assertWithin(String what, Duration took, Duration limit) {
        var system = ManagementFactory.getOperatingSystemMXBean();
        double load = system.getSystemLoadAverage() / system.getAvailableProcessors();
        long allowedMillis = Math.round(limit.toMillis() * Math.max(1, load));
        if (took.toMillis() > allowedMillis) {
            throw new AssertionError(
                    "not within %d ms: %s took %d ms at a load of %.1f per core"
                            .formatted(allowedMillis, what, took.toMillis(), load));
        }
    }
}
