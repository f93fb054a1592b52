package io.kumki.agent.features.pooler;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What PostgreSQL checks at a login, and PgBouncer can't. It comes from the primary, because the
 * local server may be stopped or delayed.
 *
 * @param members the roles that may log in, for each group that {@code pg_hba} names
 * @param revoked whether a pool has connections that PostgreSQL would now refuse
 */
record Privileges(Map<String, List<String>> members, boolean revoked) {

    static final Privileges NONE = new Privileges(Map.of(), false);

    private static final Duration LIMIT = Duration.ofSeconds(3);

    record Pool(String database, String role) {}

    /** Blocks. It logs in as PgBouncer does, and only if there is something to ask. */
    static Privileges read(
            Target primary,
            LoginRole login,
            PostgresConfig postgres,
            Set<String> groups,
            Set<Pool> pools)
            throws SQLException {
        if (groups.isEmpty() && pools.isEmpty()) {
            return NONE;
        }
        try (Connection connection = login.connect(primary, postgres, LIMIT)) {
            Map<String, List<String>> members = new HashMap<>();
            for (String group : groups) {
                members.put(
                        group,
                        Sql.column(
                                connection,
                                "SELECT r.rolname FROM pg_roles r, pg_roles g WHERE g.rolname = %s AND r.rolcanlogin AND NOT r.rolsuper AND pg_has_role(r.oid, g.oid, 'MEMBER') ORDER BY 1"
                                        .formatted(Sql.literal(group))));
            }
            String values =
                    pools.stream()
                            .map(pool ->
                                    "(%s, %s)"
                                            .formatted(
                                                    Sql.literal(pool.database()),
                                                    Sql.literal(pool.role())))
                            .collect(Collectors.joining(", "));
            return new Privileges(
                    Map.copyOf(members),
                    !pools.isEmpty()
                            && Sql.exists(
                                    connection,
                                    """
                                    SELECT 1 FROM (VALUES %s) pool (datname, rolname) JOIN pg_database d USING (datname) JOIN pg_roles r USING (rolname)
                                    WHERE NOT (datallowconn AND has_database_privilege(r.oid, d.oid, 'CONNECT'))
                                    """
                                            .formatted(values)));
        }
    }
}
