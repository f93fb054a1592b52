package io.kumki.agent.postgres.process;

import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.common.sql.Sql;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the sessions that a standby's replay waits for, as PostgreSQL does after {@code
 * max_standby_streaming_delay}. PostgreSQL doesn't name them. For a lock, they are its holders. For
 * a snapshot, they are all with a snapshot, and for other conflicts all with a transaction. Calls
 * block.
 */
public record ReplayBlockers(Heartbeat heartbeat) {
    /** A younger transaction will probably end by itself. */
    public static final Duration SHORT_TRANSACTION = Duration.ofSeconds(1);

    private static final Logger LOG = LoggerFactory.getLogger(ReplayBlockers.class);

    /**
     * PostgreSQL 12 has no wait event for a snapshot, and shows that wait only in the process
     * title. PostgreSQL 19 has renamed {@code BufferPin} to {@code BufferCleanup}. It also promotes
     * only after every session has passed a {@code ProcSignalBarrier}.
     */
    private static String statement(Duration spared, boolean titleShowsWait) {
        return String.format(
                Locale.ROOT,
                """
                WITH locks AS MATERIALIZED (SELECT * FROM pg_locks)
                SELECT a.pid, a.usename, a.datname, a.application_name, pg_terminate_backend(a.pid)
                FROM pg_stat_activity a, pg_stat_activity replay
                WHERE replay.backend_type = 'startup' AND pg_is_in_recovery()
                  AND a.datid IS NOT NULL AND a.pid <> pg_backend_pid()
                  AND coalesce(a.xact_start, a.backend_start) <= now() - interval '%d ms'
                  AND CASE
                    WHEN replay.wait_event_type = 'Lock' THEN a.pid IN (
                      SELECT held.pid FROM locks held JOIN locks wanted USING (database, relation)
                      WHERE held.granted AND NOT wanted.granted AND wanted.pid = replay.pid)
                    WHEN replay.wait_event IN ('BufferPin', 'BufferCleanup', 'RecoveryConflictTablespace', 'ProcSignalBarrier')
                      THEN a.pid IN (SELECT pid FROM locks WHERE locktype = 'virtualxid')
                    WHEN replay.wait_event = 'RecoveryConflictSnapshot' OR replay.wait_event IS NULL AND %b
                      THEN a.backend_xmin IS NOT NULL
                  END
                """,
                spared.toMillis(),
                titleShowsWait);
    }

    /**
     * Does nothing unless replay waits for a session. Transactions younger than {@code spared}
     * stay.
     */
    public void end(ProcessIdentity server, Duration spared) {
        try {
            for (List<Optional<String>> row :
                    heartbeat.ask(
                            server,
                            Duration.ofSeconds(1),
                            connection -> {
                                boolean waits =
                                        connection.getMetaData().getDatabaseMajorVersion() < 13
                                                && titleShowsWait(server);
                                return Sql.textRows(connection, statement(spared, waits));
                            })) {
                LOG.atWarn()
                        .addKeyValue("pid", row.get(0).orElse(""))
                        .addKeyValue("user", row.get(1).orElse(""))
                        .addKeyValue("database", row.get(2).orElse(""))
                        .addKeyValue("application", row.get(3).orElse(""))
                        .log("ended a session that blocked the replay of WAL");
            }
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("can't check whether a session blocks the replay of WAL");
        }
    }

    private static boolean titleShowsWait(ProcessIdentity server) {
        return !StopProgress.children(
                        server.pid(),
                        title -> title.contains(": startup") && title.trim().endsWith(" waiting"))
                .isEmpty();
    }
}
