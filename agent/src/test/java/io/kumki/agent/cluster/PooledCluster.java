package io.kumki.agent.cluster;

import static io.kumki.agent.cluster.TestPoolers.query;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.common.tls.TestKeys;
import io.kumki.dcs.FreePort;
import io.kumki.dcs.etcd.UnreliableProxy;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;

/**
 * The cluster that all scenarios of {@link PoolerIT} share, with TLS on both sides of its poolers.
 * {@code n1} has PgBouncer 1.18, and {@code n2} has 1.24 or {@code -Dkumki.pgbouncer}.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class PooledCluster {

    private static final String NEWER =
            System.getProperty("kumki.pgbouncer", "/var/tmp/kumki-pgbouncer-new/pgbouncer");

    final TestCluster cluster =
            TestCluster.prepare(2, new TestCluster.Settings(20, 2, 5, "failsafe_mode: false", ""));
    final TestPoolers poolers = new TestPoolers(cluster);
    final TestKeys keys =
            new TestKeys(cluster.home().resolve("keys"))
                    .certificate("server", "localhost", "-newkey", "rsa:2048");
    final TestNode older = cluster.nodes.getFirst();
    final TestNode newer = cluster.nodes.getLast();
    final Map<TestNode, UnreliableProxy> toEtcd = new LinkedHashMap<>();
    final Map<TestNode, Integer> readPorts = new LinkedHashMap<>();
    private boolean longLeases;

    @BeforeAll
    void start() throws Exception {
        assertThat(Path.of(NEWER))
                .as("run tools/deps/fetch-debian-program pgbouncer " + Path.of(NEWER).getParent())
                .isExecutable();
        for (TestNode node : cluster.nodes) {
            toEtcd.put(node, new UnreliableProxy(cluster.etcd.endpoint(0)));
            readPorts.put(node, FreePort.next());
            node.edit(file ->
                    file.set("postgresql.parameters.ssl", "'on'")
                            .set("postgresql.parameters.ssl_cert_file", keys.file("server.crt"))
                            .set("postgresql.parameters.ssl_key_file", keys.file("server.key"))
                            .set("postgresql.authentication.replication.sslmode", "verify-ca")
                            .set(
                                    "postgresql.authentication.replication.sslrootcert",
                                    keys.file("ca.crt"))
                            .addFirst("postgresql.pg_hba", "host all +banned localhost reject")
                            .addFirst("postgresql.pg_hba", "hostnossl all app 127.0.0.9/8 reject"));
            node.set("etcd3.use_proxies", true);
            node.set("etcd3.hosts", toEtcd.get(node).endpoint().getAuthority());
            configure(node, "hold_timeout: 60");
            node.start();
            // the older version leads first, so that every database gets the login function
            leader();
        }
        cluster.awaitHealthy();
        poolers.createApplication();
    }

    @BeforeEach
    void awaitPoolers() {
        cluster.awaitHealthy();
        poolers.awaitLeadingTo(leader());
        cluster.nodes.forEach(node -> awaitAdmitted(poolers.port(node), "app", "app", ""));
    }

    @AfterAll
    void end() {
        try (TestCluster _ = cluster) {
            toEtcd.values().forEach(UnreliableProxy::close);
        }
    }

    /** A running agent needs a reload. */
    void configure(TestNode node, String settings) throws IOException {
        poolers.enable(
                node,
                "program: " + (node.equals(older) ? "/usr/sbin/pgbouncer" : NEWER),
                "standby_listen: '127.0.0.1:" + readPorts.get(node) + "'",
                settings);
    }

    /**
     * A pooler ends when its agent has been away for a {@code ttl}, and a busy machine starts one
     * slowly.
     */
    void allowSlowAgentStarts() {
        if (longLeases) {
            return;
        }
        assertThat(leader().send("PATCH", "/config", "{\"ttl\": 90}").orElseThrow().statusCode())
                .isEqualTo(200);
        for (TestNode node : cluster.nodes) {
            long turns = node.turns();
            until("the new ttl on " + node.name, () -> node.turns() > turns + 2);
        }
        longLeases = true;
    }

    TestNode leader() {
        return cluster.awaitLeader(TestCluster.HEALTHY);
    }

    TestNode standby() {
        return cluster.others(leader()).getFirst();
    }

    void createRole(String name) throws SQLException {
        leader().execute("CREATE ROLE " + name + " LOGIN PASSWORD '" + TestNode.PASSWORD + "'");
    }

    void until(String what, Await.Condition condition) {
        Await.until(what, Duration.ofSeconds(60), condition, cluster::describe);
    }

    void awaitProblem(TestNode node, String text) {
        until(
                "the problem " + text,
                () -> node.json("/patroni").at("/pooler/problems").toString().contains(text));
    }

    void awaitAdmitted(int port, String database, String role, String options) {
        until("a login of " + role, () -> refusal(port, database, role, options).isEmpty());
    }

    /** Empty if the role can log in and run a query. */
    static String refusal(int port, String database, String role, String options) {
        try (Connection client = TestPoolers.connect(port, database, role, options)) {
            query(client, "SELECT 1");
            return "";
        } catch (SQLException e) {
            return e.toString();
        }
    }

    /** Runs a client program as the role {@code app}. */
    static Tools.Result run(int port, String... command) {
        return Tools.run(
                Duration.ofSeconds(60),
                Stream.concat(
                                Stream.of(
                                        "env",
                                        "LC_ALL=C",
                                        "PGHOST=127.0.0.1",
                                        "PGPORT=" + port,
                                        "PGUSER=app",
                                        "PGPASSWORD=" + TestNode.PASSWORD),
                                Stream.of(command))
                        .toList());
    }
}
