package io.kumki.agent.passwords;

import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.RoleSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.postgresql.util.PasswordUtil;

/**
 * A role's next password in the form that {@code pg_authid} stores. The role must have a {@code
 * next_password}.
 */
final class Verifiers {
    private static final Pattern SCRAM =
            Pattern.compile("SCRAM-SHA-256\\$([1-9][0-9]{0,8}):([A-Za-z0-9+/]+=*)\\$.*");

    private Verifiers() {}

    /** Without a configured name, the driver logs in as the agent's user. */
    static String name(Credentials role) {
        return role.username().orElse(System.getProperty("user.name"));
    }

    /** With a random salt. */
    static String ofNext(Credentials role) {
        return PasswordUtil.encodeScramSha256(next(role));
    }

    static boolean isNext(String verifier, Credentials role) {
        Matcher scram = SCRAM.matcher(verifier);
        if (scram.matches()) {
            return verifier.equals(
                    PasswordUtil.encodeScramSha256(
                            next(role),
                            Integer.parseInt(scram.group(1)),
                            Base64.getDecoder().decode(scram.group(2))));
        }
        return verifier.startsWith("md5") && verifier.equals(md5(role));
    }

    @SuppressWarnings("deprecation") // only to recognise a password that was set by hand
    private static String md5(Credentials role) {
        return PasswordUtil.encodeMd5(name(role), next(role));
    }

    /** Empty if there is no such role, and the empty text if it has no password. */
    static Optional<String> stored(Connection connection, Credentials role) throws SQLException {
        return PgConnections.rows(
                        connection,
                        "SELECT rolpassword FROM pg_authid WHERE rolname = "
                                + RoleSql.literal(name(role)))
                .stream()
                .findFirst()
                .map(row -> row.getFirst().orElse(""));
    }

    static boolean hasNext(Connection connection, Credentials role) throws SQLException {
        return isNext(stored(connection, role).orElse(""), role);
    }

    private static char[] next(Credentials role) {
        return role.pair().orElseThrow().next().toCharArray();
    }
}
