package io.kumki.agent.features.upgrade;

import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * Single statements on a server, each in a session of its own and without a time limit. Calls
 * block.
 */
public record Queries(Target server) {
    public Queries in(String database) {
        return new Queries(server.to(database));
    }

    Connection connect() throws SQLException {
        return PgConnections.openPatiently(server, Duration.ZERO);
    }

    /** A null becomes the empty text. */
    List<List<String>> rows(String sql) throws SQLException {
        try (Connection connection = connect()) {
            return Sql.textRows(connection, sql).stream()
                    .map(row -> row.stream().map(value -> value.orElse("")).toList())
                    .toList();
        }
    }

    List<String> column(String sql) throws SQLException {
        return rows(sql).stream().map(List::getFirst).toList();
    }

    void execute(String sql) throws SQLException {
        try (Connection connection = connect()) {
            Sql.execute(connection, sql);
        }
    }

    List<String> databases() throws SQLException {
        return column(
                "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2 ORDER BY 1");
    }
}
