package io.kumki.agent.features.pooler;

import io.kumki.common.sql.Sql;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the transactions that still wait for a former primary. On a dead machine they would hang,
 * and keep their places in the pool. Calls block.
 */
record OldTransactions(AdminConsole admin, PoolerProcess process) {

    private static final Logger LOG = LoggerFactory.getLogger(OldTransactions.class);

    /**
     * A pool with connections makes a client wait, and one without refuses it after a failed login.
     */
    private static final Duration FIRST_LOGINS = Duration.ofMillis(100);

    /**
     * @param timerEndNanos when the timer ends a pooler that a failed step leaves paused
     * @param endNanos the timer's deadline afterwards
     */
    void end(long timerEndNanos, long endNanos) throws IOException, InterruptedException {
        if (waiting().isEmpty()) {
            return;
        }
        Thread.sleep(FIRST_LOGINS);
        List<Map<String, String>> servers = waiting();
        Set<String> links =
                servers.stream()
                        .map(server -> server.getOrDefault("link", ""))
                        .collect(Collectors.toSet());
        List<Map<String, String>> clients =
                admin.run("SHOW CLIENTS").stream()
                        .filter(client -> links.contains(client.get("ptr")))
                        .toList();
        // the column and the command exist from 1.24
        if (clients.stream().allMatch(client -> client.containsKey("id"))) {
            for (Map<String, String> client : clients) {
                admin.run("KILL_CLIENT " + client.get("id"));
            }
            if (!clients.isEmpty()) {
                LOG.atWarn()
                        .addKeyValue("clients", clients.size())
                        .log(
                                "disconnected the pooler's clients that were still waiting for the former primary");
            }
            return;
        }
        for (String database :
                servers.stream()
                        .map(server -> server.getOrDefault("database", ""))
                        .distinct()
                        .toList()) {
            process.setTimer(0, timerEndNanos);
            admin.run("KILL " + Sql.identifier(database));
            admin.run("RESUME " + Sql.identifier(database));
            process.setTimer(0, endNanos);
            LOG.atWarn()
                    .addKeyValue("database", database)
                    .log(
                            "disconnected the pooler's clients, because some were still waiting for the former primary. PgBouncer 1.24 or newer would keep the others");
        }
    }

    private List<Map<String, String>> waiting() throws IOException {
        return admin.run("SHOW SERVERS").stream()
                .filter(server ->
                        "1".equals(server.get("close_needed"))
                                && "active".equals(server.get("state")))
                .toList();
    }
}
