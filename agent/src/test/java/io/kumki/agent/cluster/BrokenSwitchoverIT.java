package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** In maintenance mode, the leader fails after a switchover was requested. */
class BrokenSwitchoverIT {

    private static final String REQUEST = "/service/it/failover";

    @Test
    void theSwitchoverIsCancelledAndNoMemberIsPromoted() throws Exception {
        try (TestCluster cluster = TestCluster.start(2, TestCluster.Settings.USUAL)) {
            TestNode leader = cluster.leader().orElseThrow();
            TestNode candidate = cluster.others(leader).getFirst();
            new InProcessCtl(candidate).exits(0, "pause --wait");

            leader.killAll();
            request(cluster, leader, candidate);
            leader.start();
            cluster.awaitDecision(leader, "pause.crash-cancels-switchover");
            assertCancelled(cluster, candidate);

            new InProcessCtl(candidate).exits(0, "restart it " + leader.name + " --force");
            cluster.awaitHealthy();
            assertThat(cluster.leader()).containsSame(leader);

            leader.killAll();
            request(cluster, leader, candidate);
            cluster.etcd.expireLeaseOf("/service/it/members/" + leader.name);
            cluster.awaitDecision(candidate, "election.cancels-switchover");
            assertCancelled(cluster, candidate);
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
