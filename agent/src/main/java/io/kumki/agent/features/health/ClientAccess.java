package io.kumki.agent.features.health;

import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.HbaRules;
import io.kumki.health.AccessRule;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Whether one kind of client could log in to the primary and write. The agent has no client's
 * password, so it reads the catalogs that decide.
 *
 * @param expiresIn until the role's password expires; negative after that
 */
record ClientAccess(Client client, Optional<Obstacle> obstacle, Optional<Duration> expiresIn) {

    /** How a client became known. */
    enum Source {
        /** The client has a session now. */
        SESSION,
        /** The client had a session at an earlier check. */
        EARLIER,
        /** The role owns the database, so it is probably the application's. */
        OWNER,
        /** The role may connect to a database whose owner is a superuser or only a group. */
        POSSIBLE;

        /** Whether a real session showed the client, and so its address. */
        boolean wasSeen() {
            return this == SESSION || this == EARLIER;
        }
    }

    /**
     * @param role empty if only the database is known
     * @param address empty for a unix socket, and unless the client was seen
     */
    record Client(Source source, String database, String role, String address) {
        Client as(Source other) {
            return new Client(other, database, role, address);
        }
    }

    /** Named as in the query. */
    enum Obstacle {
        closed("the database accepts no connections"),
        no_login("the role may not log in"),
        expired("the role's password has expired"),
        no_privilege("the role lacks the privilege CONNECT"),
        no_rule("pg_hba.conf refuses its address"),
        read_only("its transactions are read-only by default");

        private final String text;

        Obstacle(String text) {
            this.text = text;
        }

        String text() {
            return text;
        }
    }

    /**
     * A superuser's session may be the application's, unless it is a tool's. The database {@code
     * postgres} is the application's only if there is no other. It looks for possible roles in only
     * ten databases, because each costs a test of all roles.
     */
    private static final String CLIENTS =
            """
            WITH users AS (SELECT oid, rolname, rolsuper, rolname <> ALL (?::text[]) AND NOT rolsuper AS ordinary
                             FROM pg_authid WHERE rolcanlogin OR rolpassword IS NOT NULL)
            SELECT DISTINCT 'SESSION', datname, usename, coalesce(host(client_addr), '') FROM pg_stat_activity JOIN users u ON u.oid = usesysid
             WHERE backend_type = 'client backend' AND datname IS NOT NULL
               AND (ordinary OR rolsuper AND application_name !~* '^(kumki|patroni|pgbackrest|psql|pg_)')
            UNION ALL
            SELECT CASE WHEN other.rolname IS NULL AND (owner_is_ordinary OR sampled) THEN 'OWNER' ELSE 'POSSIBLE' END, datname,
                   coalesce(other.rolname, CASE WHEN owner_is_ordinary OR sampled THEN owner END, ''), ''
            FROM (SELECT d.oid, datname, u.rolname AS owner, ordinary IS TRUE AS owner_is_ordinary,
                         row_number() OVER (PARTITION BY ordinary IS TRUE ORDER BY d.oid) <= 10 AS sampled
                  FROM pg_database d LEFT JOIN users u ON u.oid = datdba
                  WHERE NOT datistemplate
                    AND (datname <> 'postgres' OR NOT EXISTS (SELECT FROM pg_database WHERE NOT datistemplate AND datname <> 'postgres'))) d
            LEFT JOIN LATERAL (SELECT rolname FROM users
                               WHERE sampled AND NOT owner_is_ordinary AND ordinary AND has_database_privilege(oid, d.oid, 'CONNECT')
                               ORDER BY oid DESC LIMIT 100) other ON true
            """;

    /** The result has no row for a database or role that was dropped. */
    private static final String OBSTACLES =
            """
            WITH read_only AS MATERIALIZED (
              SELECT setdatabase, setrole, setting ~* '=(on|t|y|1)' AS value FROM pg_db_role_setting, unnest(setconfig) setting
              WHERE starts_with(setting, 'default_transaction_read_only='))
            SELECT c.number, CASE
                     WHEN NOT d.datallowconn OR d.datconnlimit = 0 AND r.rolsuper IS NOT TRUE THEN 'closed'
                     WHEN NOT r.rolcanlogin OR r.rolconnlimit = 0 AND NOT r.rolsuper THEN 'no_login'
                     WHEN r.rolvaliduntil < now() AND r.rolpassword IS NOT NULL THEN 'expired'
                     WHEN NOT has_database_privilege(r.oid, d.oid, 'CONNECT') THEN 'no_privilege'
                     WHEN coalesce(of_both.value, of_role.value, of_database.value, of_all.value) THEN 'read_only' END,
                   CASE WHEN isfinite(r.rolvaliduntil) AND r.rolpassword IS NOT NULL
                        THEN floor(extract(epoch FROM r.rolvaliduntil - now()))::bigint END
              FROM unnest(?::text[], ?::text[]) WITH ORDINALITY c (database, role, number)
              JOIN pg_database d ON d.datname = c.database
              LEFT JOIN pg_authid r ON r.rolname = c.role
             LEFT JOIN read_only of_both ON (of_both.setdatabase, of_both.setrole) = (d.oid, r.oid)
            LEFT JOIN read_only of_role ON (of_role.setdatabase, of_role.setrole) = (0, r.oid)
            LEFT JOIN read_only of_database ON (of_database.setdatabase, of_database.setrole) = (d.oid, 0)
            LEFT JOIN read_only of_all ON (of_all.setdatabase, of_all.setrole) = (0, 0)
            WHERE c.role = '' OR r.oid IS NOT NULL
             ORDER BY 1
            """;

    /** The present sessions, and the roles that each database's application probably uses. */
    static List<Client> ofPrimary(Connection connection, Set<String> ownRoles) throws SQLException {
        return Sql.rows(
                connection,
                row ->
                        new Client(
                                Source.valueOf(row.getString(1)),
                                row.getString(2),
                                row.getString(3),
                                row.getString(4)),
                CLIENTS,
                (Object) ownRoles.toArray(String[]::new));
    }

    static List<ClientAccess> read(
            Connection connection, List<Client> clients, List<AccessRule> lines)
            throws SQLException {
        HbaRules rules = AccessRule.evaluator(lines);
        return Sql.rows(
                connection,
                row -> {
                    Client client = clients.get(row.getInt(1) - 1);
                    return new ClientAccess(
                            client,
                            Optional.ofNullable(row.getString(2))
                                    .map(Obstacle::valueOf)
                                    .or(() -> refusal(client, rules)),
                            Optional.ofNullable(row.getObject(3, Long.class))
                                    .map(Duration::ofSeconds));
                },
                OBSTACLES,
                column(clients, Client::database),
                column(clients, Client::role));
    }

    private static Object column(List<Client> clients, Function<Client, String> field) {
        return clients.stream().map(field).toArray(String[]::new);
    }

    private static Optional<Obstacle> refusal(Client client, HbaRules rules) {
        return Optional.of(Obstacle.no_rule)
                .filter(_ ->
                        client.source().wasSeen()
                                && rules.locksOutClient(
                                        client.database(),
                                        client.role(),
                                        Optional.of(client.address())
                                                .filter(from -> !from.isEmpty())));
    }
}
