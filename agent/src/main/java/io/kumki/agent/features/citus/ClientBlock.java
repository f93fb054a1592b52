package io.kumki.agent.features.citus;

import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/**
 * Keeps clients out of a coordinator's Citus database while it has a {@link RecoveryNote}. Its
 * sequences are behind the workers' rows, so they would give out numbers a second time.
 *
 * <p>The block is the database's connection limit, which doesn't count for superusers. The data
 * also has the former limit, so any later leader can restore it. Calls block.
 */
public final class ClientBlock {

    /** A backup may come from the time of an earlier block, so a saved limit stays. */
    private static final String BEGIN =
            """
            DO $$ BEGIN
                SET LOCAL citus.enable_ddl_propagation = off;
                UPDATE pg_dist_node_metadata SET metadata = jsonb_build_object('kumki_connection_limit',
                    (SELECT datconnlimit FROM pg_database WHERE datname = current_database())) || metadata;
                EXECUTE format('ALTER DATABASE %I CONNECTION LIMIT 0', current_database());
            END $$
            """;

    /** A limit that the operator has set meanwhile stays. */
    private static final String END =
            """
            DO $$ DECLARE former int := (SELECT (metadata ->> 'kumki_connection_limit')::int FROM pg_dist_node_metadata);
            BEGIN
                IF former IS NULL THEN RETURN; END IF;
                SET LOCAL citus.enable_ddl_propagation = off;
                IF (SELECT datconnlimit = 0 FROM pg_database WHERE datname = current_database()) THEN
                    EXECUTE format('ALTER DATABASE %I CONNECTION LIMIT %s', current_database(), former);
                END IF;
                UPDATE pg_dist_node_metadata SET metadata = metadata - 'kumki_connection_limit';
            END $$
            """;

    private ClientBlock() {}

    /**
     * @param database the one with the extension, on the server that has just replayed the archive
     */
    public static void begin(PgConnections.Target database) throws SQLException {
        try (Connection connection = PgConnections.openPatiently(database, Duration.ofMinutes(1))) {
            Sql.execute(connection, BEGIN);
        }
    }

    /** Writes nothing without a block. */
    static void end(Connection coordinator) throws SQLException {
        Sql.execute(coordinator, END);
    }
}
