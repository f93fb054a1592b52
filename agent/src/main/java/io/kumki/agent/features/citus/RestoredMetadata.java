package io.kumki.agent.features.citus;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.RoleSql;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/**
 * Adapts the Citus tables of a restored group to a new cluster, before Citus can connect anywhere.
 */
public final class RestoredMetadata {

    private RestoredMetadata() {}

    /**
     * Stores the superuser's present password. Blocks.
     *
     * @param database the one with the extension
     * @param clone also removes the source's addresses, because Citus would write to those nodes.
     *     The coordinator then registers the clone's own
     */
    public static void adapt(
            PgConnections.Target database, PostgresConfig.Credentials superuser, boolean clone)
            throws SQLException {
        try (Connection connection = PgConnections.openPatiently(database, Duration.ofMinutes(1))) {
            RoleSql.silence(connection);
            String authinfo = CitusDatabase.authinfo(superuser);
            if (!authinfo.isEmpty()) {
                Sql.execute(
                        connection,
                        "DELETE FROM pg_dist_authinfo WHERE nodeid = 0 AND rolename = current_user; INSERT INTO pg_dist_authinfo VALUES (0, current_user, "
                                + Sql.literal(authinfo)
                                + ")");
            }
            if (clone) {
                Sql.execute(
                        connection,
                        "DELETE FROM pg_dist_poolinfo; DELETE FROM pg_dist_node WHERE noderole <> 'primary'; UPDATE pg_dist_node SET nodename = 'node-' || nodeid || '.invalid'");
            }
        }
    }
}
