package io.kumki.agent.cluster;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.agent.postgres.InstalledPostgres;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Groups of real nodes with the real Citus extension, under one scope. */
final class CitusCluster implements AutoCloseable {

    private static final Duration LIMIT = Duration.ofSeconds(180);

    private final TestCluster cluster;
    private final SortedMap<Integer, List<TestNode>> groups = new TreeMap<>();

    /** Skips the test where Citus isn't installed. */
    CitusCluster() {
        assumeTrue(
                Files.exists(
                        Path.of(
                                "/usr/share/postgresql/"
                                        + InstalledPostgres.MAJOR
                                        + "/extension/citus.control")),
                "PostgreSQL has no Citus among its available extensions; install it to run this test");
        cluster =
                TestCluster.prepare(
                        0, new TestCluster.Settings(20, 2, 5, "synchronous_mode: null", ""));
    }

    void startGroupWithBackups(int group, int size) {
        startGroup(
                group,
                size,
                node -> {
                    try {
                        node.writeConfig(
                                TestRepository.withBackups(Files.readString(node.config()), node));
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
    }

    void startGroup(int group, int size) {
        startGroup(group, size, _ -> {});
    }

    private void startGroup(int group, int size, Consumer<TestNode> prepare) {
        List<TestNode> nodes = new ArrayList<>();
        for (int i = 1; i <= size; i++) {
            TestNode node = cluster.addNode("g" + group + "n" + i);
            assign(node, group);
            prepare.accept(node);
            node.start();
            nodes.add(node);
        }
        groups.put(group, nodes);
    }

    /** Loses all machines and etcd, and starts one new member for each group, on other ports. */
    void recoverTo(String restorePoint) throws IOException {
        cluster.nodes.forEach(TestNode::end);
        cluster.etcd.kill(0);
        cluster.etcd.restartEmpty();
        for (int group : List.copyOf(groups.keySet())) {
            TestNode node = cluster.addNode("new" + group);
            assign(node, group);
            node.writeConfig(
                    RecoveryManual.applied(
                            "Recover the cluster",
                            TestRepository.withBackups(Files.readString(node.config()), node),
                            "restore_point: '" + restorePoint + "'"));
            node.start();
            groups.put(group, List.of(node));
        }
    }

    void assign(TestNode node, int group) {
        node.writeConfig(cluster.yaml(node) + "citus: {database: shop, group: " + group + "}\n");
    }

    List<TestNode> nodes(int group) {
        return groups.getOrDefault(group, List.of());
    }

    TestNode leader(int group) {
        return nodes(group).stream().filter(TestNode::leads).findFirst().orElseThrow();
    }

    /** Connects to the coordinator's primary, as an application would. */
    Connection connect() throws SQLException {
        String hosts =
                nodes(0).stream()
                        .map(node -> "127.0.0.1:" + node.pgPort)
                        .collect(Collectors.joining(","));
        return DriverManager.getConnection(
                "jdbc:postgresql://"
                        + hosts
                        + "/shop?targetServerType=primary&hostRecheckSeconds=0&socketTimeout=120",
                "postgres",
                TestNode.PASSWORD);
    }

    /** The first column of all rows. */
    List<String> sql(String sql) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            List<String> values = new ArrayList<>();
            if (statement.execute(sql)) {
                try (ResultSet rows = statement.getResultSet()) {
                    while (rows.next()) {
                        values.add(rows.getString(1));
                    }
                }
            }
            return values;
        }
    }

    /** Waits until pg_dist_node names every node in its role, and each standby may take over. */
    void awaitRegistered() {
        await(
                "pg_dist_node to name every node",
                () -> {
                    Set<String> expected = new TreeSet<>();
                    for (int group : groups.keySet()) {
                        TestNode leader = leader(group);
                        for (TestNode node : nodes(group)) {
                            if (node != leader
                                    && !(node.streamsFrom(leader)
                                            && node.status("/quorum") == 200)) {
                                return false;
                            }
                            expected.add(
                                    group
                                            + " 127.0.0.1 "
                                            + node.pgPort
                                            + (node == leader ? " primary t" : " secondary t"));
                        }
                    }
                    return leader(0).status("/citus") == 200
                            && expected.equals(
                                    new TreeSet<>(
                                            sql(
                                                    "SELECT concat_ws(' ', groupid, nodename, nodeport, noderole, metadatasynced OR noderole = 'secondary') FROM pg_dist_node")));
                });
    }

    void await(String what, Await.Condition condition) {
        Await.until(what, LIMIT, condition, this::describe);
    }

    String describe() {
        return cluster.describe();
    }

    @Override
    public void close() {
        cluster.close();
    }
}
