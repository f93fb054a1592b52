package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * The steps of docs/start/migrate.md on a synchronous cluster that Patroni 4 created, under a
 * writer.
 */
class MigrationIT {

    /** Users of Debian 13 move from this version, 4.0. {@link MixedClusterIT} has 4.1. */
    private static final Path PATRONI = Path.of("/var/cache/kumki/patroni-trixie/bin/patroni");

    private static final Duration LIMIT = TestCluster.HEALTHY;
    private static final TestCluster.Settings SYNCHRONOUS =
            new TestCluster.Settings(30, 1, 10, "synchronous_mode: true", "");

    @Test
    void toKumkiAndBackLosesNoRowAndRestartsNoServer() throws Exception {
        assumeTrue(
                Files.isExecutable(PATRONI),
                "Patroni 4 is missing: run tools/deps/fetch-patroni4 trixie");
        try (TestCluster cluster = TestCluster.prepare(3, SYNCHRONOUS)) {
            TestNode leader = cluster.nodes.getFirst();
            startPatroni(leader);
            cluster.awaitLeader(LIMIT);
            cluster.others(leader).forEach(MigrationIT::startPatroni);
            awaitSynchronous(cluster);
            leader.execute("CREATE TABLE rows (id bigint PRIMARY KEY)");
            List<Long> servers = postmasters(cluster);

            try (RowWriter writer = new RowWriter(List.of(leader))) {
                awaitMoreRows(cluster, writer);
                replaceAgents(cluster, TestNode::start);
                assertThat(cluster.nodes).allMatch(node -> node.json("/patroni").has("kumki"));
                awaitMoreRows(cluster, writer);

                replaceAgents(cluster, MigrationIT::startPatroni);
                assertThat(cluster.nodes).noneMatch(node -> node.json("/patroni").has("kumki"));
                awaitMoreRows(cluster, writer);
                writer.stop();

                System.out.printf(
                        "migration: %d rows, longest gap %d ms%n",
                        writer.acknowledgedRows(), writer.longestGapMs());
                assertThat(postmasters(cluster)).as(cluster::describe).isEqualTo(servers);
                assertThat(cluster.leader()).isSameAs(leader);
                writer.assertGapsWithin(Duration.ofSeconds(1));
                for (TestNode node : cluster.nodes) {
                    Await.until(
                            "all rows on " + node.name,
                            LIMIT,
                            () -> writer.missingOn(node).isEmpty(),
                            cluster::describe);
                }
            }
        }
    }

    /** Standbys first, the leader last. */
    private static void replaceAgents(TestCluster cluster, Consumer<TestNode> start) {
        setPause(cluster, true);
        for (TestNode node : cluster.nodes.reversed()) {
            assertThat(node.stop()).as(node::logTail).isZero();
            start.accept(node);
            Await.until(
                    "the new agent of " + node.name,
                    LIMIT,
                    () -> node.status("/health") == 200 && paused(node) && cluster.healthy(),
                    cluster::describe);
        }
        setPause(cluster, false);
        awaitSynchronous(cluster);
    }

    /** Waits for the member keys, as {@code kumkictl pause --wait} does. */
    private static void setPause(TestCluster cluster, boolean pause) {
        var answer = cluster.nodes.getFirst().send("PATCH", "/config", "{\"pause\":" + pause + "}");
        assertThat(answer.orElseThrow().statusCode()).isEqualTo(200);
        for (TestNode node : cluster.nodes) {
            Await.until(
                    node.name + " to confirm pause: " + pause,
                    LIMIT,
                    () ->
                            cluster.etcd
                                            .ctl("get", "/service/it/members/" + node.name)
                                            .contains("\"pause\":true")
                                    == pause,
                    cluster::describe);
        }
    }

    private static boolean paused(TestNode node) {
        return node.json("/patroni").path("pause").asBoolean();
    }

    private static void awaitSynchronous(TestCluster cluster) {
        Await.until(
                "a healthy cluster with a synchronous standby",
                LIMIT,
                () -> cluster.healthy() && cluster.states().containsValue("sync_standby streaming"),
                cluster::describe);
    }

    /** 150 rows take longer than one loop iteration of each agent. */
    private static void awaitMoreRows(TestCluster cluster, RowWriter writer) {
        int rows = writer.acknowledgedRows() + 150;
        Await.until(
                rows + " rows", LIMIT, () -> writer.acknowledgedRows() >= rows, cluster::describe);
    }

    private static List<Long> postmasters(TestCluster cluster) {
        return cluster.nodes.stream().map(node -> node.postmaster().orElseThrow()).toList();
    }

    private static void startPatroni(TestNode node) {
        node.start(List.of(PATRONI.toString(), node.config().toString()));
    }
}
