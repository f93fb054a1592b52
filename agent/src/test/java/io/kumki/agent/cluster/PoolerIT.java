package io.kumki.agent.cluster;

import static io.kumki.agent.cluster.TestPoolers.query;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.host.RuntimeDirectory;
import io.kumki.agent.postgres.TestKeys;
import io.kumki.dcs.FreePort;
import io.kumki.dcs.TimeLimit;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Two members with a real PgBouncer each, and TLS on both of its sides. {@code -Dkumki.pgbouncer}
 * names another version.
 */
@Timeout(600)
@Tag("smoke")
class PoolerIT {

    private static final String PROGRAM =
            "program: " + System.getProperty("kumki.pgbouncer", "/usr/sbin/pgbouncer");

    private final TestCluster cluster = TestCluster.prepare(2, TestCluster.Settings.USUAL);
    private final TestPoolers poolers = new TestPoolers(cluster);
    private final TestKeys keys =
            new TestKeys(cluster.home().resolve("keys"))
                    .certificate("server", "localhost", "-newkey", "rsa:2048");

    @AfterEach
    void end() {
        cluster.close();
    }

    @Test
    void clientsFollowThePrimary() throws Exception {
        for (TestNode node : cluster.nodes) {
            node.writeConfig(
                    cluster.yaml(node)
                            .replace(
                                    "shared_buffers: 16MB",
                                    "shared_buffers: 16MB\n    ssl: 'on'\n    ssl_cert_file: %s\n    ssl_key_file: %s"
                                            .formatted(
                                                    keys.file("server.crt"),
                                                    keys.file("server.key")))
                            .replace(
                                    "username: replicator,",
                                    "username: replicator, sslmode: verify-ca, sslrootcert: "
                                            + keys.file("ca.crt")
                                            + ",")
                            .replaceFirst(
                                    "( *)- host all all",
                                    "$1- hostnossl all app 127.0.0.9/8 reject\n$0"));
            poolers.enable(node, PROGRAM, "hold_timeout: 60");
            node.start();
        }
        cluster.awaitHealthy();
        poolers.createApplication();
        admitsOnlyWhatTheServerAdmits(leader());
        hidesPlannedStops();
        TestNode standby = cluster.others(leader()).getFirst();
        int readPort = FreePort.next();
        hidesTheRestartOfAStandby(standby, readPort);
        appliesAReload(standby, readPort);
        restartsAfterACrash(standby);
        resumesWithoutItsAgent(standby);
        adoptsTheHoldOfAProcedure(standby);
    }

    private TestNode leader() {
        return cluster.awaitLeader(TestCluster.HEALTHY);
    }

    private void admitsOnlyWhatTheServerAdmits(TestNode leader) throws Exception {
        int port = poolers.port(cluster.others(leader).getFirst());
        try (Connection client =
                TestPoolers.connect(
                        port,
                        "app",
                        "app",
                        "&sslmode=verify-full&sslrootcert=" + keys.file("ca.crt"))) {
            assertThat(
                            query(
                                    client,
                                    "SELECT ssl AND NOT pg_is_in_recovery() FROM pg_stat_ssl WHERE pid = pg_backend_pid()"))
                    .isEqualTo("t");
        }
        try (Connection client = TestPoolers.connect(port, "postgres", "app", "")) {
            assertThatThrownBy(() -> query(client, "SELECT kumki_pooler.login('app')"))
                    .hasMessageContaining("permission denied");
        }
        // the server would admit this one, because the pooler reaches it with TLS
        assertThatThrownBy(() -> TestPoolers.connect(port, "app", "app", "&sslmode=disable"))
                .hasMessageContaining("login rejected");
        assertThatThrownBy(() -> TestPoolers.connect(port, "pgbouncer", "pgbouncer", ""))
                .hasMessageContaining("FATAL");
        leader.execute(
                "CREATE ROLE expired LOGIN VALID UNTIL '2020-01-01' PASSWORD '"
                        + TestNode.PASSWORD
                        + "'; CREATE ROLE other LOGIN PASSWORD 'other'");
        for (String role : List.of("postgres", "replicator", "expired", "other", "kumki_pooler")) {
            assertThatThrownBy(() -> TestPoolers.connect(port, "app", role, ""))
                    .as(role)
                    .hasMessageMatching(".*(no such user|authentication failed|login rejected).*");
        }
    }

    private void hidesPlannedStops() throws Exception {
        try (Pgbench load = poolers.pgbench(4)) {
            TestNode leader = poolers.switchOver();
            try (Connection tooLong = poolers.connect(cluster.others(leader).getFirst())) {
                query(tooLong, "BEGIN");
                poolers.restartPrimary();
                assertThatThrownBy(() -> query(tooLong, "COMMIT")).isInstanceOf(SQLException.class);
                assertThat(leader.logText()).contains("still open after pgbouncer.drain_timeout");
            }
            cluster.awaitHealthy();
            assertThat(leader.send("GET", "/metrics", "").orElseThrow().body())
                    .containsPattern("kumki_pooler_clients\\{.*port=\"primary\".*} 2");
            assertThat(new InProcessCtl(leader).exits(0, "list").replace(" ", ""))
                    .contains("|" + poolers.port(leader) + "|running|" + leader.name + "|");
            assertThat(leader.stop()).isZero();
            try (Connection client = poolers.connect(leader)) {
                assertThat(query(client, "SHOW port")).isEqualTo("" + leader().pgPort);
            }
            leader.start();
            cluster.awaitHealthy();
            poolers.awaitLeadingTo(leader());
            long transactions = load.finish().assertNoClientNoticed().transactions();
            try (Connection client = poolers.connect(leader)) {
                assertThat(Long.parseLong(query(client, "SELECT count(*) FROM pooled")))
                        .isEqualTo(transactions);
            }
        }
    }

    private void hidesTheRestartOfAStandby(TestNode standby, int port) throws Exception {
        poolers.enable(
                standby,
                PROGRAM,
                "hold_timeout: 60",
                "drain_timeout: 30",
                "standby_listen: '127.0.0.1:" + port + "'");
        standby.send("POST", "/reload", "");
        awaitStandbyPort(standby, "running");
        String startTime = "SELECT pg_postmaster_start_time()";
        try (Connection client = TestPoolers.connect(port, "app", "app", "")) {
            query(client, "BEGIN");
            String before = query(client, startTime);
            FutureTask<Integer> restart =
                    new FutureTask<>(() ->
                            standby.send("POST", "/restart", "{}").orElseThrow().statusCode());
            Thread.ofVirtual().start(restart);
            awaitStandbyPort(standby, "held");
            assertThat(standby.json("/patroni").at("/pooler/primary/state").asText())
                    .isEqualTo("running");
            assertThat(query(client, startTime)).isEqualTo(before);
            query(client, "COMMIT");
            assertThat(query(client, startTime)).isNotEqualTo(before);
            assertThat(restart.get()).isEqualTo(200);
        }
    }

    private void awaitStandbyPort(TestNode node, String state) {
        poolers.until(
                "a standby port that is " + state,
                () -> node.json("/patroni").at("/pooler/standby/state").asText().equals(state));
    }

    private void appliesAReload(TestNode standby, int port) throws Exception {
        poolers.enable(
                standby,
                PROGRAM,
                "hold_timeout: 3",
                "standby_listen: '127.0.0.1:" + port + "'",
                "parameters: {no_such_setting: 1}");
        standby.send("POST", "/reload", "");
        poolers.until(
                "the standby port, and a refused parameter",
                () -> {
                    JsonNode status = standby.json("/patroni").path("pooler");
                    return status.at("/standby/state").asText().equals("running")
                            && status.path("problems").toString().contains("no_such_setting");
                });
        try (Connection client = TestPoolers.connect(port, "app", "app", "")) {
            assertThat(query(client, "SELECT pg_is_in_recovery()")).isEqualTo("t");
        }
    }

    private void restartsAfterACrash(TestNode node) throws Exception {
        long crashed = poolers.pid(node);
        TestNode.signal("KILL", crashed);
        poolers.until("a new pooler", () -> poolers.pid(node) != crashed);
        try (Connection client = poolers.connect(node)) {
            // a hold that arrives late ends at once, because the primary serves
            node.send("POST", "/pooler", "{\"action\": \"hold\"}");
            assertThat(query(client, "SELECT pg_is_in_recovery()")).isEqualTo("f");
        }
        assertThat(node.logText()).doesNotContain("no server was ready");
    }

    private void adoptsTheHoldOfAProcedure(TestNode killed) throws Exception {
        long pooler = poolers.pid(killed);
        Files.writeString(
                RuntimeDirectory.of(killed.dir, killed.data()).resolve("pooler/holds"),
                "procedure-test " + Long.MAX_VALUE / 2);
        killed.start();
        poolers.await(killed, "state", "held");
        assertThat(poolers.pid(killed)).isEqualTo(pooler);
    }

    private void resumesWithoutItsAgent(TestNode standby) throws Exception {
        TestNode leader = leader();
        try (Connection client = poolers.connect(standby)) {
            leader.freezeAgent();
            long began = System.nanoTime();
            assertThat(
                            standby.send("POST", "/pooler", "{\"action\": \"hold\"}")
                                    .orElseThrow()
                                    .body())
                    .contains("\"open_transactions\": 0");
            standby.killAgent();
            leader.thawAgent();
            assertThat(query(client, "SELECT 1")).isEqualTo("1");
            Duration held = Duration.ofNanos(System.nanoTime() - began);
            assertThat(held).isGreaterThan(Duration.ofSeconds(3));
            TimeLimit.assertWithin("the hold", held, Duration.ofSeconds(5));
        }
    }
}
