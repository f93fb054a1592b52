package io.kumki.agent.features.citus;

import io.kumki.agent.time.Deadline;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one place that ends or cancels sessions of the Citus database. Calls block.
 *
 * <p>A signal also ends a commit's wait for the synchronous standby. Citus then commits on the
 * other nodes, although a failover may still lose the local commit. So no session gets a signal
 * while it may be committing. The caller tries again instead.
 */
final class Sessions {

    private static final Logger LOG = LoggerFactory.getLogger(Sessions.class);

    /** Whether the server requires a synchronous standby and has none. */
    static final String COMMITS_WAIT =
            """
            (current_setting('synchronous_standby_names') <> '' AND NOT EXISTS (
                SELECT FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum')))
            """;

    /**
     * A condition on a row of {@code pg_stat_activity}. A session that has written must be seen
     * waiting for something that comes before a commit, because a signal during the commit's flush
     * would end the next wait too.
     */
    static final String NOT_COMMITTING =
            """
            coalesce(wait_event IS DISTINCT FROM 'SyncRep' AND (backend_xid IS NULL
                OR wait_event_type IN ('Lock', 'Client', 'Extension', 'Timeout')), false)
            """;

    /**
     * A move or split holds two advisory locks of Citus: class 13 for its tables, and class 10 for
     * its rows in {@code pg_dist_cleanup}. Those name its source and its target.
     */
    private static final String MOVES =
            """
            SELECT CASE WHEN %s THEN pg_terminate_backend(pid) ELSE false END FROM pg_stat_activity
            WHERE datname = current_database()
              AND pid IN (SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND objsubid = 13)
              AND pid IN (SELECT pid FROM pg_locks JOIN pg_dist_cleanup
                            ON operation_id = (classid::bigint << 32) + objid::bigint
                           WHERE locktype = 'advisory' AND objsubid = 10 AND node_group_id = ?)
            """
                    .formatted(NOT_COMMITTING);

    private static final Duration MOVES_LIMIT = Duration.ofSeconds(2);
    private static final Duration PAUSE = Duration.ofMillis(50);

    private Sessions() {}

    /**
     * Ends the sessions whose locks this one waits for.
     *
     * @param known those of earlier calls, to which it adds. One may take seconds to end
     */
    static void endBlockers(Connection connection, int pid, Set<String> known) throws SQLException {
        List<String> ended =
                Sql.column(
                        connection,
                        "SELECT pid, pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid = ANY (pg_blocking_pids(?)) AND "
                                + NOT_COMMITTING,
                        pid);
        if (known.addAll(ended)) {
            LOG.atWarn()
                    .addKeyValue("pids", ended)
                    .log("ended the sessions that delayed a Citus group's change of primary");
        }
    }

    static void cancel(Connection connection, int pid) throws SQLException {
        Sql.value(
                connection,
                "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE pid = ? AND state = 'active' AND "
                        + NOT_COMMITTING,
                pid);
    }

    /**
     * Ends the shard moves from and to this group, because each keeps the address that it began
     * with. Citus repeats the moves of a background job, and removes what they have left.
     */
    static void endMoves(Connection connection, int group) throws SQLException {
        if (Sql.value(connection, "SELECT to_regclass('pg_dist_cleanup')").isEmpty()) {
            return; // before Citus 11.1
        }
        Deadline deadline = Deadline.in(MOVES_LIMIT);
        List<Boolean> ended = Sql.rows(connection, row -> row.getBoolean(1), MOVES, group);
        if (!ended.isEmpty()) {
            LOG.atInfo()
                    .addKeyValue("group", group)
                    .log(
                            "ending the shard moves of a group whose primary changes; Citus repeats those of a rebalance");
        }
        try {
            while (ended.contains(false) && !deadline.passed()) {
                deadline.pause(PAUSE);
                ended = Sql.rows(connection, row -> row.getBoolean(1), MOVES, group);
            }
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
    }
}
