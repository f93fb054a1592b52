package io.kumki.dcs;

import java.lang.management.ManagementFactory;
import java.time.Duration;

/**
 * Upper bounds on elapsed time. A bound applies as written while each process gets a core. On a
 * busier machine it grows with the load per core.
 */
public final class TimeLimit {

    private TimeLimit() {}

    /** The limit at the current load. */
    public static Duration scaled(Duration limit) {
        return times(limit, loadPerCore());
    }

    private static Duration times(Duration time, double factor) {
        return Duration.ofMillis(Math.round(time.toMillis() * Math.max(1, factor)));
    }

    private static double loadPerCore() {
        var system = ManagementFactory.getOperatingSystemMXBean();
        return system.getSystemLoadAverage() / system.getAvailableProcessors();
    }

    /** Fails if the time exceeds the limit at the current load. */
    public static void assertWithin(String what, Duration took, Duration limit) {
        double load = loadPerCore();
        long allowedMillis = times(limit, load).toMillis();
        if (took.toMillis() > allowedMillis) {
            throw new AssertionError(
                    "not within %d ms: %s took %d ms at a load of %.1f per core"
                            .formatted(allowedMillis, what, took.toMillis(), load));
        }
    }
}
