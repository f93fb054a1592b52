package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** In maintenance mode, the leader fails after a switchover was requested. */
class BrokenSwitchoverIT {

    private static final String REQUEST = "/service/it/failover";

    @Test
    void theSwitchoverIsCancelledAndNoMemberIsPromoted() throws Exception {
        // the lease must outlast the restart of the agent
        try (TestCluster cluster = TestCluster.start(2, TestCluster.Settings.USUAL.withTtl(120))) {
            TestNode leader = cluster.leader();
            TestNode candidate = cluster.others(leader).getFirst();
            new InProcessCtl(candidate).exits(0, "pause --wait");

            leader.killAll();
            request(cluster, leader, candidate);
            leader.start();
            cluster.awaitDecision(leader, "pause.crash-cancels-switchover");
            assertCancelled(cluster, candidate);

            new InProcessCtl(candidate).exits(0, "restart it " + leader.name + " --force");
            cluster.awaitHealthy();
            assertThat(cluster.leader()).isSameAs(leader);

            leader.killAll();
            request(cluster, leader, candidate);
            cluster.expireLeaseOf(leader);
            cluster.awaitDecision(candidate, "election.cancels-switchover");
            assertCancelled(cluster, candidate);
        }
    }

    /** The leader can't hand over without etcd, so the operator uses the server again. */
    @Test
    void commitsAfterAnOperatorsStartAreKept() throws Exception {
        try (TestCluster cluster =
                TestCluster.prepare(2, TestCluster.Settings.USUAL.withTtl(120))) {
            TestNode leader = cluster.nodes.getFirst();
            TestNode candidate = cluster.nodes.getLast();
            Path hold = leader.dir.resolve("hold");
            String waits = "sh -c 'while test -f %s; do sleep 0.1; done'".formatted(hold);
            leader.set("postgresql.before_stop", waits);
            leader.start();
            cluster.awaitLeader(TestCluster.HEALTHY);
            candidate.start();
            cluster.awaitHealthy();
            new InProcessCtl(candidate).exits(0, "pause --wait");

            Files.createFile(hold);
            request(cluster, leader, candidate);
            cluster.awaitDecision(leader, "switchover.stops-primary");
            cluster.etcd.freeze(0);
            try {
                cluster.awaitDecision(leader, "store.paused-keeps-everything");
                Files.delete(hold);
                Await.until(
                        "the end of the stop",
                        TestCluster.HEALTHY,
                        () -> leader.logText().contains("stopped after"),
                        leader::logTail);
                // the next turn sees the stopped server, and then waits for etcd
                long turns = leader.turns();
                Await.until(
                        "the end of this turn",
                        TestCluster.HEALTHY,
                        () -> leader.turns() > turns,
                        leader::logTail);
                // without WAL senders, the candidate doesn't get the commit
                leader.pgCtl("-o", "-c max_wal_senders=0", "start");
                leader.execute("CREATE TABLE kept (id int)");
                leader.pgCtl("stop");
            } finally {
                cluster.etcd.thaw(0);
            }

            Await.until(
                    "the end of the switchover",
                    TestCluster.HEALTHY,
                    () -> !cluster.etcd.ctl("get", REQUEST).contains(candidate.name),
                    cluster::describe);
            assertCancelled(cluster, candidate);
            cluster.awaitDecision(leader, "switchover.stop-failed");
        }
    }

    /** Written directly, as if it had been accepted just before the leader failed. */
    private static void request(TestCluster cluster, TestNode leader, TestNode candidate) {
        cluster.etcd.ctl(
                "put",
                REQUEST,
                "{\"leader\":\"" + leader.name + "\",\"member\":\"" + candidate.name + "\"}");
    }

    private static void assertCancelled(TestCluster cluster, TestNode candidate)
            throws SQLException {
        assertThat(cluster.etcd.ctl("get", REQUEST)).doesNotContain(candidate.name);
        long turns = candidate.turns();
        Await.until(
                "two loop iterations",
                TestCluster.HEALTHY,
                () -> candidate.turns() >= turns + 2,
                cluster::describe);
        assertThat(candidate.query("SELECT pg_is_in_recovery()")).isEqualTo("t");
    }
}
