package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.host.RuntimeDirectory;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.dcs.FreePort;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Poolers for a prepared {@link TestCluster}: {@link #enable}, start the nodes, {@link
 * #createApplication}, {@link #pgbench}.
 */
public final class TestPoolers {

    private static final Duration LIMIT = Duration.ofSeconds(15);

    private final TestCluster cluster;
    private final Map<TestNode, Integer> ports = new LinkedHashMap<>();

    TestPoolers(TestCluster cluster) {
        this.cluster = cluster;
    }

    /** Gives the node a pooler in transaction mode. A running agent needs a reload. */
    void enable(TestNode node, String... settings) throws IOException {
        int port = ports.computeIfAbsent(node, _ -> FreePort.next());
        node.set(
                "pgbouncer",
                "{enabled: true, listen: '127.0.0.1:%s', pool_mode: transaction, default_pool_size: 6, %s}"
                        .formatted(port, String.join(", ", settings)));
    }

    /** The role and the database {@code app}, with the table {@code pooled}. */
    void createApplication() throws SQLException {
        ports.keySet().forEach(node -> await(node, "state", "running"));
        TestNode leader = cluster.awaitLeader(LIMIT);
        leader.execute("CREATE ROLE app LOGIN PASSWORD '" + TestNode.PASSWORD + "'");
        leader.execute("CREATE DATABASE app OWNER app");
        try (Connection client = connect(leader)) {
            query(client, "CREATE TABLE pooled (n bigint)");
        }
    }

    /** Returns when all clients have connected. */
    Pgbench pgbench(int clients, String... options) throws IOException {
        Pgbench load = new Pgbench(cluster.home(), List.copyOf(ports.values()), clients, options);
        until(
                "pgbench's clients",
                () ->
                        ports.keySet().stream()
                                        .mapToInt(node -> status(node).path("clients").asInt())
                                        .sum()
                                >= clients);
        return load;
    }

    void awaitLeadingTo(TestNode primary) {
        for (TestNode node : ports.keySet()) {
            if (node.agentLives()) {
                await(node, "target", primary.name);
                await(node, "state", "running");
            }
        }
    }

    /** Returns the new leader, once the old one follows it. */
    TestNode switchOver() {
        TestNode old = cluster.awaitLeader(LIMIT);
        // in synchronous mode it is refused until a standby confirms commits
        until(
                "a switchover",
                () ->
                        !old.leads()
                                || old.send(
                                                        "POST",
                                                        "/switchover",
                                                        "{\"leader\": \"" + old.name + "\"}")
                                                .orElseThrow()
                                                .statusCode()
                                        == 200);
        TestNode next = cluster.awaitLeaderOtherThan(old, LIMIT);
        awaitLeadingTo(next);
        cluster.awaitHealthy();
        return next;
    }

    void restartPrimary() {
        TestNode leader = cluster.awaitLeader(LIMIT);
        assertThat(leader.send("POST", "/restart", "{\"max_wait\": 2}").orElseThrow().statusCode())
                .isEqualTo(200);
        awaitLeadingTo(leader);
    }

    void await(TestNode node, String field, String value) {
        until(
                field + " " + value + " of the pooler of " + node.name,
                () -> status(node).path(field).asText().equals(value));
    }

    void until(String what, Await.Condition condition) {
        Await.until(
                what,
                LIMIT,
                condition,
                () ->
                        ports.keySet().stream()
                                        .filter(TestNode::agentLives)
                                        .map(node -> node.json("/patroni").path("pooler"))
                                        .toList()
                                + cluster.describe());
    }

    int port(TestNode node) {
        return ports.get(node);
    }

    long pid(TestNode node) throws IOException {
        return Long.parseLong(
                Files.readString(
                                RuntimeDirectory.of(node.dir, node.data())
                                        .resolve("pooler/primary/pgbouncer.pid"))
                        .strip());
    }

    /** Starts the agent again without its pooler and that pooler's files, as after a reboot. */
    void reboot(TestNode node) throws IOException {
        long pooler = pid(node);
        assertThat(node.stop()).isZero();
        DataRemoval.deleteTree(RuntimeDirectory.of(node.dir, node.data()).resolve("pooler"));
        until("the timer to end the pooler", () -> ProcessIdentity.of(pooler).isEmpty());
        node.start();
        Await.until(
                "the pooler of " + node.name,
                TestCluster.HEALTHY,
                () -> status(node).path("state").asText().equals("running"),
                cluster::describe);
    }

    Connection connect(TestNode node) throws SQLException {
        return connect(port(node), "app", "app", "");
    }

    static Connection connect(int port, String database, String role, String options)
            throws SQLException {
        return DriverManager.getConnection(
                "jdbc:postgresql://127.0.0.1:%s/%s?prepareThreshold=0&socketTimeout=30%s"
                        .formatted(port, database, options),
                role,
                TestNode.PASSWORD);
    }

    /** The first value; empty without one. */
    static String query(Connection client, String sql) throws SQLException {
        try (Statement statement = client.createStatement()) {
            return statement.execute(sql) && statement.getResultSet().next()
                    ? statement.getResultSet().getString(1)
                    : "";
        }
    }

    private static JsonNode status(TestNode node) {
        return node.json("/patroni").path("pooler").path("primary");
    }
}
