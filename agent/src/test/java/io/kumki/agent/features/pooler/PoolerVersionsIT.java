package io.kumki.agent.features.pooler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.ServerFixture;
import io.kumki.common.tls.TestKeys;
import io.kumki.dcs.cluster.ServerRole;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What differs between the versions of PgBouncer, with real programs and without a cluster. */
class PoolerVersionsIT {

    private static final String TENANT = "currentSchema=tenant";
    private static final String READER = "options=-c%20default_transaction_read_only=on";
    private static final String USUAL_PATH = "\"$user\", public";

    @SuppressWarnings("NullAway.Init")
    private static ServerFixture installed;

    /** The role has the same hash on every server, as it has after a major upgrade. */
    private static String passwordHash = "app";

    @BeforeAll
    static void startServer(@TempDir Path directory) {
        TestKeys keys =
                new TestKeys(directory.resolve("keys"))
                        .certificate("server", "localhost", "-newkey", "rsa:2048");
        installed =
                new ServerFixture(
                        directory,
                        "pg",
                        Map.of(
                                "default_transaction_read_only", "off",
                                "ssl", "on",
                                "ssl_min_protocol_version", "TLSv1.3",
                                "ssl_cert_file", keys.file("server.crt"),
                                "ssl_key_file", keys.file("server.key")));
        addApplication(installed);
        passwordHash = installed.query("SELECT rolpassword FROM pg_authid WHERE rolname = 'app'");
    }

    @AfterAll
    static void stopServer() {
        installed.close();
    }

    static List<Path> programs() {
        return List.of(TestPooler.OLDEST, TestPooler.NEWEST);
    }

    @ParameterizedTest
    @MethodSource("programs")
    void knowsTheNamesThatTheAgentUses(Path program, @TempDir Path directory) throws Exception {
        try (TestPooler pooler = new TestPooler(directory, program, "transaction")) {
            pooler.leadTo(installed);
            try (Connection client = pooler.connect("");
                    AdminConsole admin = pooler.console()) {
                assertThat(query(client, "SELECT 1")).isEqualTo("1");
                assertThat(
                                admin.run("SHOW CONFIG").stream()
                                        .map(row -> row.getOrDefault("key", "")))
                        .containsAll(names(pooler.settingsFile()))
                        .containsAll(WaitLimits.USUAL.keySet());
                for (Map.Entry<String, Set<String>> command : AdminConsole.COLUMNS.entrySet()) {
                    Set<String> expected = new HashSet<>(command.getValue());
                    if (PgBouncerProgram.at(program.toString()).version() < 124) {
                        expected.remove("id");
                    }
                    assertThat(admin.run(command.getKey()).getFirst().keySet())
                            .as(command.getKey())
                            .isEqualTo(expected);
                }
            }
        }
    }

    /** The local server's file admits the client, as a standby's may. */
    @Test
    void thePrimarysRulesDecideAboutClients(@TempDir Path directory) throws Exception {
        PostgresConfig local = installed.config;
        List<String> rules = new ArrayList<>(local.pgHba());
        rules.addFirst("host all app all reject");
        PostgresConfig config =
                ServerFixture.changed(
                        local,
                        local.listen(),
                        local.files(),
                        local.sockets(),
                        rules,
                        List.of(),
                        Map.of(ServerRole.REPLICA, local));
        try (TestPooler pooler = new TestPooler(directory, TestPooler.NEWEST, "transaction")) {
            pooler.leadTo(installed, config);

            assertThatThrownBy(() -> pooler.connect("").close())
                    .hasMessageContaining("login rejected");
        }
    }

    /** PostgreSQL 14 and 18 each began to report one of the two parameters. */
    @Test
    void clientsKeepTheValuesOfTheirLoginThroughMajorUpgrades(@TempDir Path directory)
            throws Exception {
        try (TestPooler pooler = new TestPooler(directory, TestPooler.NEWEST, "transaction")) {
            pooler.leadTo(installed);
            try (Connection tenant = pooler.connect(TENANT);
                    Connection reader = pooler.connect(READER);
                    Connection plain = pooler.connect("")) {
                for (int major : List.of(13, 14, 17, 18)) {
                    try (ServerFixture server = server(directory, major)) {
                        addApplication(server);
                        pooler.leadTo(server);
                        assertEachKeepsItsValues(tenant, reader, plain);
                        String before = query(tenant, "SELECT pg_backend_pid()");
                        assertThat(query(tenant, "SELECT pg_backend_pid()").equals(before))
                                .as("the session is used again on %s", major)
                                .isEqualTo(major >= 18);
                    }
                }
                pooler.leadTo(installed);
                assertEachKeepsItsValues(tenant, reader, plain);
            }
        }
    }

    @Test
    void theNextClientOfASessionGetsItsSearchPathToo(@TempDir Path directory) throws Exception {
        try (TestPooler pooler = new TestPooler(directory, TestPooler.NEWEST, "session")) {
            pooler.leadTo(installed);
            for (int i = 0; i < 2; i++) {
                try (Connection tenant = pooler.connect(TENANT)) {
                    assertThat(query(tenant, "SHOW search_path")).isEqualTo("tenant");
                }
            }
        }
    }

    @ParameterizedTest
    @MethodSource("programs")
    void sessionsKeepTheirRoleAndOneTooManyIsRefused(Path program, @TempDir Path directory)
            throws Exception {
        int sessions = Integer.parseInt(installed.query("SHOW max_connections")) - 8;
        List<Connection> clients = new ArrayList<>();
        try (TestPooler pooler =
                new TestPooler(directory, program, Map.of("pool_mode", "session"))) {
            pooler.leadTo(installed);
            try (AdminConsole admin = pooler.console()) {
                assertThat(admin.get("default_pool_size")).isEqualTo("" + sessions);
                assertThat(admin.get("max_client_conn")).isEqualTo("" + (sessions + 1));
                admin.set("max_client_conn", "3");
                for (int i = 0; i < 2; i++) {
                    clients.add(pooler.connect(""));
                }
                query(clients.getFirst(), "SET ROLE pg_monitor");

                assertThat(query(clients.getFirst(), "SELECT current_user"))
                        .isEqualTo("pg_monitor");
                assertThat(query(clients.getLast(), "SELECT current_user")).isEqualTo("app");
                assertThatThrownBy(() -> pooler.connect("").close())
                        .hasMessageContaining("no more connections allowed");
            } finally {
                for (Connection client : clients) {
                    client.close();
                }
            }
        }
    }

    @ParameterizedTest
    @MethodSource("programs")
    void onlyAnEarlierPoolerThatHadClientsCounts(Path program, @TempDir Path directory)
            throws Exception {
        Optional<Path> logs = Optional.of(directory.resolve("logs"));
        EarlierClients unused = new EarlierClients(directory, logs, directory.resolve("unused"));
        EarlierClients used = new EarlierClients(directory, logs, directory.resolve("used"));
        EarlierClients container = new EarlierClients(directory, Optional.empty(), directory);
        try (TestPooler pooler = new TestPooler(directory, program, "transaction");
                Connection server = SharedFiles.connect(installed.config)) {
            pooler.leadTo(installed);
            assertThat(container.found(server)).as("a new cluster").isFalse();

            installed.sql(
                    "SET default_transaction_read_only = off",
                    "COMMENT ON ROLE kumki_pooler IS NULL");
            assertThat(container.found(server)).as("without a log").isTrue();
            assertThat(unused.found(server)).as("before the first client").isFalse();

            pooler.connect("").close();
            assertThat(used.found(server)).as("by PgBouncer's pools").isTrue();
            assertThat(unused.found(server)).as("later clients don't count").isFalse();

            pooler.connectTo("template1", "").close();
            pooler.stop();
            assertThat(used.found(server)).as("by PgBouncer's log").isTrue();

            EarlierClients.forget(server);
            assertThat(used.found(server)).as("after session mode was chosen").isFalse();
        }
    }

    @Test
    void theResetLeavesNothingForTheNextClient(@TempDir Path directory) throws Exception {
        try (TestPooler pooler = new TestPooler(directory, TestPooler.NEWEST, "transaction")) {
            pooler.leadTo(installed);
            try (Connection first = pooler.connect("");
                    Connection next = pooler.connect("prepareThreshold=1");
                    PreparedStatement named = next.prepareStatement("SELECT pg_backend_pid()")) {
                String session = value(named.executeQuery());
                query(
                        first,
                        """
                        SET work_mem = '77MB'; CREATE TEMP TABLE scratch (); PREPARE mine AS SELECT 1; LISTEN news;
                        DECLARE held CURSOR WITH HOLD FOR SELECT 1; SELECT pg_advisory_lock(1), nextval('tenant.numbers');
                        SET ROLE pg_monitor
                        """);
                assertThat(
                                query(
                                        next,
                                        """
                                        SELECT concat_ws(' ', current_user, current_setting('work_mem'), to_regclass('scratch'),
                                            current_setting('idle_in_transaction_session_timeout'),
                                            (SELECT name FROM pg_prepared_statements WHERE from_sql), (SELECT pg_listening_channels()),
                                            (SELECT name FROM pg_cursors WHERE is_holdable), (SELECT mode FROM pg_locks WHERE locktype = 'advisory'))
                                        """))
                        .isEqualTo("app 4MB 0");
                assertThatThrownBy(() -> query(next, "SELECT lastval()"))
                        .hasMessageContaining("not yet defined");
                assertThat(value(named.executeQuery()))
                        .as("an ordinary reset keeps the session")
                        .isEqualTo(session);

                query(first, "SET search_path = tenant");
                assertThat(query(next, "SHOW search_path")).isEqualTo(USUAL_PATH);
            }
        }
    }

    @Test
    void theSettingsSuitBothProgramsAfterAnUpdateOfThePackage(@TempDir Path directory)
            throws Exception {
        TestPooler.require(TestPooler.NEWEST);
        int oldest = PgBouncerProgram.at(TestPooler.OLDEST.toString()).version();
        Path program = Files.createSymbolicLink(directory.resolve("pgbouncer"), TestPooler.OLDEST);
        try (TestPooler pooler = new TestPooler(directory, program, "transaction")) {
            int renewals = pooler.leadTo(installed).renewals();
            List<String> before = names(pooler.settingsFile());
            Files.delete(program);
            Files.createSymbolicLink(program, TestPooler.NEWEST);

            assertThat(pooler.leadTo(installed).renewals())
                    .isEqualTo(renewals + (oldest < 126 ? 1 : 0));
            assertThat(names(pooler.settingsFile())).isEqualTo(before);
            try (Connection client = pooler.connect("")) {
                assertThat(query(client, "SELECT pg_backend_pid()"))
                        .isEqualTo(query(client, "SELECT pg_backend_pid()"));
            }

            pooler.stop();
            pooler.leadTo(installed);
            // the update after the start finds the new process
            pooler.leadTo(installed);
            assertThat(names(pooler.settingsFile()))
                    .contains("auth_dbname", "max_prepared_statements");
            try (Connection tenant = pooler.connect(TENANT)) {
                query(tenant, "SELECT 1");
                assertThat(query(tenant, "SHOW search_path")).isEqualTo("tenant");
            }
        }
    }

    private static void assertEachKeepsItsValues(
            Connection tenant, Connection reader, Connection plain) throws SQLException {
        String values =
                "SELECT current_setting('search_path') || ' ' || current_setting('transaction_read_only')";
        for (Map.Entry<Connection, String> client :
                List.of(
                        Map.entry(tenant, "tenant off"),
                        Map.entry(reader, USUAL_PATH + " on"),
                        Map.entry(plain, USUAL_PATH + " off"))) {
            for (int i = 0; i < 3; i++) {
                assertThat(query(client.getKey(), values)).isEqualTo(client.getValue());
            }
        }
    }

    private static ServerFixture server(Path directory, int major) {
        Path programs =
                Path.of(
                        System.getenv()
                                .getOrDefault(
                                        "KUMKI_POSTGRES_MAJORS", "/var/tmp/kumki-postgres-majors"),
                        major + "/bin");
        TestPooler.require(programs.resolve("postgres"));
        return new ServerFixture(
                directory,
                "pg" + major,
                Map.of(
                        "default_transaction_read_only",
                        "off",
                        "password_encryption",
                        "scram-sha-256"),
                Optional.of(programs));
    }

    private static void addApplication(ServerFixture server) {
        server.bootstrapped()
                .sql(
                        "CREATE ROLE app LOGIN IN ROLE pg_monitor PASSWORD '" + passwordHash + "'",
                        "CREATE SCHEMA tenant AUTHORIZATION app CREATE SEQUENCE numbers");
    }

    private static List<String> names(String settings) {
        return settings.lines()
                .filter(line -> !line.startsWith(";"))
                .map(line -> line.replaceFirst(" =.*", ""))
                .toList();
    }

    /** The first value; empty without one. */
    private static String query(Connection client, String sql) throws SQLException {
        try (Statement statement = client.createStatement()) {
            return statement.execute(sql) ? value(statement.getResultSet()) : "";
        }
    }

    private static String value(ResultSet rows) throws SQLException {
        return rows.next() ? rows.getString(1) : "";
    }
}
