package io.kumki.agent.postgres.sql;

import io.kumki.agent.config.PasswordPair;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.socket.UnixSocketFactory;
import io.kumki.common.tls.LibpqTls;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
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

    private static final Duration LONGEST = Duration.ofDays(1);

    private static final Logger LOG = LoggerFactory.getLogger(PgConnections.class);

    private PgConnections() {}

    /**
     * The address and role of a connection.
     *
     * @param hosts one host, or several with commas between
     */
    public record Target(
            String hosts,
            int port,
            String database,
            Credentials credentials,
            String applicationName,
            Optional<String> kerberosService) {

        public static Target of(
                String hosts, int port, String database, Credentials credentials, String purpose) {
            return new Target(
                    hosts, port, database, credentials, "Kumki " + purpose, Optional.empty());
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
            return of(at.host(), at.port(), config.listen().database(), role, purpose)
                    .withKerberos(config.sockets().krbsrvname());
        }

        public Target to(String otherDatabase) {
            return new Target(
                    hosts, port, otherDatabase, credentials, applicationName, kerberosService);
        }

        /** With that name of the server's Kerberos service. */
        public Target withKerberos(Optional<String> service) {
            return new Target(hosts, port, database, credentials, applicationName, service);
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

    private static Connection open(Target target, Duration statementLimit, Duration login)
            throws SQLException {
        Duration limit = bounded(statementLimit);
        Properties properties = properties(target, limit, login);
        properties.setProperty("options", SessionSettings.atLogin(limit.toMillis()));
        Connection connection = connect(target, properties);
        try {
            int major = connection.getMetaData().getDatabaseMajorVersion();
            rows(connection, SessionSettings.afterLogin(major));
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
        return accepted(target, properties(target, CONNECT, CONNECT));
    }

    private static Optional<Credentials> accepted(Target target, Properties properties) {
        Credentials role = target.credentials();
        if (role.pair().isEmpty()) {
            return Optional.empty();
        }
        try (Connection _ = connect(target, properties)) {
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
        return accepted(target, replicationProperties(target, CONNECT));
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
        return limit.compareTo(LONGEST) > 0 ? LONGEST : limit;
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
            properties.setProperty(
                    "socketFactoryArg", target.hosts() + "/.s.PGSQL." + target.port());
            properties.setProperty("sslmode", "disable");
            properties.setProperty("gssEncMode", "disable");
            properties.remove("sslNegotiation");
        } else {
            properties.setProperty("sslfactory", LibpqTls.class.getName());
        }
        target.kerberosService()
                .ifPresent(name -> properties.setProperty("kerberosServerName", name));
        String seconds = Long.toString(login.toSeconds());
        properties.setProperty("connectTimeout", seconds);
        properties.setProperty("loginTimeout", seconds);
        // the server ends the statement itself; the socket's limit is for a server that is gone
        properties.setProperty(
                "socketTimeout", limit.isZero() ? "0" : Long.toString(limit.toSeconds() + 1));
        properties.setProperty("tcpKeepAlive", "true");
        properties.setProperty("ApplicationName", target.applicationName());
        return properties;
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
        String database = URLEncoder.encode(target.database(), StandardCharsets.UTF_8);
        ScramKeyCache.install();
        return DriverManager.getConnection(
                "jdbc:postgresql://" + hosts + "/" + database, properties);
    }

    /**
     * Runs one statement of the replication protocol (or any other) and returns its rows as text,
     * nulls as empty.
     */
    public static List<List<Optional<String>>> rows(Connection connection, String sql)
            throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery(sql)) {
            int columns = result.getMetaData().getColumnCount();
            List<List<Optional<String>>> rows = new ArrayList<>();
            while (result.next()) {
                List<Optional<String>> row = new ArrayList<>();
                for (int i = 1; i <= columns; i++) {
                    row.add(Optional.ofNullable(result.getString(i)));
                }
                rows.add(List.copyOf(row));
            }
            return List.copyOf(rows);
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
