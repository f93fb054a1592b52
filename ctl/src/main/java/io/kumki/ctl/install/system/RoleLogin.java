package io.kumki.ctl.install.system;

import io.kumki.common.sql.Sql;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.sql.Login;
import io.kumki.dcs.cluster.Member;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Tries passwords of one role. Unlike {@link Login#superuser}, it never falls back on a second
 * password.
 *
 * @param tls libpq's variables
 */
public record RoleLogin(String role, Map<String, String> tls) {

    private static final String INVALID_PASSWORD = "28P01";

    /** PostgreSQL checks the right to connect after the password. */
    private static final String MAY_NOT_CONNECT = "42501";

    /** With the TLS options of the session's superuser. */
    public static RoleLogin of(Session session, String role) {
        Map<String, String> variables = new TreeMap<>(Map.of("PGAPPNAME", "kumkictl"));
        for (String option : new String[] {"sslmode", "sslrootcert"}) {
            session.config()
                    .value("postgresql.authentication.superuser." + option)
                    .ifPresent(
                            value -> variables.put("PG" + option.toUpperCase(Locale.ROOT), value));
        }
        return new RoleLogin(role, variables);
    }

    public Connection open(Member server, String password) throws SQLException {
        return new Login(tls)
                .user(Optional.of(role))
                .password(Optional.of(password))
                .database(Optional.of("postgres"))
                .connect(server);
    }

    /** Throws a {@link CtlException} if the server gives no answer about the password. */
    public boolean accepts(Member server, String password) {
        try (Connection _ = open(server, password)) {
            return true;
        } catch (SQLException e) {
            if (isWrongPassword(e) || MAY_NOT_CONNECT.equals(e.getSQLState())) {
                return !isWrongPassword(e);
            }
            throw new CtlException(
                    "can't log in to %s as %s: %s".formatted(server.name(), role, Sql.message(e)),
                    e);
        }
    }

    public static boolean isWrongPassword(SQLException failure) {
        return INVALID_PASSWORD.equals(failure.getSQLState());
    }
}
