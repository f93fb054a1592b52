package io.kumki.agent.postgres.sql;

import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.common.sql.SessionSettings;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Creates the roles of a new cluster. The statements hold passwords, so logging, statistics and
 * auditing are silenced in the session.
 */
public final class RoleSql {

    /** What pg_rewind reads through a plain role. */
    private static final List<String> REWIND_FUNCTIONS =
            List.of(
                    "pg_ls_dir(text, boolean, boolean)",
                    "pg_stat_file(text, boolean)",
                    "pg_read_binary_file(text)",
                    "pg_read_binary_file(text, bigint, bigint, boolean)");

    private RoleSql() {}

    public static void silence(Connection connection) throws SQLException {
        Sql.execute(connection, SessionSettings.NO_LOGGING);
    }

    /**
     * Creates the role or changes it to these options; a role without configured name is left out.
     *
     * @param options such as {@code SUPERUSER}
     */
    public static void ensure(Connection connection, Credentials role, String options)
            throws SQLException {
        write(connection, role, options, true);
    }

    /** As {@link #ensure}, but an existing role with {@code NOLOGIN} stays locked. */
    static void ensureKeepingLock(Connection connection, Credentials role, String options)
            throws SQLException {
        write(connection, role, options, false);
    }

    private static void write(
            Connection connection, Credentials role, String options, boolean unlock)
            throws SQLException {
        if (role.username().isEmpty()) {
            return;
        }
        String name = role.username().get();
        String password = role.password().map(text -> " PASSWORD " + Sql.literal(text)).orElse("");
        boolean exists = Sql.exists(connection, "SELECT FROM pg_roles WHERE rolname = ?", name);
        String verb = exists ? "ALTER" : "CREATE";
        String login = unlock || !exists ? "LOGIN " : "";
        Sql.execute(
                connection,
                verb + " ROLE " + Sql.identifier(name) + " WITH " + login + options + password);
    }

    /**
     * Grants the functions that pg_rewind calls. It also admits the role to this database by name,
     * so that a revocation from PUBLIC spares it.
     */
    public static void grantRewind(Connection connection, String role) throws SQLException {
        String database =
                Sql.value(connection, "SELECT pg_catalog.current_database()").orElseThrow();
        // each Citus group has roles of its own
        Sql.execute(connection, "SET citus.enable_ddl_propagation = off");
        Sql.execute(
                connection,
                "GRANT CONNECT ON DATABASE "
                        + Sql.identifier(database)
                        + " TO "
                        + Sql.identifier(role));
        Sql.execute(connection, "RESET citus.enable_ddl_propagation");
        for (String function : REWIND_FUNCTIONS) {
            Sql.execute(
                    connection,
                    "GRANT EXECUTE ON FUNCTION pg_catalog."
                            + function
                            + " TO "
                            + Sql.identifier(role));
        }
    }

    /**
     * Whether the role may call the functions that pg_rewind uses.
     *
     * @throws SQLException also if the role doesn't exist
     */
    public static boolean mayCallRewindFunctions(Connection connection, String role)
            throws SQLException {
        for (String function : REWIND_FUNCTIONS) {
            String query =
                    "SELECT 1 WHERE pg_catalog.has_function_privilege(%s, 'pg_catalog.%s', 'EXECUTE')"
                            .formatted(Sql.literal(role), function);
            if (!Sql.exists(connection, query)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Keeps this database's login triggers from a role that can't turn them off at its login.
     * Without such a trigger, it changes nothing.
     */
    public static void spareLoginTriggers(Connection connection, String role) throws SQLException {
        if (!SessionSettings.hasLoginTriggers(connection.getMetaData().getDatabaseMajorVersion())) {
            return;
        }
        Optional<String> database =
                Sql.value(
                        connection,
                        """
                        SELECT datname FROM pg_database d, pg_roles r
                        WHERE datname = current_database() AND dathasloginevt AND rolname = ? AND NOT EXISTS (
                          SELECT FROM pg_db_role_setting
                          WHERE setdatabase = d.oid AND setrole = r.oid AND 'event_triggers=off' = ANY (setconfig))
                        """,
                        role);
        if (database.isPresent()) {
            Sql.execute(
                    connection,
                    "BEGIN; SET LOCAL citus.enable_ddl_propagation = off; ALTER ROLE %s IN DATABASE %s SET event_triggers = off; COMMIT"
                            .formatted(Sql.identifier(role), Sql.identifier(database.get())));
        }
    }

    /** The role needs its own grant of CONNECT, because that outlasts a REVOKE from PUBLIC. */
    static boolean mayRewind(Connection connection, String role) throws SQLException {
        return mayCallRewindFunctions(connection, role)
                && Sql.exists(
                        connection,
                        """
                        SELECT 1 FROM pg_database d, aclexplode(d.datacl) a JOIN pg_roles r ON r.oid = a.grantee
                        WHERE d.datname = current_database() AND a.privilege_type = 'CONNECT' AND r.rolname = %s
                        """
                                .formatted(Sql.literal(role)));
    }
}
