package io.kumki.agent.postgres.sql;

import static io.kumki.agent.postgres.ServerFixture.LIMIT;
import static io.kumki.agent.postgres.ServerFixture.await;
import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.config.PostgresConfig.Listen;
import io.kumki.agent.config.PostgresConfig.Sockets;
import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.sql.Sql;
import io.kumki.common.tls.TestKeys;
import io.kumki.dcs.FreePort;
import io.kumki.dcs.cluster.ParameterChange;
import io.kumki.ha.model.LocalServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** How the agent comes to its own server. */
@Timeout(120)
class ConnectionsIT {

    @TempDir private Path directory;

    @Test
    void aSlowLoginDoesNotFailTheBootstrap(@TempDir Path home) {
        try (ServerFixture slow = new ServerFixture(home, "slow", Map.of("post_auth_delay", "4"))) {
            ServerFixture.expectDone(
                    slow.server.bootstrap(slow.bootstrapConfig(), new Cancellation()));

            OperationResult result =
                    ServerFixture.await(
                            slow.server.afterBootstrap(slow.bootstrapConfig(), new Cancellation()));

            assertThat(result).isInstanceOf(OperationResult.Done.class);
        }
    }

    @Test
    void aServerThatLetsNobodyInOverTheNetworkIsRunThroughItsSocket() throws SQLException {
        try (ServerFixture pg = new ServerFixture(directory, "pg-1")) {
            PostgresConfig bySocket =
                    ServerFixture.changed(
                            pg.config,
                            pg.config.listen(),
                            pg.config.files(),
                            new Sockets(true, true, Optional.empty(), false),
                            List.of("local replication replicator trust", "local all all peer"),
                            List.of());
            await(pg.server.applyConfiguration(bySocket));
            pg.bootstrapped();

            LocalServer seen = pg.observeUntil(LocalServer::primary);
            assertThat(seen.answer()).isPresent();
            assertThatThrownBy(() -> PgConnections.open(Target.local(pg.config, "test"), LIMIT))
                    .hasMessageContaining("no pg_hba.conf entry");
            Duration second = Duration.ofSeconds(1);
            try (Connection own = PgConnections.open(Target.local(bySocket, "test"), second);
                    Connection replication =
                            PgConnections.openReplication(
                                    Target.localReplication(bySocket, "test"), LIMIT)) {
                assertThat(Sql.textRows(own, "SELECT pg_catalog.inet_server_addr()"))
                        .containsExactly(List.of(Optional.empty()));
                assertThat(
                                Sql.textRows(
                                        own,
                                        "SELECT pg_catalog.current_setting('search_path'),"
                                                + " pg_catalog.current_setting('synchronous_commit'),"
                                                + " pg_catalog.current_setting('transaction_isolation'),"
                                                + " pg_catalog.current_setting('transaction_read_only'),"
                                                + " pg_catalog.current_setting('pg_stat_statements.track')"))
                        .as("what no default of the users and no missing standby can change")
                        .containsExactly(
                                Stream.of("pg_catalog", "local", "read committed", "off", "none")
                                        .map(Optional::of)
                                        .toList());
                assertThat(Sql.textRows(own, "SELECT pg_catalog.repeat('x', 300000)"))
                        .first()
                        .satisfies(row -> assertThat(row.getFirst().orElseThrow()).hasSize(300000));
                assertThat(Sql.textRows(replication, "IDENTIFY_SYSTEM")).hasSize(1);
                assertThatThrownBy(() -> Sql.textRows(own, "SELECT pg_catalog.pg_sleep(20)"))
                        .hasMessageContaining("statement timeout");
            }
        }
    }

    @Test
    void aChangedPortCountsFromTheRestartOn() {
        try (ServerFixture pg = new ServerFixture(directory, "pg-1").bootstrapped()) {
            int port = FreePort.next();
            Listen elsewhere =
                    new Listen("127.0.0.1", port, "127.0.0.1", port, Optional.empty(), "postgres");
            await(
                    pg.server.applyConfiguration(
                            ServerFixture.changed(
                                    pg.config,
                                    elsewhere,
                                    pg.config.files(),
                                    pg.config.sockets(),
                                    pg.config.pgHba(),
                                    pg.config.pgIdent())));

            LocalServer before = pg.observeUntil(seen -> seen.answer().isPresent());
            assertThat(before.pendingRestart())
                    .containsOnly(
                            Map.entry(
                                    "port",
                                    new ParameterChange(
                                            Integer.toString(pg.port), Integer.toString(port))));
            expectDone(pg.server.restart(LIMIT, new Cancellation()));

            LocalServer after = pg.observeUntil(seen -> seen.answer().isPresent());
            assertThat(after.pendingRestart()).isEmpty();
            assertThat(LocalAddress.ofSuperuser(pg.config).port()).isEqualTo(port);
        }
    }

    @Test
    void aServersCertificateIsVerifiedAsLibpqDoes() throws SQLException {
        TestKeys keys =
                new TestKeys(directory.resolve("keys"))
                        .certificate("server", "server", "-newkey", "rsa:2048");
        TestKeys foreign = new TestKeys(directory.resolve("foreign"));
        keys.revocationList("server");
        foreign.revocationList();
        Map<String, String> tls =
                Map.of(
                        "ssl", "on",
                        "ssl_cert_file", keys.file("server.crt"),
                        "ssl_key_file", keys.file("server.key"));
        try (ServerFixture pg = new ServerFixture(directory, "pg-1", tls).bootstrapped()) {
            String own = keys.file("ca.crt");
            String other = foreign.file("ca.crt");
            Map<Map<String, String>, String> refused =
                    Map.of(
                            Map.of("sslmode", "verify-ca", "sslrootcert", other),
                            "SSL error",
                            Map.of("sslmode", "require", "sslrootcert", other),
                            "SSL error",
                            Map.of(
                                    "sslmode",
                                    "verify-full",
                                    "sslrootcert",
                                    own,
                                    "sslcrl",
                                    keys.file("ca.crl")),
                            "revoked",
                            Map.of("sslmode", "verify-ca", "sslrootcert", own + ".missing"),
                            "there is no file",
                            Map.of("sslmode", "require", "sslcert", own, "sslkey", own),
                            "no PRIVATE KEY block");
            refused.forEach((options, message) ->
                    assertThatThrownBy(() -> open(pg, options).close())
                            .as(options.toString())
                            .hasStackTraceContaining(message));
            for (Map<String, String> options :
                    List.of(
                            Map.of("sslmode", "require"),
                            Map.of("sslmode", "verify-full", "sslrootcert", own),
                            Map.of("channel_binding", "require", "gssencmode", "disable"))) {
                try (Connection connection = open(pg, options)) {
                    assertThat(
                                    Sql.textRows(
                                            connection,
                                            "SELECT ssl FROM pg_catalog.pg_stat_ssl"
                                                    + " WHERE pid = pg_catalog.pg_backend_pid()"))
                            .as(options.toString())
                            .containsExactly(List.of(Optional.of("t")));
                }
            }
        }
    }

    /** A company's CA doesn't sign the name localhost. */
    @Test
    void onlyTheMembersOwnServerNeedNotShowItsName() throws SQLException {
        TestKeys keys = new TestKeys(directory.resolve("keys"));
        Map<String, String> tls =
                Map.of(
                        "ssl",
                        "on",
                        "ssl_cert_file",
                        keys.file("ca.crt"),
                        "ssl_key_file",
                        keys.file("ca.key"));
        try (ServerFixture pg = new ServerFixture(directory, "pg-1", tls).bootstrapped()) {
            Credentials role =
                    new Credentials(
                            pg.config.superuser().username(),
                            pg.config.superuser().password(),
                            new TreeMap<>(
                                    Map.of(
                                            "sslmode",
                                            "verify-full",
                                            "sslrootcert",
                                            keys.file("ca.crt"))));

            try (Connection own =
                    PgConnections.open(
                            Target.of(
                                    "localhost", pg.port, "postgres", role.at("localhost"), "test"),
                            LIMIT)) {
                assertThat(own.isValid(0)).isTrue();
            }
            assertThatThrownBy(() ->
                            PgConnections.open(
                                    Target.of(
                                            "127.0.0.1",
                                            pg.port,
                                            "postgres",
                                            role.at("127.0.0.1"),
                                            "test"),
                                    LIMIT))
                    .hasMessageContaining("could not be verified");
        }
    }

    private static Connection open(ServerFixture pg, Map<String, String> options)
            throws SQLException {
        SortedMap<String, String> sorted = new TreeMap<>(options);
        Credentials superuser =
                new Credentials(
                        pg.config.superuser().username(), pg.config.superuser().password(), sorted);
        return PgConnections.open(
                Target.of("localhost", pg.port, "postgres", superuser, "test"), LIMIT);
    }
}
