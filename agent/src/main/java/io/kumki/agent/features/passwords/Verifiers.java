package io.kumki.agent.features.passwords;

import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.sql.StoredPassword;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.postgresql.util.PasswordUtil;

/**
 * A role's next password in the form that {@code pg_authid} stores. The role must have a {@code
 * next_password}.
 */
final class Verifiers {
    private Verifiers() {}

    /** Without a configured name, the driver logs in as the agent's user. */
    static String name(Credentials role) {
        return role.username().orElse(System.getProperty("user.name"));
    }

    /** The verifier of the role's next password, with a random salt. */
    static String ofNext(Credentials role) {
        return PasswordUtil.encodeScramSha256(next(role));
    }

    static boolean isNext(String verifier, Credentials role) {
        return new StoredPassword(name(role), verifier).is(role.pair().orElseThrow().next());
    }

    /** Empty if there is no such role, and the empty text if it has no password. */
    static Optional<String> stored(Connection connection, Credentials role) throws SQLException {
        return StoredPassword.of(connection, name(role)).map(StoredPassword::verifier);
    }

    static boolean hasNext(Connection connection, Credentials role) throws SQLException {
        return isNext(stored(connection, role).orElse(""), role);
    }

    private static char[] next(Credentials role) {
        return role.pair().orElseThrow().next().toCharArray();
    }
}
