package io.kumki.agent.postgres.sql;

import io.kumki.agent.config.PasswordPair;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.socket.UnixSocketFactory;
import io.kumki.common.net.JdbcSockets;
import io.kumki.common.sql.SessionSettings;
import io.kumki.common.sql.Sql;
import io.kumki.common.tls.LibpqTls;
import io.kumki.dcs.cluster.Durations;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens JDBC connections with the settings that the agent always needs: short time-outs, an
 * unspoofable search path, no waiting for standbys. Calls block: use a virtual thread.
 *
 * <p>A host that is a path is the directory of a unix socket, as in libpq; TLS isn't used there.
 */
public final class PgConnections {

    /** A server that doesn't let us in by then counts as not answering. */
    private static final Duration CONNECT = Duration.ofSeconds(3);

    private static final Duration PATIENT_CONNECT = Duration.ofSeconds(30);

    /** The SQL state for a wrong password, and for a role that doesn't exist. */
    static final String INVALID_PASSWORD = "28P01";

    /** The SQL states for an unknown setting, and for one that the role may not change. */
    private static final List<String> REFUSED_OPTION = List.of("42704", "42501");

    private static final String WAIT_FOR_NO_STANDBY =
            ", set_config('synchronous_commit', 'local', false)";

    private static final Duration LONGEST = Duration.ofDays(1);

    private static final Logger LOG = LoggerFactory.getLogger(PgConnections.class);

    private PgConnections() {}

    /**
     * The address and role of a connection.
     *
     * @param hosts one host, or several with commas between
     * @param superusersData if the role is the superuser, the local data directory. Its version
     *     shows which settings the login can have
     * @param firstDatabase the database before any call of {@link #to}, where names are looked up
     */
    public record Target(
            String hosts,
            int port,
            String database,
            Credentials credentials,
            String applicationName,
            Optional<String> kerberosService,
            Optional<Path> superusersData,
            String firstDatabase) {

        public static Target of(
                String hosts, int port, String database, Credentials credentials, String purpose) {
            return new Target(
                    hosts,
                    port,
                    database,
                    credentials,
                    "Kumki " + purpose,
                    Optional.empty(),
                    Optional.empty(),
                    database);
        }

        /** Any server, as one of this member's configured roles. */
        public static Target of(
                PostgresConfig config, String hosts, int port, Credentials role, String purpose) {
            return new Target(
                    hosts,
                    port,
                    config.listen().database(),
                    role,
                    "Kumki " + purpose,
                    config.sockets().krbsrvname(),
                    Optional.of(config.files().dataDir())
                            .filter(_ -> role.username().equals(config.superuser().username())),
                    config.listen().database());
        }

        /** The local server as its superuser. */
        public static Target local(PostgresConfig config, String purpose) {
            return local(config, LocalAddress.ofSuperuser(config), config.superuser(), purpose);
        }

        /** The local server as the role that replicates. */
        public static Target localReplication(PostgresConfig config, String purpose) {
            return local(config, LocalAddress.ofReplication(config), config.replication(), purpose);
        }

        private static Target local(
                PostgresConfig config, LocalAddress at, Credentials role, String purpose) {
            return of(config, at.host(), at.port(), role.at(at.host()), purpose);
        }

        public Target to(String otherDatabase) {
            return new Target(
                    hosts,
                    port,
                    otherDatabase,
                    credentials,
                    applicationName,
                    kerberosService,
                    superusersData,
                    firstDatabase);
        }

        private Path socketFile() {
            return Path.of(hosts, ".s.PGSQL." + port);
        }

        private boolean socket() {
            return hosts.startsWith("/");
        }
    }

    /**
     * A connection whose statements end after {@code statementLimit}.
     *
     * @param statementLimit zero: no limit (CHECKPOINT, advancing slots)
     */
    public static Connection open(Target target, Duration statementLimit) throws SQLException {
        return open(target, statementLimit, CONNECT);
    }

    /**
     * Like {@link #open}, but waits for a slow login. For steps whose failure discards long work,
     * such as a bootstrap.
     */
    public static Connection openPatiently(Target target, Duration statementLimit)
            throws SQLException {
        return open(target, statementLimit, PATIENT_CONNECT);
    }

    /** Like {@link #open}, with that limit for the login. */
    public static Connection open(Target target, Duration statementLimit, Duration login)
            throws SQLException {
        Duration limit = bounded(statementLimit);
        Properties properties = properties(target, limit, login);
        if (!limit.isZero() && login.compareTo(socketLimit(limit)) > 0) {
            properties.setProperty("socketTimeout", Long.toString(login.toSeconds()));
        }
        Connection connection = connect(target, properties, limit);
        try {
            connection.setNetworkTimeout(Runnable::run, (int) socketLimit(limit).toMillis());
            int major = connection.getMetaData().getDatabaseMajorVersion();
            // This isn't set at the login, so that the agent can still read the users' value.
            Sql.execute(connection, SessionSettings.afterLogin(major) + WAIT_FOR_NO_STANDBY);
            return connection;
        } catch (SQLException e) {
            closeQuietly(connection);
            throw e;
        }
    }

    /**
     * A connection that takes replication commands ({@code IDENTIFY_SYSTEM}, …) and no SQL: {@code
     * pg_hba.conf} lets it in by the word {@code replication}, as it does a standby.
     */
    public static Connection openReplication(Target target, Duration limit) throws SQLException {
        return connect(target, replicationProperties(target, limit));
    }

    /**
     * The target's role with the one of its two passwords that the server accepts, for programs
     * that can't try both. Empty if the role has only one, or the server admits neither.
     */
    public static Optional<Credentials> accepted(Target target) {
        Properties properties = properties(target, CONNECT, CONNECT);
        return accepted(target, properties, () -> connect(target, properties, CONNECT));
    }

    @FunctionalInterface
    private interface Login {
        Connection open() throws SQLException;
    }

    private static Optional<Credentials> accepted(
            Target target, Properties properties, Login login) {
        Credentials role = target.credentials();
        if (role.pair().isEmpty()) {
            return Optional.empty();
        }
        try (Connection _ = login.open()) {
            return Optional.of(
                    role.using(
                            role.pair().get().next().equals(properties.getProperty("password"))
                                    ? PasswordPair.InForce.NEXT
                                    : PasswordPair.InForce.OLD));
        } catch (SQLException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.getMessage())
                    .log("can't find out which password the server accepts");
            return Optional.empty();
        }
    }

    /** Like {@link #accepted(Target)}, through a replication connection. */
    public static Optional<Credentials> acceptedForReplication(Target target) {
        Properties properties = replicationProperties(target, CONNECT);
        return accepted(target, properties, () -> connect(target, properties));
    }

    private static Properties replicationProperties(Target target, Duration limit) {
        Properties properties = properties(target, bounded(limit), CONNECT);
        properties.setProperty("replication", "true");
        properties.setProperty("preferQueryMode", "simple");
        properties.setProperty("assumeMinServerVersion", "12");
        return properties;
    }

    /** Server and driver count milliseconds in 31 bits. */
    private static Duration bounded(Duration limit) {
        return Durations.shorter(limit, LONGEST);
    }

    private static Properties properties(Target target, Duration limit, Duration login) {
        Properties properties = new Properties();
        target.credentials().username().ifPresent(user -> properties.setProperty("user", user));
        target.credentials().password().ifPresent(text -> properties.setProperty("password", text));
        target.credentials()
                .options()
                .forEach((name, value) -> {
                    String jdbcName = LibpqTls.JDBC_NAMES.get(name);
                    if (jdbcName != null) {
                        properties.setProperty(jdbcName, value);
                    }
                });
        if (target.socket()) {
            properties.setProperty("socketFactory", UnixSocketFactory.class.getName());
            properties.setProperty("socketFactoryArg", target.socketFile().toString());
            properties.setProperty("sslmode", "disable");
            properties.setProperty("gssEncMode", "disable");
            properties.remove("sslNegotiation");
        } else {
            JdbcSockets.configure(properties);
        }
        target.kerberosService()
                .ifPresent(name -> properties.setProperty("kerberosServerName", name));
        String seconds = Long.toString(login.toSeconds());
        properties.setProperty("connectTimeout", seconds);
        properties.setProperty("loginTimeout", seconds);
        properties.setProperty("sslResponseTimeout", Long.toString(login.toMillis()));
        properties.setProperty("socketTimeout", Long.toString(socketLimit(limit).toSeconds()));
        properties.setProperty("ApplicationName", target.applicationName());
        return properties;
    }

    /** The server ends a statement itself, so this limit is for a server that is gone. */
    private static Duration socketLimit(Duration statementLimit) {
        return statementLimit.isZero() ? Duration.ZERO : statementLimit.plusSeconds(1);
    }

    /** With the settings of the agent's sessions. */
    private static Connection connect(Target target, Properties properties, Duration limit)
            throws SQLException {
        String options = SessionSettings.atLogin(limit.toMillis());
        String newer =
                SessionSettings.atSuperusersLogin(
                        target.superusersData().map(DataDirectories::major).orElse(0));
        if (!newer.isEmpty()) {
            try {
                properties.setProperty("options", options + newer);
                return connect(target, properties);
            } catch (SQLException e) {
                // another Citus group may have an older version
                if (!REFUSED_OPTION.contains(String.valueOf(e.getSQLState()))) {
                    throw e;
                }
            }
        }
        properties.setProperty("options", options);
        return connect(target, properties);
    }

    /** Tries both passwords of a role, and leaves the one that worked in {@code properties}. */
    private static Connection connect(Target target, Properties properties) throws SQLException {
        try {
            return login(target, properties);
        } catch (SQLException e) {
            if (target.credentials().pair().isEmpty()
                    || !INVALID_PASSWORD.equals(e.getSQLState())) {
                throw e;
            }
            properties.setProperty(
                    "password", target.credentials().usingOtherPassword().password().orElseThrow());
            return login(target, properties);
        }
    }

    private static Connection login(Target target, Properties properties) throws SQLException {
        // a unix socket ignores the host name, but the URL needs one
        String names = target.socket() ? "localhost" : target.hosts();
        String hosts =
                Arrays.stream(names.split(",", -1))
                        .map(host ->
                                (host.contains(":") ? "[" + host + "]" : host)
                                        + ":"
                                        + target.port())
                        .collect(Collectors.joining(","));
        Duration limit = Duration.ofSeconds(Long.parseLong(properties.getProperty("loginTimeout")));
        Optional<CatalogName> raw =
                CatalogName.of(target.to(target.firstDatabase()), target.database(), limit);
        String database =
                raw.isPresent()
                        ? raw.get().give(target, properties)
                        : URLEncoder.encode(target.database(), StandardCharsets.UTF_8);
        ScramKeyCache.install();
        try {
            return DriverManager.getConnection(
                    "jdbc:postgresql://" + hosts + "/" + database, properties);
        } catch (SQLException e) {
            if (target.socket() && Files.notExists(target.socketFile())) {
                throw new SQLException(
                        "the socket "
                                + target.socketFile()
                                + " doesn't exist. If the server is running, the file was deleted, and kumkictl restart creates it again",
                        e.getSQLState(),
                        e.getCause());
            }
            throw e;
        }
    }

    /** Closes a connection that may be broken already; nothing can be lost by that. */
    public static void closeQuietly(@Nullable Connection connection) {
        if (connection == null) {
            return;
        }
        try {
            connection.close();
        } catch (SQLException e) {
            LOG.atDebug().addKeyValue("error", e.getMessage()).log("connection was broken already");
        }
    }
}
