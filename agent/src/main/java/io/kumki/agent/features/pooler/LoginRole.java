package io.kumki.agent.features.pooler;

import io.kumki.agent.config.PoolerSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.RoleSql;
import io.kumki.common.sql.Sql;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.postgresql.util.PasswordUtil;

/**
 * The role and the {@link LoginFunction} with which PgBouncer looks up passwords. Nothing is
 * written if they are in place. Calls block.
 */
final class LoginRole {

    static final String NAME = PoolerSettings.ROLE;

    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final int SCRAM_ITERATIONS = 4096;

    private final String password;
    private Optional<String> verifier = Optional.empty();

    /** The databases that have the function, by their oid. */
    private final Set<String> prepared = new HashSet<>();

    /** All members derive the same password, which doesn't reveal the secret. */
    LoginRole(String secret) {
        this.password = HexFormat.of().formatHex(digest("password of " + NAME + ": " + secret));
    }

    String authFile() {
        return "\"%s\" \"%s\"\n".formatted(NAME, password);
    }

    /** Logs in as PgBouncer does. */
    Connection connect(Target primary, PostgresConfig config, Duration limit) throws SQLException {
        return PgConnections.open(
                PgConnections.Target.of(
                        primary.address().host(),
                        primary.address().port(),
                        config.listen().database(),
                        credentials(config),
                        "pooler"),
                limit);
    }

    /** With the same check of the server's certificate as PgBouncer. */
    private PostgresConfig.Credentials credentials(PostgresConfig config) {
        SortedMap<String, String> options = new TreeMap<>(config.replication().options());
        options.keySet().retainAll(Set.of("sslmode", "sslrootcert"));
        return new PostgresConfig.Credentials(Optional.of(NAME), Optional.of(password), options);
    }

    /**
     * Runs on the primary.
     *
     * @return what is wrong in single databases
     */
    List<String> install(Connection connection, PostgresConfig config, PgBouncerProgram program)
            throws SQLException {
        ensureRole(connection);
        // a member with an older PgBouncer has led before, and may still need the function
        boolean everywhere = !program.hasAuthDatabase() || LoginFunction.isEverywhere(connection);
        List<String> failures = new ArrayList<>();
        List<List<Optional<String>>> databases =
                Sql.textRows(
                        connection,
                        "SELECT oid, datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2 AND datname <> 'template0'"
                                + (everywhere ? "" : " AND datname = current_database()"));
        prepared.retainAll(
                databases.stream()
                        .map(row -> row.getFirst().orElseThrow())
                        .collect(Collectors.toSet()));
        for (List<Optional<String>> row : databases) {
            String oid = row.get(0).orElseThrow();
            String database = row.get(1).orElseThrow();
            // with a newer PgBouncer, all logins depend on this database
            if (prepared.contains(oid) && !database.equals(config.listen().database())) {
                continue;
            }
            try (Connection inside =
                    PgConnections.open(
                            PgConnections.Target.local(config, "pooler").to(database), LIMIT)) {
                if (everywhere) {
                    LoginFunction.UNDUMPED.ensure(inside, database);
                }
                if (database.equals(config.listen().database())) {
                    LoginFunction.IN_OWN_SCHEMA.ensure(inside, database);
                } else if (database.equals("template1")) {
                    LoginFunction.dropOwnSchema(inside);
                }
                LoginFunction.grantCatalogs(inside);
                RoleSql.spareLoginTriggers(inside, NAME);
                prepared.add(oid);
            } catch (SQLException e) {
                failures.add(database + ": " + e.getMessage());
            }
        }
        return failures;
    }

    private void ensureRole(Connection connection) throws SQLException {
        if (verifier.isEmpty()) {
            // the fixed salt makes the stored password comparable
            verifier =
                    Optional.of(
                            PasswordUtil.encodeScramSha256(
                                    password.toCharArray(),
                                    SCRAM_ITERATIONS,
                                    Arrays.copyOf(digest("salt of " + NAME), 16)));
        }
        List<List<Optional<String>>> stored =
                Sql.textRows(
                        connection,
                        "SELECT rolpassword FROM pg_authid WHERE rolname = 'kumki_pooler'");
        if (stored.equals(List.of(List.of(verifier)))) {
            return;
        }
        prepared.clear();
        LoginFunction.change(
                connection,
                """
                %s ROLE kumki_pooler LOGIN NOSUPERUSER PASSWORD %s;
                ALTER ROLE kumki_pooler SET search_path = pg_catalog, pg_temp;
                ALTER ROLE kumki_pooler SET default_transaction_read_only = on;
                ALTER ROLE kumki_pooler SET default_transaction_isolation = 'read committed'%s
                """
                        .formatted(
                                stored.isEmpty() ? "CREATE" : "ALTER",
                                Sql.literal(verifier.get()),
                                stored.isEmpty() ? "; " + EarlierClients.MARK : ""));
    }

    private static byte[] digest(String text) {
        try {
            return MessageDigest.getInstance("SHA-256")
                    .digest(text.getBytes(StandardCharsets.UTF_8));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }
}
