package io.kumki.agent.features.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.agent.postgres.rejoin.TestServer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The roles of the chart and of PostgREST, on a real server. PostgREST itself isn't run. */
@Timeout(120)
class SetupScriptIT {

    private static final String PASSWORD = "it's \\ $ecret";
    private static final String OWNERS_HASH =
            "SELECT rolpassword FROM pg_authid WHERE rolname = 'Shop-owner'";

    @Test
    void visitorsGetOnlyWhatIsGrantedAndASecondRunSetsOnlyChangedPasswords(@TempDir Path base)
            throws Exception {
        assumeTrue(TestServer.binDir().isPresent(), "PostgreSQL isn't installed");
        try (TestServer server = TestServer.at(base, "data").create()) {
            Files.writeString(base.resolve("owner"), PASSWORD);
            Files.writeString(base.resolve("postgrest"), "first\n");
            setUp(server, base);
            run(
                    server,
                    "Shop-owner",
                    PASSWORD,
                    "CREATE TABLE hidden (tags hstore); CREATE TABLE shown (); GRANT SELECT ON shown TO anon");
            run(
                    server,
                    "Shop-owner",
                    PASSWORD,
                    "CREATE FUNCTION secret() RETURNS int LANGUAGE sql AS 'SELECT 1'; SELECT secret()");
            run(
                    server,
                    "postgres",
                    TestServer.PASSWORD,
                    "CREATE FUNCTION of_admin() RETURNS int LANGUAGE sql AS 'SELECT 1'");

            run(server, "Shop-owner", PASSWORD, "SELECT of_admin()");
            run(server, "authenticator", "first", "SET ROLE anon; SELECT hstore('a', 'b')");
            run(server, "authenticator", "first", "SET ROLE anon; TABLE shown");
            for (String denied :
                    new String[] {
                        "TABLE shown",
                        "SET ROLE anon; TABLE hidden",
                        "SET ROLE anon; SELECT secret()",
                        "SET ROLE anon; SELECT of_admin()",
                        "SET ROLE \"Shop-owner\""
                    }) {
                assertThatThrownBy(() -> run(server, "authenticator", "first", denied))
                        .hasMessageContaining("permission denied");
            }

            String hash = server.ask(OWNERS_HASH);
            Files.writeString(base.resolve("postgrest"), "second");
            setUp(server, base);

            run(server, "authenticator", "second", "SET ROLE anon; TABLE shown");
            assertThat(server.ask(OWNERS_HASH)).isEqualTo(hash);
        }
    }

    @Test
    void moreRolesFollowTheirValues(@TempDir Path base) throws Exception {
        assumeTrue(TestServer.binDir().isPresent(), "PostgreSQL isn't installed");
        try (TestServer server = TestServer.at(base, "data").create()) {
            for (String file : List.of("owner", "postgrest", "role.Day-shift")) {
                Files.writeString(base.resolve(file), PASSWORD);
            }
            Map<String, String> values =
                    new HashMap<>(
                            Map.of(
                                    "SETUP_PASSWORDS",
                                    base.toString(),
                                    "SETUP_ROLES",
                                    "Day-shift LOGIN\nstaff NOLOGIN",
                                    "SETUP_MEMBERSHIPS",
                                    "Day-shift staff pg_monitor",
                                    "SETUP_DATABASES",
                                    "plans staff hstore"));
            setUp(server, base, values);
            run(server, "Day-shift", PASSWORD, "COMMENT ON DATABASE plans IS 'ours'");

            values.put("SETUP_MEMBERSHIPS", "Day-shift");
            setUp(server, base, values);

            assertThatThrownBy(() ->
                            run(
                                    server,
                                    "Day-shift",
                                    PASSWORD,
                                    "COMMENT ON DATABASE plans IS 'ours'"))
                    .hasMessageContaining("must be owner");
        }
    }

    private static void setUp(TestServer server, Path base) throws Exception {
        setUp(server, base, Map.of());
    }

    private static void setUp(TestServer server, Path base, Map<String, String> more)
            throws Exception {
        ProcessBuilder call =
                new ProcessBuilder("bash", Helm.CHART + "/files/setup.sh")
                        .redirectErrorStream(true);
        call.environment().clear();
        call.environment().putAll(more);
        call.environment().put("PATH", TestServer.binDir().orElseThrow() + ":/usr/bin:/bin");
        call.environment()
                .putAll(
                        Map.of(
                                "PGHOST",
                                "127.0.0.1",
                                "PGPORT",
                                String.valueOf(server.port),
                                "PGUSER",
                                "postgres",
                                "PGPASSWORD",
                                TestServer.PASSWORD,
                                "PGDATABASE",
                                "shop",
                                "PGOPTIONS",
                                "-c default_transaction_read_only=off",
                                "SETUP_OWNER",
                                "Shop-owner",
                                "SETUP_EXTENSIONS",
                                "hstore",
                                "SETUP_OWNER_PASSWORD_FILE",
                                base.resolve("owner").toString(),
                                "SETUP_POSTGREST_PASSWORD_FILE",
                                base.resolve("postgrest").toString()));
        Process script = call.start();
        String output = new String(script.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(script.waitFor()).as(output).isZero();
    }

    private static void run(TestServer server, String role, String password, String sql)
            throws SQLException {
        try (Connection connection =
                        DriverManager.getConnection(
                                "jdbc:postgresql://127.0.0.1:" + server.port + "/shop",
                                role,
                                password);
                Statement statement = connection.createStatement()) {
            statement.execute("SET default_transaction_read_only = off");
            statement.execute(sql);
        }
    }
}
