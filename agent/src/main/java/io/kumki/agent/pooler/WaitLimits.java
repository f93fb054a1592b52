package io.kumki.agent.pooler;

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

    private static final Map<String, String> USUAL = Map.of(WAIT, "300", RETRY, "1");
    private static final Map<String, String> WHILE_REFUSED = Map.of(WAIT, "10", RETRY, "1");

    /** For the pools to fill again. */
    private static final Duration AFTER_A_CHANGE = Duration.ofSeconds(10);

    private final Map<String, String> applied = new HashMap<>();
    private Deadline settled = Deadline.in(Duration.ZERO);

    /** Clients are held, or the server may be down. */
    void changeUnderWay() {
        settled = Deadline.in(AFTER_A_CHANGE);
    }

    void reloaded() {
        applied.clear();
    }

    /**
     * @param configured the operator's parameters, which stay as they are
     */
    void apply(AdminConsole admin, Set<String> configured) throws IOException {
        Map<String, String> limits =
                !settled.passed()
                        ? AROUND_A_CHANGE
                        : onlyRefusedClientsWait(admin) ? WHILE_REFUSED : USUAL;
        for (Map.Entry<String, String> limit : limits.entrySet()) {
            if (!configured.contains(limit.getKey())
                    && !limit.getValue().equals(applied.get(limit.getKey()))) {
                admin.set(limit.getKey(), limit.getValue());
                applied.put(limit.getKey(), limit.getValue());
            }
        }
    }

    /** The limit counts for all pools, and must not end the queue of one that is only busy. */
    private static boolean onlyRefusedClientsWait(AdminConsole admin) throws IOException {
        List<Map<String, String>> waiting =
                admin.run("SHOW POOLS").stream()
                        .filter(pool -> !"0".equals(pool.get("cl_waiting")))
                        .toList();
        return !waiting.isEmpty()
                && waiting.stream().allMatch(pool -> AdminConsole.servers(pool) == 0);
    }
}
