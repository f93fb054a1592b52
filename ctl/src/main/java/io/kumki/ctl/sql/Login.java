package io.kumki.ctl.sql;

import io.kumki.common.net.JdbcSockets;
import io.kumki.common.sql.SessionSettings;
import io.kumki.common.sql.Sql;
import io.kumki.common.tls.LibpqTls;
import io.kumki.ctl.members.ServerAddress;
import io.kumki.ctl.session.Session;
import io.kumki.dcs.cluster.Member;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.function.Function;

/**
 * The user, database and TLS options of a connection. What isn't set follows libpq's variables and
 * {@code ~/.pgpass}.
 */
public final class Login {

    private static final String CONNECT_SECONDS = "5";
    private static final String INVALID_PASSWORD = "28P01";

    /** A login includes TLS and SCRAM in a JVM that has just started, perhaps on a busy machine. */
    private static final String LOGIN_SECONDS = "15";

    /** The SQL states of the network, the access rules, the database and the server's limits. */
    private static final String NOT_BY_TRIGGER = "(08|28|3D|53|57)...";

    private final Properties properties = new Properties();
    private Optional<String> database;
    private boolean ownStatements;
    private Optional<String> nextPassword = Optional.empty();

    /** libpq's defaults. */
    public Login(Map<String, String> environment) {
        Function<String, Optional<String>> variable =
                name ->
                        Optional.ofNullable(environment.get(name))
                                .filter(value -> !value.isEmpty());
        database = variable.apply("PGDATABASE");
        properties.setProperty(
                "user", variable.apply("PGUSER").orElse(System.getProperty("user.name")));
        properties.setProperty(
                "ApplicationName", variable.apply("PGAPPNAME").orElse("Patroni ctl"));
        properties.setProperty("connectTimeout", CONNECT_SECONDS);
        properties.setProperty("loginTimeout", LOGIN_SECONDS);
        JdbcSockets.configure(properties);
        properties.setProperty(
                "preferQueryMode", "extendedForPrepared"); // a user's text is sent as it is
        set("password", variable.apply("PGPASSWORD"));
        set("options", variable.apply("PGOPTIONS"));
        LibpqTls.JDBC_NAMES.forEach((option, property) ->
                set(
                        property,
                        variable.apply("PG" + option.replace("_", "").toUpperCase(Locale.ROOT))));
    }

    /**
     * The superuser of the configuration, for kumkictl's own statements. Each ends within {@code
     * limit}.
     */
    public static Login superuser(Session session, Duration limit) {
        Function<String, Optional<String>> key =
                name -> session.config().value("postgresql.authentication.superuser." + name);
        Login login =
                new Login(session.surroundings().environment())
                        .user(key.apply("username"))
                        .password(key.apply("password"));
        LibpqTls.JDBC_NAMES.forEach((option, property) -> login.set(property, key.apply(option)));
        login.properties.setProperty("ApplicationName", "kumkictl");
        login.properties.setProperty("options", SessionSettings.atLogin(limit.toMillis()));
        login.ownStatements = true;
        login.nextPassword = key.apply("next_password");
        login.properties.setProperty("socketTimeout", Long.toString(limit.toSeconds() + 1));
        return login.database(
                Optional.of(session.config().value("postgresql.database").orElse("postgres")));
    }

    public Login user(Optional<String> name) {
        return set("user", name);
    }

    public Login password(Optional<String> password) {
        return set("password", password);
    }

    public Login database(Optional<String> name) {
        database = name.or(() -> database);
        return this;
    }

    private Login set(String property, Optional<String> value) {
        value.ifPresent(text -> properties.setProperty(property, text));
        return this;
    }

    private Connection open(String url, Properties given) throws SQLException {
        try {
            return DriverManager.getConnection(url, given);
        } catch (SQLException e) {
            if (nextPassword.isEmpty() || !INVALID_PASSWORD.equals(e.getSQLState())) {
                throw e;
            }
            return DriverManager.getConnection(url, with(given, "password", nextPassword.get()));
        }
    }

    public Connection connect(Member member) throws SQLException {
        return connect(
                ServerAddress.of(member)
                        .orElseThrow(
                                () -> new SQLException(member.name() + " publishes no conn_url")));
    }

    public Connection connect(ServerAddress address) throws SQLException {
        String host = address.host().contains(":") ? "[" + address.host() + "]" : address.host();
        String name =
                URLEncoder.encode(
                        database.orElse(properties.getProperty("user")), StandardCharsets.UTF_8);
        String url = "jdbc:postgresql://" + host + ":" + address.port() + "/" + name;
        if (!ownStatements) {
            return open(url, properties);
        }
        Connection connection = openDespiteTriggers(url);
        try {
            int major = connection.getMetaData().getDatabaseMajorVersion();
            Sql.value(connection, SessionSettings.afterLogin(major));
            return connection;
        } catch (SQLException e) {
            connection.close();
            throw e;
        }
    }

    /**
     * A server without login triggers refuses the option against them, and the version is unknown
     * before the login. So only a second try has that option.
     */
    private Connection openDespiteTriggers(String url) throws SQLException {
        try {
            return open(url, properties);
        } catch (SQLException e) {
            if (String.valueOf(e.getSQLState()).matches(NOT_BY_TRIGGER)) {
                throw e;
            }
            try {
                return open(
                        url,
                        with(
                                properties,
                                "options",
                                properties.getProperty("options") + SessionSettings.NO_TRIGGERS));
            } catch (SQLException second) {
                e.addSuppressed(second);
                throw e;
            }
        }
    }

    private static Properties with(Properties given, String name, String value) {
        Properties changed = new Properties();
        changed.putAll(given);
        changed.setProperty(name, value);
        return changed;
    }
}
