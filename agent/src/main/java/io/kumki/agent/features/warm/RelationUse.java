package io.kumki.agent.features.warm;

import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.sql.Sql;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads from one server's statistics which tables and indexes its clients use. */
final class RelationUse {

    /** {@code DROP DATABASE} waits 5 s for other sessions. */
    static final Duration LIMIT = Duration.ofSeconds(3);

    /**
     * Without these settings, a session keeps a copy of all statistics that it has read, and Citus
     * hides its shards.
     */
    static final String SETTINGS =
            """
            SELECT set_config('citus.show_shards_for_app_name_prefixes', '*', false),
                   (SELECT set_config(name, 'none', false) FROM pg_settings WHERE name = 'stats_fetch_consistency')
            """;

    /** Each costs the server a login. */
    private static final int BUSIEST_DATABASES = 10;

    /** A database with fewer reads since the last look counts as unused. */
    private static final long LEAST_READS = 1_000;

    static final String OPEN_DATABASE = "datallowconn AND NOT datistemplate AND datconnlimit <> -2";

    private static final String DATABASES =
            "SELECT datname, pg_stat_get_db_blocks_fetched(oid) FROM pg_database WHERE "
                    + OPEN_DATABASE;

    private static final String RELATIONS =
            """
            SELECT %s, reads FROM (
              SELECT oid, relam, pg_stat_get_blocks_fetched(oid) AS reads FROM pg_class
              WHERE oid >= 16384 AND relkind IN ('r', 'm', 't', 'i') AND relpersistence = 'p'
              ORDER BY reads DESC LIMIT 1000) busiest
            """
                    .formatted(RelationFiles.COLUMNS);

    /**
     * @param reads of a page, since the last look
     * @param bytes of the relation on this member
     */
    record Use(String database, RelationFiles files, long reads, long bytes) {}

    private Map<String, Long> counters = Map.of();

    /** Blocks. The first look covers all the time since the statistics began. */
    List<Use> look(Target server, Path dataDir) throws SQLException {
        Map<String, Long> now = new HashMap<>();
        List<Map.Entry<String, Long>> databases;
        try (Connection connection = PgConnections.open(server, LIMIT)) {
            databases =
                    Sql.rows(
                            connection,
                            row ->
                                    Map.entry(
                                            row.getString(1),
                                            rise(now, row.getString(1), row.getLong(2))),
                            DATABASES);
        }
        List<Use> uses = new ArrayList<>();
        for (String database : busiest(databases)) {
            try (Connection connection = PgConnections.open(server.to(database), LIMIT)) {
                Sql.execute(connection, SETTINGS);
                uses.addAll(
                        Sql.rows(
                                connection,
                                row -> {
                                    RelationFiles files = RelationFiles.of(dataDir, row);
                                    long reads =
                                            rise(now, files.first().toString(), row.getLong(5));
                                    return new Use(
                                            database, files, reads, reads == 0 ? 0 : files.bytes());
                                },
                                RELATIONS));
            } catch (SQLException e) {
                Obstacles.passOver(database, e);
            }
        }
        counters = now;
        return uses.stream().filter(use -> use.bytes() > 0).toList();
    }

    private static List<String> busiest(List<Map.Entry<String, Long>> databases) {
        return databases.stream()
                .filter(database -> database.getValue() >= LEAST_READS)
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .limit(BUSIEST_DATABASES)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Notes a counter, and returns how far it has risen. One that has fallen was reset. */
    private long rise(Map<String, Long> now, String name, long count) {
        now.put(name, count);
        long before = counters.getOrDefault(name, 0L);
        return count < before ? count : count - before;
    }
}
