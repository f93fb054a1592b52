package io.kumki.agent.features.citus.commits;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A connection to each database of the local server that uses Citus. That is usually only the
 * configured one. Calls block.
 */
final class CitusDatabases implements AutoCloseable {

    private static final String UNKNOWN_DATABASE = "3D000";

    private static final String OTHERS =
            "SELECT DISTINCT datname FROM pg_stat_activity WHERE application_name = 'Citus Maintenance Daemon' AND backend_type <> 'client backend' AND datname <> current_database()";

    private final Map<String, Connection> byName = new LinkedHashMap<>();

    private CitusDatabases() {}

    /**
     * @param limit of each statement
     */
    static CitusDatabases open(PostgresConfig config, String configured, Duration limit)
            throws SQLException {
        PgConnections.Target server = PgConnections.Target.local(config, "commits");
        CitusDatabases databases = new CitusDatabases();
        try {
            for (String other : databases.add(server.to(configured), limit)) {
                databases.add(server.to(other), limit);
            }
            return databases;
        } catch (SQLException e) {
            databases.close();
            throw e;
        }
    }

    /** Returns the other databases in which Citus works. */
    private List<String> add(PgConnections.Target database, Duration limit) throws SQLException {
        Connection connection;
        try {
            connection = PgConnections.open(database, limit);
        } catch (SQLException e) {
            if (UNKNOWN_DATABASE.equals(e.getSQLState())) {
                return List.of();
            }
            throw e;
        }
        byName.put(database.database(), connection);
        List<String> others = Sql.column(connection, OTHERS);
        if (Sql.value(connection, "SELECT to_regclass('pg_dist_transaction')").isEmpty()) {
            PgConnections.closeQuietly(byName.remove(database.database()));
        }
        return others;
    }

    Map<String, Connection> byName() {
        return byName;
    }

    @Override
    public void close() {
        byName.values().forEach(PgConnections::closeQuietly);
    }
}
