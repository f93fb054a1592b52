package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The real extension under a client that never pauses. {@code -Dkumki.citus.rounds=10} repeats each
 * fault.
 */
class CitusIT {

    private static final int ROUNDS = Integer.getInteger("kumki.citus.rounds", 1);

    @Test
    @Timeout(value = 40, unit = TimeUnit.MINUTES)
    void aDistributedTableSurvivesEveryChangeOfPrimary() throws Exception {
        try (CitusCluster citus = new CitusCluster()) {
            citus.startGroup(1, 2);
            citus.startGroup(0, 2);
            citus.awaitRegistered();
            citus.sql("CREATE TABLE orders (id bigint PRIMARY KEY)");
            citus.sql("SELECT create_distributed_table('orders', 'id', shard_count => 4)");
            citus.sql("INSERT INTO orders SELECT generate_series(1, 10000)");
            try (CitusClient client = new CitusClient(citus)) {
                growByOneGroup(citus);
                // in this mode Citus refuses the calls of a failover, unless the agent's session
                // overrides it
                citus.sql("ALTER DATABASE shop SET citus.metadata_sync_mode = nontransactional");
                for (int round = 0; round < ROUNDS; round++) {
                    planned(
                            citus,
                            client,
                            1,
                            "/switchover",
                            "{\"leader\": \"" + citus.leader(1).name + "\"}");
                }
                planned(citus, client, 2, "/restart", "{}");
                System.out.println(
                        "longest wait in planned changes: " + client.slowestMillis + " ms");
                for (int round = 0; round < ROUNDS; round++) {
                    kill(citus, client, 1);
                    kill(citus, client, 0);
                }
                System.out.println("acknowledged rows: " + client.acknowledged.size());
            }
            assertThat(citus.sql("SELECT count(*) FROM orders WHERE id <= 10000"))
                    .containsExactly("10000");
            dataOfAnotherGroupIsRefused(citus);
        }
    }

    private static void growByOneGroup(CitusCluster citus) throws SQLException {
        citus.startGroup(2, 1);
        citus.awaitRegistered();
        citus.sql("SELECT rebalance_table_shards()");
        assertThat(citus.sql("SELECT DISTINCT groupid FROM pg_dist_placement"))
                .containsExactlyInAnyOrder("1", "2");
    }

    private static void planned(
            CitusCluster citus, CitusClient client, int group, String path, String body) {
        client.awaitProgress();
        String started = startTime(citus.leader(group));

        assertThat(citus.leader(group).send("POST", path, body)).isPresent();

        citus.await("another primary", () -> !startTime(citus.leader(group)).equals(started));
        citus.awaitRegistered();
        client.awaitProgress();
        assertThat(client.failures).as(citus::describe).isEmpty();
    }

    private static String startTime(TestNode node) {
        return node.json("/patroni").path("postmaster_start_time").asText();
    }

    private static void kill(CitusCluster citus, CitusClient client, int group)
            throws SQLException {
        TestNode old = citus.leader(group);

        old.killAll();

        citus.await("a new leader of group " + group, () -> citus.leader(group) != old);
        citus.await(
                "reads without the old primary",
                () -> !citus.sql("SELECT max(id) FROM orders").isEmpty());
        old.start();
        citus.awaitRegistered();
        client.awaitProgress();
        Set<String> lost = new TreeSet<>(client.acknowledged);
        citus.sql("SELECT id FROM orders").forEach(lost::remove);
        assertThat(lost).isEmpty();
    }

    private static void dataOfAnotherGroupIsRefused(CitusCluster citus) {
        TestNode standby =
                citus.nodes(1).stream().filter(node -> !node.leads()).findFirst().orElseThrow();
        standby.stop();

        citus.assign(standby, 7);
        standby.start();

        citus.await("the agent to refuse", () -> !standby.agentLives());
        assertThat(standby.logText())
                .contains("citus.group = 7, but the data directory belongs to Citus group 1");
        assertThat(standby.postmaster()).isEmpty();
    }
}
