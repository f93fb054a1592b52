package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** etcd is restored from a backup whose leader has been replaced since. */
class EtcdRestoreIT {

    @Test
    void theRestoredLeaderKeyNeverMakesOldDataAPrimary() throws Exception {
        TestCluster.Settings settings =
                new TestCluster.Settings(20, 1, 3, "synchronous_mode: true", "");
        try (TestCluster cluster = TestCluster.start(2, settings)) {
            TestNode former = cluster.leader();
            TestNode successor = cluster.others(former).getFirst();
            InProcessCtl ctl = new InProcessCtl(successor);
            ctl.exits(0, "wait --timeout 90");
            Path backup = cluster.etcd.backup();
            former.freezeAgent();
            former.killPostmaster();
            // the lease runs out, because the frozen agent must find it ended by its own clock
            cluster.awaitLeaderOtherThan(former, TestCluster.HEALTHY);
            successor.execute("CREATE TABLE orders AS SELECT generate_series(1, 100) AS id");

            cluster.etcd.kill(0);
            cluster.etcd.restore(backup);
            former.thawAgent();

            // The rule's name begins with "recovery" while the server is stopped. It begins with
            // "leader" if the agent has first found etcd silent, and has started a standby.
            cluster.awaitDecision(former, ".not-synchronous-gives-up-lead");
            // the successor began the later timeline, so it needs no operator
            cluster.awaitHealthy();
            assertThat(cluster.leader()).isSameAs(successor);
            assertThat(successor.query("SELECT count(*) FROM orders")).isEqualTo("100");
        }
    }
}
