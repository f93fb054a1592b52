package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.files.EarlierCopyMarker;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** An operator puts an earlier snapshot of the leader's data in its place. */
class SnapshotIT {

    private static final TestCluster.Settings SYNCHRONOUS =
            new TestCluster.Settings(20, 1, 5, "synchronous_mode: true", "");

    @Test
    void aSnapshotThatWasStartedByHandNeverLeads() throws Exception {
        try (TestCluster cluster = TestCluster.start(2, SYNCHRONOUS)) {
            TestNode leader = cluster.leader();
            TestNode standby = cluster.others(leader).getFirst();
            InProcessCtl ctl = new InProcessCtl(leader);
            startSnapshotByHand(cluster, leader, standby);

            ctl.exits(0, "resume");
            leader.killAgent();
            leader.start();
            cluster.awaitDecision(leader, "data.earlier-copy");
            standby.start();
            assertThat(cluster.awaitLeader(TestCluster.HEALTHY)).isSameAs(standby);
            cluster.awaitHealthy();
            assertThat(leader.query("SELECT count(*) FROM orders")).isEqualTo("100");
            assertThat(leader.data().resolve(EarlierCopyMarker.NAME)).doesNotExist();
        }
    }

    @Test
    void theStepsInTheMarkerMakeTheSnapshotLead() throws Exception {
        try (TestCluster cluster = TestCluster.start(2, SYNCHRONOUS)) {
            TestNode leader = cluster.leader();
            TestNode standby = cluster.others(leader).getFirst();
            InProcessCtl ctl = new InProcessCtl(leader);
            startSnapshotByHand(cluster, leader, standby);

            standby.pgCtl("stop");
            Files.delete(leader.data().resolve(EarlierCopyMarker.NAME));
            ctl.exits(0, "resume");
            cluster.awaitDecision(leader, "election.earlier-copy");
            ctl.exits(0, "failover --force --candidate " + leader.name);
            Files.move(standby.data(), standby.dir.resolve("given-up"));
            standby.start();

            cluster.awaitHealthy();
            assertThat(cluster.leader()).isSameAs(leader);
            assertThat(standby.query("SELECT to_regclass('orders') IS NULL")).isEqualTo("t");
        }
    }

    /** The snapshot lacks the table {@code orders}. Afterwards the standby's agent is down. */
    private static void startSnapshotByHand(TestCluster cluster, TestNode leader, TestNode standby)
            throws Exception {
        InProcessCtl ctl = new InProcessCtl(leader);
        Path snapshot = leader.dir.resolve("snapshot");
        ctl.exits(0, "wait --timeout 90");
        takeSnapshot(leader, snapshot);
        leader.execute("SELECT pg_switch_wal()");
        leader.execute("CREATE TABLE orders AS SELECT generate_series(1, 100) AS id");
        ctl.exits(0, "pause --wait");
        leader.pgCtl("stop");
        cluster.awaitDecision(leader, "pause.leaves-server-stopped");
        standby.killAgent();

        Files.move(leader.data(), leader.dir.resolve("real"));
        Files.move(snapshot, leader.data());
        leader.pgCtl("--no-wait", "start");

        cluster.awaitDecision(leader, "data.earlier-copy");
        assertThat(leader.postmaster()).isEmpty();
    }

    /** The server is idle and the agent frozen, so no file changes during the copy. */
    private static void takeSnapshot(TestNode node, Path snapshot) throws Exception {
        node.execute("CHECKPOINT");
        node.freezeAgent();
        run(List.of("cp", "-a", node.data().toString(), snapshot.toString()));
        node.thawAgent();
        Files.delete(snapshot.resolve("postmaster.pid"));
    }

    private static void run(List<String> command) {
        Tools.Result result = Tools.run(Duration.ofSeconds(60), command);
        assertThat(result.exitCode()).as(result.output()).isZero();
    }
}
