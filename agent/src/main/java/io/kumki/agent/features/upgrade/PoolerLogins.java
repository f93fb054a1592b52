package io.kumki.agent.features.upgrade;

import io.kumki.agent.features.pooler.LoginFunction;
import io.kumki.common.sql.Sql;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Restores the login function that pg_upgrade omits, before the held clients continue. Calls block.
 */
final class PoolerLogins {

    private static final int CAN_DISABLE_EVENT_TRIGGERS = 17;

    private static final String FIRING_TRIGGERS =
            "SELECT 1 FROM pg_event_trigger WHERE evtenabled <> 'D' AND current_setting('event_triggers', true) IS DISTINCT FROM 'off'"
                    + " AND (evtenabled <> 'O' OR current_setting('session_replication_role') <> 'replica')";

    private PoolerLogins() {}

    static boolean needed(Queries old) throws SQLException {
        try (Connection connection = old.connect()) {
            return LoginFunction.isEverywhere(connection);
        }
    }

    /**
     * No event trigger may fire, because it could write to a file that the old cluster shares.
     *
     * @return warnings for the operator
     */
    static List<String> restore(Sandbox sandbox, Path upgraded, int major)
            throws IOException, SQLException {
        List<String> warnings = new ArrayList<>();
        String noTriggers =
                major >= CAN_DISABLE_EVENT_TRIGGERS
                        ? "event_triggers=off"
                        : "session_replication_role=replica";
        sandbox.visit(
                upgraded,
                List.of("-b", noTriggers),
                server -> {
                    for (String database : server.databases()) {
                        try {
                            restoreIn(server, database);
                        } catch (SQLException e) {
                            warnings.add(
                                    "PgBouncer 1.18 may refuse new clients of the database "
                                            + database
                                            + " until the upgrade has ended: "
                                            + e.getMessage());
                        }
                    }
                });
        return warnings;
    }

    private static void restoreIn(Queries server, String database) throws SQLException {
        try (Connection connection = server.in(database).connect()) {
            if (Sql.exists(connection, FIRING_TRIGGERS)) {
                throw new SQLException("creating its login function would fire an event trigger");
            }
            LoginFunction.UNDUMPED.ensure(connection, database);
        }
    }
}
