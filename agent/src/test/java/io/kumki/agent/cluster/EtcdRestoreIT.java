package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** etcd is restored from a backup whose leader has been replaced since. */
class EtcdRestoreIT {

    @Test
    void theRestoredLeaderKeyNeverMakesOldDataAPrimary() throws Exception {
        TestCluster.Settings settings =
                new TestCluster.Settings(
                        TestCluster.shortTtl(8), 1, 3, "synchronous_mode: true", "");
        try (TestCluster cluster = TestCluster.start(2, settings)) {
            cluster.leader().orElseThrow().execute("CREATE TABLE rows (id bigint)");

            failOverAndRestore(cluster, TestNode::thawAgent);
            failOverAndRestore(
                    cluster,
                    former -> {
                        former.killAgent();
                        former.start();
                    });
        }
    }

    /**
     * @param bringBack gives the former leader a working agent again
     */
    private static void failOverAndRestore(TestCluster cluster, Consumer<TestNode> bringBack)
            throws Exception {
        TestNode former = cluster.leader().orElseThrow();
        TestNode successor = cluster.others(former).getFirst();
        new InProcessCtl(former).exits(0, "wait --timeout 90");
        former.execute("TRUNCATE rows");
        Path backup = cluster.etcd.backup();
        former.freezeAgent();
        former.killPostmaster();
        cluster.awaitLeaderOtherThan(former, TestCluster.HEALTHY);

        try (RowWriter writer = new RowWriter(cluster.nodes)) {
            awaitMoreRows(cluster, writer);
            cluster.etcd.kill(0);
            cluster.etcd.restore(backup);
            assertThat(cluster.etcd.holds("/service/it/leader", former.name)).isTrue();
            Await.until(
                    "the key sync records the restore",
                    TestCluster.HEALTHY,
                    () -> cluster.etcd.ctl("get", "/service/it/sync").contains("set back"),
                    cluster::describe);
            bringBack.accept(former);

            // both servers were restarted, so neither can prove where its WAL ends
            Await.until(
                    "both members wait for an operator",
                    TestCluster.HEALTHY,
                    () -> cluster.nodes.stream().allMatch(EtcdRestoreIT::waitsAfterRestore),
                    cluster::describe);
            new InProcessCtl(successor).exits(0, "failover --force --candidate " + successor.name);
            cluster.awaitHealthy();
            awaitMoreRows(cluster, writer);
            writer.stop();
            assertThat(cluster.leader()).as(cluster::describe).containsSame(successor);
            assertThat(writer.missingOn(successor)).as(cluster::describe).isEmpty();
        }
    }

    private static boolean waitsAfterRestore(TestNode node) {
        return node.status("/decisions") == 200
                && node.json("/decisions")
                        .path(0)
                        .path("rule")
                        .asText()
                        .equals("election.set-back-waits");
    }

    private static void awaitMoreRows(TestCluster cluster, RowWriter writer) {
        int wanted = writer.acknowledgedRows() + 20;
        Await.until(
                "acknowledged rows",
                TestCluster.HEALTHY,
                () -> writer.acknowledgedRows() >= wanted,
                cluster::describe);
    }
}
