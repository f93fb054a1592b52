package io.kumki.agent.features.warm;

import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.background.Background;
import io.kumki.common.sql.Sql;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Analyzes the tables whose changes autovacuum can't know, one at a time. That counts their dead
 * rows again, so autovacuum then vacuums those that need it.
 *
 * @param wanted the pass ends as soon as this is false
 */
record AnalyzePass(Target server, Path dataDir, BooleanSupplier wanted) {

    private static final Logger LOG = LoggerFactory.getLogger(AnalyzePass.class);

    /** Fewer changed pages don't matter, and neither does a share below a fiftieth. */
    private static final int LEAST_CHANGED_PAGES = 16;

    private static final int LEAST_SHARE = 50;

    private static final Duration LIMIT = Duration.ofMinutes(30);

    /** Between two tables, and between two looks for a client that waits. */
    private static final Duration PAUSE = Duration.ofMillis(500);

    private static final String DATABASES =
            "SELECT datname FROM pg_database WHERE current_setting('autovacuum')::boolean AND "
                    + RelationUse.OPEN_DATABASE;

    /** A former primary may still have old counters. The history file dates the promotion. */
    private static final String UNCOUNTED =
            """
            SELECT %s FROM pg_class
            WHERE oid > ?::oid AND relkind IN ('r', 'm') AND relpersistence = 'p' AND relam = 2 AND oid <> 'pg_statistic'::regclass
              AND NOT EXISTS (SELECT FROM pg_options_to_table(reloptions)
                              WHERE CASE option_name WHEN 'autovacuum_enabled' THEN NOT option_value::boolean END)
              AND coalesce(greatest(pg_stat_get_last_analyze_time(oid), pg_stat_get_last_autoanalyze_time(oid)), 'epoch') <= (
                SELECT coalesce(modification, 'epoch')
                FROM pg_stat_file('pg_wal/' || left(pg_walfile_name(pg_current_wal_lsn()), 8) || '.history', true))
            ORDER BY oid LIMIT 1000
            """
                    .formatted(RelationFiles.COLUMNS);

    /** A fifth of autovacuum's default speed. */
    private static final String GENTLY =
            "SET vacuum_cost_delay = 10; SET vacuum_cost_limit = 200; SET lock_timeout = '100ms'";

    /**
     * Gives way, as autovacuum does, to a session that waits for a lock, and to one that drops,
     * renames or copies the database.
     */
    private static final String GIVE_WAY =
            """
            SELECT pg_cancel_backend(own.pid) FROM pg_stat_get_activity(?) own WHERE NOT ? OR EXISTS (
              SELECT FROM pg_locks other WHERE CASE
                WHEN other.granted THEN classid = 'pg_database'::regclass AND objid = own.datid AND mode IN ('ShareLock', 'AccessExclusiveLock')
                ELSE own.pid = ANY (pg_blocking_pids(other.pid)) END)
            """;

    /** Blocks, and returns how many tables it has tried. */
    int run() throws SQLException, IOException, InterruptedException {
        int tried = 0;
        try (Connection watch = PgConnections.open(server, RelationUse.LIMIT)) {
            for (String database : Sql.column(watch, DATABASES)) {
                try {
                    tried += runIn(server.to(database), watch);
                } catch (SQLException e) {
                    LOG.atWarn()
                            .addKeyValue("database", database)
                            .addKeyValue("error", Sql.message(e))
                            .log(
                                    "can't restore autovacuum's counters in a database; run ANALYZE there if this repeats");
                    tried++;
                }
            }
        }
        return tried;
    }

    private int runIn(Target database, Connection watch)
            throws SQLException, IOException, InterruptedException {
        int tried = 0;
        for (List<RelationFiles> tables = uncounted(database, 0);
                !tables.isEmpty();
                tables = uncounted(database, tables.getLast().oid())) {
            for (RelationFiles table : tables) {
                if (wanted.getAsBoolean() && hasChanged(table)) {
                    analyze(database, table, watch);
                    tried++;
                }
            }
        }
        return tried;
    }

    private List<RelationFiles> uncounted(Target database, long afterOid)
            throws SQLException, InterruptedException {
        if (!wanted.getAsBoolean()) {
            return List.of();
        }
        Thread.sleep(PAUSE.dividedBy(5));
        try (Connection connection = PgConnections.open(database, RelationUse.LIMIT)) {
            Sql.execute(connection, RelationUse.SETTINGS);
            return Sql.rows(connection, row -> RelationFiles.of(dataDir, row), UNCOUNTED, afterOid);
        }
    }

    private static boolean hasChanged(RelationFiles table) throws IOException {
        long pages = table.bytes() / table.pageBytes();
        return pages - table.cleanPages() >= Math.max(LEAST_CHANGED_PAGES, pages / LEAST_SHARE);
    }

    /** PostgreSQL runs the functions of the table's indexes as its owner. */
    private void analyze(Target database, RelationFiles table, Connection watch)
            throws SQLException, InterruptedException {
        try (Connection connection = PgConnections.open(database, LIMIT)) {
            Sql.execute(connection, GENTLY);
            int pid =
                    Integer.parseInt(
                            Sql.value(connection, "SELECT pg_backend_pid()").orElseThrow());
            Future<Void> done =
                    Background.virtual("analyze")
                            .run(() -> {
                                String name =
                                        Sql.value(
                                                        connection,
                                                        "SELECT ?::oid::regclass",
                                                        table.oid())
                                                .orElseThrow();
                                Sql.execute(connection, "ANALYZE (SKIP_LOCKED) " + name);
                            });
            for (Thread.sleep(PAUSE); !done.isComplete(); Thread.sleep(PAUSE)) {
                Sql.execute(watch, GIVE_WAY, pid, wanted.getAsBoolean());
            }
            if (done.failed()) {
                LOG.atInfo()
                        .addKeyValue("database", database.database())
                        .addKeyValue("oid", table.oid())
                        .addKeyValue("error", done.cause().toString())
                        .log("a table wasn't analyzed, so autovacuum may reach it late");
            }
        }
    }
}
