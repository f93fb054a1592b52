package io.kumki.agent.features.upgrade;

import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Updates extensions, indexes and statistics on the new primary, while it serves clients. Blocks.
 */
public final class AfterUpgrade {
    /** From this version on, pg_upgrade keeps most statistics. */
    private static final int KEEPS_STATISTICS = 18;

    private AfterUpgrade() {}

    /**
     * @return what the operator must still do, one line each
     */
    public static List<String> run(Queries server, int from, int major) throws SQLException {
        TextIndexes indexes = new TextIndexes(from, major);
        List<String> left = new ArrayList<>();
        List<Queries> databases = server.databases().stream().map(server::in).toList();
        for (Queries database : databases) {
            for (String rebuild : indexes.constraintRebuilds(database)) {
                attempt(database, "SET lock_timeout = '1min'", rebuild, left);
            }
        }
        if (major < KEEPS_STATISTICS) {
            databases.forEach(database ->
                    attempt(database, "SET default_statistics_target = 1", "ANALYZE", left));
        }
        for (Queries database : databases) {
            for (String name :
                    database.column(
                            "SELECT name FROM pg_available_extensions WHERE installed_version <> default_version")) {
                attempt(
                        database,
                        "SET lock_timeout = '5s'",
                        "ALTER EXTENSION " + Sql.identifier(name) + " UPDATE",
                        left);
            }
            for (String rebuild : indexes.otherRebuilds(database)) {
                attempt(database, "SET lock_timeout = '1min'", rebuild, left);
            }
            left.addAll(indexes.remainingWork(database));
        }
        databases.forEach(database -> attempt(database, "SET lock_timeout = 0", "ANALYZE", left));
        return left;
    }

    /** Each is sent alone, so that ANALYZE locks one table at a time. */
    private static void attempt(Queries database, String setting, String sql, List<String> left) {
        try (Connection connection = database.connect()) {
            Sql.execute(connection, setting);
            Sql.execute(connection, sql);
        } catch (SQLException e) {
            left.add(
                    "Repeat "
                            + sql
                            + " in database "
                            + database.server().database()
                            + ", because it failed: "
                            + e.getMessage());
        }
    }
}
