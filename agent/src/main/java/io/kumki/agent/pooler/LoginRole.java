package io.kumki.agent.pooler;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.RoleSql;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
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
import org.postgresql.util.PasswordUtil;

/**
 * The role and the function with which PgBouncer looks up passwords. Nothing is written if they are
 * in place. Calls block.
 */
final class LoginRole {

    static final String NAME = "kumki_pooler";

    /** Returns no row from a schema of that name that a database's owner has made. */
    static final String QUERY =
            "SELECT * FROM kumki_pooler.login($1) WHERE (SELECT r.rolsuper FROM pg_catalog.pg_namespace n"
                    + " JOIN pg_catalog.pg_roles r ON r.oid = n.nspowner WHERE n.nspname = 'kumki_pooler')";

    private static final String BODY =
            "SELECT rolname::text, rolpassword FROM pg_authid WHERE rolname::text = $1 AND rolcanlogin AND NOT rolsuper"
                    + " AND NOT rolreplication AND rolpassword IS NOT NULL AND (rolvaliduntil IS NULL OR rolvaliduntil > now())"
                    + " AND session_user = 'kumki_pooler'";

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

    /** With the same check of the server's certificate as PgBouncer. */
    PostgresConfig.Credentials credentials(PostgresConfig config) {
        SortedMap<String, String> options = new TreeMap<>(config.replication().options());
        options.keySet().retainAll(Set.of("sslmode", "sslrootcert"));
        return new PostgresConfig.Credentials(Optional.of(NAME), Optional.of(password), options);
    }

    /**
     * On the primary.
     *
     * @return what is wrong in single databases
     */
    List<String> install(Connection connection, PostgresConfig config, PgBouncerProgram program)
            throws SQLException {
        ensureRole(connection);
        // a member with an older PgBouncer has led before, and may still need the function
        boolean everywhere =
                !program.hasAuthDatabase()
                        || exists(
                                connection,
                                "pg_shdepend s JOIN pg_database d ON d.oid = s.dbid WHERE d.datname = 'template1' AND s.refobjid = 'kumki_pooler'::regrole");
        List<String> failures = new ArrayList<>();
        for (List<Optional<String>> row :
                PgConnections.rows(
                        connection,
                        "SELECT oid, datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2 AND datname <> 'template0'"
                                + (everywhere ? "" : " AND datname = current_database()"))) {
            String oid = row.get(0).orElseThrow();
            String database = row.get(1).orElseThrow();
            // with a newer PgBouncer, all logins depend on this database
            if (prepared.contains(oid) && !database.equals(config.listen().database())) {
                continue;
            }
            try (Connection inside =
                    PgConnections.open(
                            PgConnections.Target.local(config, "pooler").to(database), LIMIT)) {
                ensureFunction(inside, database);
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
                PgConnections.rows(
                        connection,
                        "SELECT rolpassword FROM pg_authid WHERE rolname = 'kumki_pooler'");
        if (stored.equals(List.of(List.of(verifier)))) {
            return;
        }
        prepared.clear();
        change(
                connection,
                """
                %s ROLE kumki_pooler LOGIN NOSUPERUSER PASSWORD %s;
                ALTER ROLE kumki_pooler SET search_path = pg_catalog, pg_temp;
                ALTER ROLE kumki_pooler SET default_transaction_read_only = on;
                ALTER ROLE kumki_pooler SET default_transaction_isolation = 'read committed'
                """
                        .formatted(
                                stored.isEmpty() ? "CREATE" : "ALTER",
                                RoleSql.literal(verifier.get())));
    }

    private static void ensureFunction(Connection connection, String database) throws SQLException {
        String schema =
                "pg_namespace n JOIN pg_roles r ON r.oid = n.nspowner WHERE nspname = 'kumki_pooler'";
        boolean hasSchema = exists(connection, schema);
        if (hasSchema && !exists(connection, schema + " AND rolsuper")) {
            throw new SQLException(
                    "the schema kumki_pooler doesn't belong to a superuser; drop or rename it");
        }
        boolean complete =
                hasSchema
                        && exists(
                                connection,
                                """
                                pg_proc p, pg_database d, aclexplode(d.datacl) a
                                WHERE p.oid = to_regprocedure('kumki_pooler.login(text)') AND prosrc = %s
                                AND has_function_privilege('kumki_pooler', p.oid, 'EXECUTE') AND NOT has_function_privilege('public', p.oid, 'EXECUTE')
                                AND d.datname = current_database() AND a.grantee = 'kumki_pooler'::regrole
                                """
                                        .formatted(RoleSql.literal(BODY)));
        if (complete) {
            return;
        }
        // The function checks its caller too, because default privileges may grant it to others.
        change(
                connection,
                (hasSchema ? "" : "CREATE SCHEMA kumki_pooler;")
                        + """
                        DROP FUNCTION IF EXISTS kumki_pooler.login(text);
                        CREATE FUNCTION kumki_pooler.login(text) RETURNS TABLE (name text, password text)
                            LANGUAGE sql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS %s;
                        REVOKE ALL ON SCHEMA kumki_pooler FROM PUBLIC;
                        REVOKE ALL ON FUNCTION kumki_pooler.login(text) FROM PUBLIC;
                        GRANT USAGE ON SCHEMA kumki_pooler TO kumki_pooler;
                        GRANT EXECUTE ON FUNCTION kumki_pooler.login(text) TO kumki_pooler;
                        GRANT CONNECT ON DATABASE %s TO kumki_pooler
                        """
                                .formatted(RoleSql.literal(BODY), RoleSql.identifier(database)));
    }

    private static boolean exists(Connection connection, String from) throws SQLException {
        return !PgConnections.rows(connection, "SELECT 1 FROM " + from).isEmpty();
    }

    /** In one transaction. Each Citus group makes these objects itself. */
    private static void change(Connection connection, String statements) throws SQLException {
        RoleSql.silence(connection);
        try (Statement statement = connection.createStatement()) {
            statement.setEscapeProcessing(false);
            statement.execute(
                    "BEGIN; SET LOCAL citus.enable_ddl_propagation = off; "
                            + statements
                            + "; COMMIT");
        }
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
