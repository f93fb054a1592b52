package io.kumki.agent.features.citus;

import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Queries that go from the local coordinator through Citus to every worker, as a client's do. Each
 * has a new session, so that no earlier login hides a failure. They write nothing. Calls block.
 */
public final class CitusProbes {

    private static final Duration LIMIT = Duration.ofSeconds(20);

    /** Each role costs a login to every worker. */
    private static final int MOST_ROLES = 20;

    private static final String GROUPS =
            """
            SELECT groupid, CASE WHEN success THEN 'its server is a standby' ELSE result END
            FROM run_command_on_workers('SELECT pg_catalog.pg_is_in_recovery()')
            JOIN pg_dist_node USING (nodename, nodeport)
            WHERE NOT success OR result <> 'f' ORDER BY groupid
            """;

    /** A grant to PUBLIC or a predefined role doesn't show that a role is meant to use a table. */
    private static final String ROLES =
            """
            SELECT rolname FROM pg_roles r
            WHERE rolcanlogin AND NOT rolsuper AND rolconnlimit <> 0 AND coalesce(rolvaliduntil > now(), true)
              AND has_database_privilege(r.oid, current_database(), 'CONNECT')
              AND EXISTS (SELECT FROM (
                    SELECT DISTINCT (aclexplode(coalesce(relacl, acldefault('r', relowner)))).grantee
                    FROM pg_class JOIN pg_dist_partition ON logicalrelid = pg_class.oid) users
                  WHERE CASE WHEN grantee <> 0 THEN pg_has_role(r.oid, grantee, 'USAGE') END)
            ORDER BY r.oid LIMIT ?
            """;

    private static final String REFUSING =
            """
            SELECT groupid FROM pg_dist_node
            WHERE CASE WHEN groupid > 0 AND noderole = 'primary' AND isactive
                       THEN NOT citus_check_connection_to_node(nodename, nodeport) END
            """;

    private final CitusDatabase database;

    public CitusProbes(CitusSettings settings, PostgresConfig postgres) {
        this(new CitusDatabase(settings.database(), () -> postgres));
    }

    CitusProbes(CitusDatabase database) {
        this.database = database;
    }

    /** The groups whose primary the superuser's query didn't reach, each with the reason. */
    public SortedMap<Integer, String> unreachedGroups() throws SQLException {
        try (Connection connection = connect()) {
            SortedMap<Integer, String> groups = new TreeMap<>();
            Sql.rows(connection, row -> Map.entry(row.getInt(1), row.getString(2)), GROUPS)
                    .forEach(one ->
                            groups.put(
                                    one.getKey(), one.getValue().replaceAll("\\s+", " ").strip()));
            return groups;
        }
    }

    /**
     * The roles with rights on Citus tables that a worker refuses, although it admits the
     * superuser.
     */
    public List<String> refusedRoles() throws SQLException {
        try (Connection connection = connect()) {
            List<String> roles = Sql.column(connection, ROLES, MOST_ROLES);
            if (roles.isEmpty()
                    || Sql.value(connection, "SELECT to_regproc('citus_check_connection_to_node')")
                            .isEmpty()) {
                return List.of();
            }
            List<String> refused = new ArrayList<>();
            for (String role : roles) {
                Sql.execute(connection, "SET ROLE " + Sql.identifier(role));
                List<Integer> groups = refusing(connection);
                Sql.execute(connection, "RESET ROLE");
                if (!groups.isEmpty() && !refusing(connection).containsAll(groups)) {
                    refused.add(role);
                }
            }
            return List.copyOf(refused);
        }
    }

    private static List<Integer> refusing(Connection connection) throws SQLException {
        return Sql.rows(connection, row -> row.getInt(1), REFUSING);
    }

    private Connection connect() throws SQLException {
        Connection connection = PgConnections.open(database.local(), LIMIT);
        try {
            Sql.execute(
                    connection,
                    "SET jit = off; SET citus.node_connection_timeout = '5s'; SET citus.max_cached_conns_per_worker = 0");
            return connection;
        } catch (SQLException e) {
            PgConnections.closeQuietly(connection);
            throw e;
        }
    }
}
