package io.kumki.agent.health;

import io.kumki.common.sql.Sql;
import io.kumki.health.AccessRule;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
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
        /** It has a session now. */
        SESSION,
        /** It had one at an earlier check. */
        EARLIER,
        /** The role owns the database, so it is probably the application's. */
        OWNER
    }

    /**
     * @param role empty for an owner that is only a group
     * @param address empty for a unix socket, and for an owner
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

    /** The database {@code postgres} is the application's only if there is no other. */
    private static final String CLIENTS =
            """
            SELECT DISTINCT 'SESSION', datname, usename, coalesce(host(client_addr), '') FROM pg_stat_activity
             WHERE backend_type = 'client backend' AND datname IS NOT NULL AND usename IS NOT NULL
               AND application_name !~ '^(Kumki|pgBackRest)'
            UNION ALL
            SELECT 'OWNER', datname, CASE WHEN rolcanlogin OR rolpassword IS NOT NULL THEN rolname ELSE '' END, ''
              FROM pg_database JOIN pg_authid r ON r.oid = datdba
             WHERE NOT datistemplate
               AND (datname <> 'postgres' OR NOT EXISTS (SELECT FROM pg_database WHERE NOT datistemplate AND datname <> 'postgres'))
            """;

    /** It has no row for a database or role that was dropped. */
    private static final String OBSTACLES =
            """
            SELECT c.number, CASE
                     WHEN NOT d.datallowconn OR d.datconnlimit = 0 AND r.rolsuper IS NOT TRUE THEN 'closed'
                     WHEN NOT r.rolcanlogin OR r.rolconnlimit = 0 AND NOT r.rolsuper THEN 'no_login'
                     WHEN r.rolvaliduntil < now() AND r.rolpassword IS NOT NULL THEN 'expired'
                     WHEN NOT has_database_privilege(r.oid, d.oid, 'CONNECT') THEN 'no_privilege'
                     WHEN (SELECT setting ~* '=(on|t|y|1)' FROM pg_db_role_setting, unnest(setconfig) setting
                            WHERE setting ~* '^default_transaction_read_only=' AND setdatabase IN (0, d.oid) AND setrole IN (0, r.oid)
                            ORDER BY setrole = 0, setdatabase = 0 LIMIT 1) THEN 'read_only' END,
                   CASE WHEN isfinite(r.rolvaliduntil) AND r.rolpassword IS NOT NULL
                        THEN floor(extract(epoch FROM r.rolvaliduntil - now()))::bigint END
              FROM unnest(?::text[], ?::text[]) WITH ORDINALITY c (database, role, number)
              JOIN pg_database d ON d.datname = c.database
              LEFT JOIN pg_authid r ON r.rolname = c.role
             WHERE c.role = '' OR r.oid IS NOT NULL
             ORDER BY 1
            """;

    /**
     * For the present sessions, the databases' owners and these earlier clients.
     *
     * @param ownRoles their sessions don't count
     */
    static List<ClientAccess> read(
            Connection connection,
            Collection<Client> earlier,
            Set<String> ownRoles,
            List<AccessRule> rules)
            throws SQLException {
        List<Client> clients = new ArrayList<>(earlier);
        clients.addAll(
                Sql.rows(
                        connection,
                        row ->
                                new Client(
                                        Source.valueOf(row.getString(1)),
                                        row.getString(2),
                                        row.getString(3),
                                        row.getString(4)),
                        CLIENTS));
        clients.removeIf(one -> one.source() != Source.OWNER && ownRoles.contains(one.role()));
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

    private static Optional<Obstacle> refusal(Client client, List<AccessRule> rules) {
        return Optional.of(Obstacle.no_rule)
                .filter(_ ->
                        client.source() != Source.OWNER
                                && AccessRule.refuse(
                                        rules,
                                        client.database(),
                                        client.role(),
                                        Optional.of(client.address())
                                                .filter(from -> !from.isEmpty())));
    }
}
