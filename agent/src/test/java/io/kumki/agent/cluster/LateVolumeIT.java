package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.files.CoveredServerMarker;
import io.kumki.agent.postgres.files.ProcessIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A member's volume is mounted after its agent has made and started a copy below the mount. The
 * volume lacks the last 100 rows.
 */
class LateVolumeIT {

    private static final String MARKED = "was mounted or moved over a running server";

    private TestCluster cluster;
    private TestNode other;
    private TestNode late;
    private Path volume;
    private ProcessIdentity below;

    @BeforeEach
    void startBelowTheMount() throws Exception {
        cluster =
                TestCluster.start(
                        2, new TestCluster.Settings(20, 1, 5, "synchronous_mode: true", ""));
        other = cluster.leader();
        late = cluster.others(other).getFirst();
        other.execute("CREATE TABLE orders (id int)");
        Await.until(
                "the table",
                TestCluster.HEALTHY,
                () -> late.query("SELECT count(*) FROM orders").equals("0"),
                cluster::describe);
        late.stop();
        cluster.awaitShownAsStopped(late);
        volume = Files.move(late.data(), late.dir.resolve("volume"));
        other.execute(
                "SET synchronous_commit = local; INSERT INTO orders SELECT generate_series(1, 100)");
        late.start();
        cluster.awaitHealthy();
        below = ProcessIdentity.of(late.postmaster().orElseThrow()).orElseThrow();
    }

    @AfterEach
    void end() {
        if (below != null && below.alive()) {
            TestNode.signal("QUIT", below.pid());
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void aStandbyIsKilledInMaintenanceModeTooAndTheVolumeWaitsForAnOperator() throws Exception {
        new InProcessCtl(other).exits(0, "pause it --wait");

        mountAtOnce();

        assertThatNoServerRuns();
        new InProcessCtl(other).exits(0, "resume it --wait");
        reinitialize();
        assertThat(late.data().resolve(CoveredServerMarker.NAME)).doesNotExist();
    }

    @Test
    void aPrimaryIsKilledAndTheOtherMemberTakesOverWithAllRows() throws Exception {
        awaitSynchronous(late);
        new InProcessCtl(other).exits(0, "switchover it --force --candidate " + late.name);
        awaitSynchronous(other);
        late.execute("INSERT INTO orders VALUES (101)");

        mountAtOnce();

        assertThatNoServerRuns();
        cluster.awaitLeaderOtherThan(late, TestCluster.HEALTHY);
        assertThat(other.query("SELECT count(*) FROM orders")).isEqualTo("101");
    }

    @Test
    void aControlFileThatWasOverwrittenUnseenIsNeverStarted() throws Exception {
        late.freezeAgent();
        mount();
        TestNode.signal("INT", below.pid());
        assertThat(below.endsWithin(TestCluster.HEALTHY)).isTrue();

        late.thawAgent();

        cluster.awaitDecision(late, "pg_wal lacks the last checkpoint");
        assertThat(late.postmaster()).isEmpty();
        reinitialize();
    }

    /** As with a mount, the server keeps its working directory. */
    private void mount() throws IOException {
        Files.move(late.data(), late.dir.resolve("below-mount"));
        Files.move(volume, late.data());
    }

    /** The agent must not look between the two renames. */
    private void mountAtOnce() throws IOException {
        late.freezeAgent();
        mount();
        late.thawAgent();
    }

    private void assertThatNoServerRuns() {
        cluster.awaitDecision(late, MARKED);
        assertThat(below.alive()).isFalse();
        assertThat(late.postmaster()).isEmpty();
    }

    private void reinitialize() throws SQLException {
        new InProcessCtl(other).exits(0, "reinit it " + late.name + " --force --wait");
        cluster.awaitHealthy();
        assertThat(late.query("SELECT count(*) FROM orders")).isEqualTo("100");
    }

    private void awaitSynchronous(TestNode standby) {
        Await.until(
                "a synchronous standby",
                TestCluster.HEALTHY,
                () -> standby.status("/sync") == 200,
                cluster::describe);
    }
}
