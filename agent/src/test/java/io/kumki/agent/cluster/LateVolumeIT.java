package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** A member's volume is mounted after its agent has made and started a copy below the mount. */
class LateVolumeIT {

    @Test
    void aVolumeWhoseControlFileWasOverwrittenIsNeverStarted() throws Exception {
        try (TestCluster cluster = TestCluster.start(2, TestCluster.Settings.USUAL)) {
            TestNode leader = cluster.leader().orElseThrow();
            TestNode late = cluster.others(leader).getFirst();
            leader.execute("CREATE TABLE orders (id int)");
            Await.until(
                    "the table",
                    TestCluster.HEALTHY,
                    () -> late.query("SELECT count(*) FROM orders").equals("0"),
                    cluster::describe);
            late.stop();
            Path volume = Files.move(late.data(), late.dir.resolve("volume"));
            leader.execute("INSERT INTO orders SELECT generate_series(1, 100)");
            late.start();
            cluster.awaitHealthy();
            long below = late.postmaster().orElseThrow();

            // as with a mount, the server keeps its working directory
            late.freezeAgent();
            Files.move(late.data(), late.dir.resolve("below-mount"));
            Files.move(volume, late.data());
            TestNode.signal("INT", below);
            Await.until(
                    "the end of the server below the mount",
                    TestCluster.HEALTHY,
                    () -> !Files.exists(late.dir.resolve("below-mount/postmaster.pid")),
                    cluster::describe);
            late.thawAgent();

            cluster.awaitDecision(late, "pg_wal lacks the last checkpoint");
            assertThat(late.postmaster()).isEmpty();
            new InProcessCtl(leader).exits(0, "reinit it " + late.name + " --force --wait");
            cluster.awaitHealthy();
            assertThat(late.query("SELECT count(*) FROM orders")).isEqualTo("100");
        }
    }
}
