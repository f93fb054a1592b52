package io.kumki.agent.features.pooler;

import io.kumki.agent.time.Deadline;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Reports and disconnects {@code pg_dump}. It makes its settings before its transaction, so the
 * reset removes them, and its output may be wrong. PgBouncer can't refuse it at the login, so a
 * dump that ends between two checks goes unnoticed. Calls block.
 */
final class DumpWatch {

    /** The morning's {@code doctor} still shows a nightly dump. */
    private static final Duration REPORTED_FOR = Duration.ofHours(12);

    private final String summary;
    private final Problems problems;
    private Deadline reported = Deadline.in(Duration.ZERO);

    DumpWatch(String port, Problems problems) {
        this.summary =
                "pg_dump has used "
                        + port
                        + ", where its output can be wrong, instead of PostgreSQL's own port";
        this.problems = problems;
    }

    /**
     * @param servers the rows of {@code SHOW SERVERS}
     */
    void check(AdminConsole admin, List<Map<String, String>> servers) throws IOException {
        List<String> dumps =
                servers.stream()
                        .filter(DumpWatch::isDump)
                        .map(row -> "role " + row.get("user") + ", database " + row.get("database"))
                        .toList();
        if (dumps.isEmpty()) {
            if (reported.passed()) {
                problems.clear(summary);
            }
            return;
        }
        reported = Deadline.in(REPORTED_FOR);
        problems.list(summary, dumps);
        for (Map<String, String> client : admin.run("SHOW CLIENTS")) {
            // the column and the command exist from 1.24
            if (isDump(client) && client.containsKey("id")) {
                admin.run("KILL_CLIENT " + client.get("id"));
            }
        }
    }

    private static boolean isDump(Map<String, String> connection) {
        return connection.getOrDefault("application_name", "").matches("pg_dump( - .*)?");
    }
}
