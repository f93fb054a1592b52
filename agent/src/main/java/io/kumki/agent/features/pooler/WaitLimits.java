package io.kumki.agent.features.pooler;

import io.kumki.agent.time.Deadline;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Sets how long one PgBouncer's clients wait, and how often it repeats a failed login. Calls block.
 */
final class WaitLimits {

    private static final String WAIT = "query_wait_timeout";
    private static final String RETRY = "server_login_retry";

    /**
     * The file has these. A hold lasts minutes in a major upgrade, and a pool refuses clients until
     * its retry. A retry of 0 takes a whole core while the primary is down.
     */
    static final Map<String, String> AROUND_A_CHANGE = Map.of(WAIT, "300", RETRY, "0.05");

    static final Map<String, String> USUAL = Map.of(WAIT, "300", RETRY, "1");

    /** It outlasts a primary that is held for 10 s. */
    static final Map<String, String> WHILE_REFUSED = Map.of(WAIT, "12", RETRY, "1");

    /** The time that the pools need to fill again. */
    private static final Duration AFTER_A_CHANGE = Duration.ofSeconds(10);

    private final Map<String, String> applied = new HashMap<>();
    private volatile Deadline settled = Deadline.in(Duration.ZERO);
    private boolean underWay;

    /** Clients are held, or the server may be down. It counts for the next {@link #apply}. */
    void changeUnderWay() {
        settled = Deadline.in(AFTER_A_CHANGE);
        underWay = true;
    }

    /** Whether logins may be repeated quickly, which needs a close watch. On any thread. */
    boolean unsettled() {
        return !settled.passed();
    }

    void reloaded() {
        applied.clear();
    }

    /**
     * @param configured the operator's parameters, which stay as they are
     */
    void apply(AdminConsole admin, Set<String> configured) throws IOException {
        Map<String, String> limits =
                underWay
                        ? AROUND_A_CHANGE
                        : limits(admin.run("SHOW POOLS"), unsettled() ? AROUND_A_CHANGE : USUAL);
        underWay = false;
        for (Map.Entry<String, String> limit : limits.entrySet()) {
            if (!configured.contains(limit.getKey())
                    && !limit.getValue().equals(applied.get(limit.getKey()))) {
                admin.set(limit.getKey(), limit.getValue());
                applied.put(limit.getKey(), limit.getValue());
            }
        }
    }

    /**
     * The limits count for all pools.
     *
     * @param pools the rows of {@code SHOW POOLS}
     * @param base the limits while no client waits
     */
    static Map<String, String> limits(List<Map<String, String>> pools, Map<String, String> base) {
        List<Map<String, String>> waiting =
                pools.stream().filter(pool -> !"0".equals(pool.get("cl_waiting"))).toList();
        if (waiting.isEmpty()) {
            return base;
        }
        if (base.equals(USUAL)) {
            // the short wait must not end the queue of a pool that is only busy
            return waiting.stream().allMatch(WaitLimits::isEmpty) ? WHILE_REFUSED : USUAL;
        }
        // only an empty pool refuses clients. Another one may be at its role's connection limit
        return pools.stream().filter(WaitLimits::hasClients).anyMatch(WaitLimits::isEmpty)
                ? base
                : USUAL;
    }

    private static boolean hasClients(Map<String, String> pool) {
        return !"pgbouncer".equals(pool.get("database"))
                && !("0".equals(pool.get("cl_waiting")) && "0".equals(pool.get("cl_active")));
    }

    private static boolean isEmpty(Map<String, String> pool) {
        return AdminConsole.servers(pool) == 0;
    }
}
