package io.kumki.agent.postgres.sql;

import io.kumki.agent.config.PasswordPair;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.common.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Makes the roles of an existing cluster match the configuration. The superuser must be able to log
 * in through the unix socket without a password. Calls block.
 */
public final class ConfiguredRoles {

    private static final Duration LIMIT = Duration.ofSeconds(30);

    private ConfiguredRoles() {}

    /** The roles whose configured password the local server rejects. */
    public static List<Credentials> rejected(PostgresConfig config) throws SQLException {
        List<Credentials> rejected = new ArrayList<>();
        for (Credentials role :
                new LinkedHashSet<>(
                        List.of(config.superuser(), config.replication(), config.rewind()))) {
            if (role.password().isPresent() && rejects(config, role)) {
                rejected.add(role);
            }
        }
        return rejected;
    }

    private static boolean rejects(PostgresConfig config, Credentials role) throws SQLException {
        // without the TLS options, which are meant for other hosts
        Credentials plain =
                new Credentials(role.username(), role.password(), new TreeMap<>(), role.pair());
        PgConnections.Target target =
                PgConnections.Target.of(
                        config,
                        LocalAddress.tcpHost(config.listen().addresses()),
                        LocalAddress.ofSuperuser(config).port(),
                        plain,
                        "password check");
        try (Connection _ = PgConnections.open(target, LIMIT)) {
            return false;
        } catch (SQLException e) {
            String state = String.valueOf(e.getSQLState());
            // 28: the login was refused; 42501: the password is right, but the role lacks a
            // privilege
            if (state.startsWith("28") || state.equals("42501")) {
                return state.equals(PgConnections.INVALID_PASSWORD);
            }
            throw e;
        }
    }

    /** On a primary: creates these roles or sets their passwords, and lets the rewind role work. */
    public static void repair(PostgresConfig config, List<Credentials> roles) throws SQLException {
        try (Connection connection = open(config)) {
            repair(connection, config, roles);
        }
    }

    /** Repairs the roles through a superuser's connection to any server of this cluster. */
    public static void repair(Connection connection, PostgresConfig config, List<Credentials> roles)
            throws SQLException {
        RoleSql.silence(connection);
        for (Credentials role : roles) {
            // the old password may have been retired before this agent started
            RoleSql.ensureKeepingLock(
                    connection,
                    role.has(PasswordPair.InForce.UNKNOWN)
                            ? role.using(PasswordPair.InForce.NEXT)
                            : role,
                    role.equals(config.replication()) ? "REPLICATION" : "");
        }
        Credentials rewind = config.rewind();
        if (!rewind.equals(config.superuser()) && rewind.username().isPresent()) {
            RoleSql.grantRewind(connection, rewind.username().get());
        }
    }

    /**
     * On a primary: grants a role the database and the functions that pg_rewind uses.
     *
     * @return whether any was missing
     */
    public static boolean completeRewindGrants(PostgresConfig config, String role)
            throws SQLException {
        try (Connection connection = open(config)) {
            RoleSql.spareLoginTriggers(connection, role);
            if (RoleSql.mayRewind(connection, role)) {
                return false;
            }
            RoleSql.silence(connection);
            RoleSql.grantRewind(connection, role);
            return true;
        }
    }

    public static boolean superuserHasPassword(PostgresConfig config) throws SQLException {
        try (Connection connection = open(config)) {
            return Sql.exists(
                    connection,
                    "SELECT 1 FROM pg_authid WHERE rolname = current_user AND rolpassword IS NOT NULL");
        }
    }

    /** For programs that connect to the local server as the superuser. It has no password. */
    public static String connectionString(PostgresConfig config) {
        LocalAddress at = LocalAddress.ofSuperuser(config);
        return ConnInfo.to(
                        at.host(),
                        at.port(),
                        config.listen().database(),
                        new Credentials(
                                config.superuser().username(), Optional.empty(), new TreeMap<>()))
                .forMajor(DataDirectories.major(config.files().dataDir()))
                .text();
    }

    private static Connection open(PostgresConfig config) throws SQLException {
        return PgConnections.open(PgConnections.Target.local(config, "roles"), LIMIT);
    }
}
