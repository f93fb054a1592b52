package io.kumki.dcs.cluster;

import io.kumki.dcs.cluster.ClusterSettings.CrashLoop;
import io.kumki.dcs.cluster.ClusterSettings.StandbyCluster;
import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.ClusterSettings.Timing;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Turns the nested maps of a dynamic configuration into {@link ClusterSettings}. */
final class ClusterSettingsReader {

    /** Shorter leases leave no room for one read, one renewal and a stop of the server. */
    static final long MIN_TTL_SECONDS = 5;

    static final long MIN_LOOP_WAIT_SECONDS = 1;
    static final long MIN_RETRY_TIMEOUT_SECONDS = 3;

    /** Ten years. Sums of such durations still fit into a long as nanoseconds. */
    static final long MAX_SECONDS = 10L * 366 * 24 * 3600;

    private static final Duration MAX = Duration.ofSeconds(MAX_SECONDS);

    /** A member records only this many crashes, so a higher limit would never be reached. */
    static final long MAX_CRASHES = 20;

    private ClusterSettingsReader() {}

    static ClusterSettings read(Map<String, ?> values) {
        Optional<StandbyCluster> standbyCluster =
                StandbySection.read(values.get(StandbySection.KEY));
        boolean strict = bool(values, "synchronous_mode_strict");
        long syncNodes = integer(values, "synchronous_node_count", 1);
        return new ClusterSettings(
                timing(values),
                Math.max(0, integer(values, "maximum_lag_on_failover", 1_048_576)),
                integer(values, "maximum_lag_on_syncnode", -1),
                count(integer(values, "max_timelines_history", 0)),
                renamedSeconds(values, "primary_start_timeout", "master_start_timeout", 300),
                renamedSeconds(values, "primary_stop_timeout", "master_stop_timeout", 0),
                bool(values, "check_timeline"),
                bool(values, "failsafe_mode"),
                bool(values, "fast_failover"),
                bool(values, "pause"),
                standbyCluster.isPresent()
                        ? SynchronousMode.OFF
                        : synchronousMode(values.get("synchronous_mode")),
                strict,
                Math.max(count(syncNodes), strict ? 1 : 0),
                standbyCluster,
                LenientValues.seconds(values.get("member_slots_ttl"))
                        .filter(ttl -> !ttl.isNegative())
                        .map(ttl -> ttl.compareTo(MAX) > 0 ? MAX : ttl)
                        .orElse(Duration.ofMinutes(30)),
                crashLoop(values));
    }

    private static CrashLoop crashLoop(Map<String, ?> values) {
        CrashLoop standard = CrashLoop.DEFAULT;
        long crashes = integer(values, "crash_loop_limit", standard.crashes());
        return new CrashLoop(
                (int) Math.clamp(crashes, 0, MAX_CRASHES),
                LenientValues.seconds(values.get("crash_loop_window"))
                        .filter(Duration::isPositive)
                        .map(window -> window.compareTo(MAX) > 0 ? MAX : window)
                        .orElse(standard.window()));
    }

    /**
     * Adjusts the three times to their minimums and to {@code loop_wait + 2 * retry_timeout <=
     * ttl}. A turn may need one timeout to read and one to renew before the previous lease expires.
     */
    static Timing timing(Map<String, ?> values) {
        long ttl = Math.clamp(integer(values, "ttl", 30), MIN_TTL_SECONDS, MAX_SECONDS);
        long loopWait =
                Math.clamp(integer(values, "loop_wait", 10), MIN_LOOP_WAIT_SECONDS, MAX_SECONDS);
        long retry =
                Math.clamp(
                        integer(values, "retry_timeout", 10),
                        MIN_RETRY_TIMEOUT_SECONDS,
                        MAX_SECONDS);
        if (1 + 2 * retry > ttl) {
            loopWait = 1;
            retry = (ttl - 1) / 2;
        } else if (loopWait + 2 * retry > ttl) {
            loopWait = ttl - 2 * retry;
        }
        return new Timing(
                Duration.ofSeconds(ttl), Duration.ofSeconds(loopWait), Duration.ofSeconds(retry));
    }

    private static SynchronousMode synchronousMode(@Nullable Object value) {
        if (value != null && value.toString().equalsIgnoreCase("quorum")) {
            return SynchronousMode.QUORUM;
        }
        return LenientValues.bool(value).orElse(false) ? SynchronousMode.ON : SynchronousMode.OFF;
    }

    private static Duration renamedSeconds(
            Map<String, ?> values, String name, String oldName, long standard) {
        Object value = values.get(name) != null ? values.get(name) : values.get(oldName);
        return seconds(Math.max(0, LenientValues.integer(value).orElse(standard)));
    }

    private static Duration seconds(long number) {
        return Duration.ofSeconds(Math.min(number, MAX_SECONDS));
    }

    private static int count(long number) {
        return Math.clamp(number, 0, Integer.MAX_VALUE);
    }

    private static boolean bool(Map<String, ?> values, String name) {
        return LenientValues.bool(values.get(name)).orElse(false);
    }

    private static long integer(Map<String, ?> values, String name, long standard) {
        return LenientValues.integer(values.get(name)).orElse(standard);
    }
}
