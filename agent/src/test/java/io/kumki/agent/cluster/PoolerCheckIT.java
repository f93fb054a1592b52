package io.kumki.agent.cluster;

import static io.kumki.agent.cluster.TestPoolers.query;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.dcs.TimeLimit;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * 16 clients through three poolers. The first member has the system's PgBouncer, and the others
 * Debian 13's.
 */
@Timeout(1800)
class PoolerCheckIT {

    private static final int CLIENTS = 16;
    private static final int SWITCHOVERS = Integer.getInteger("kumki.pooler.switchovers", 2);
    private static final int RESTARTS = Math.ceilDiv(SWITCHOVERS, 4);

    private TestCluster cluster;
    private TestPoolers poolers;

    @AfterEach
    void end() {
        cluster.close();
    }

    /** Also shows that the same load does notice a switchover without the hold. */
    @Test
    @Tag("manual")
    void asynchronous() throws Exception {
        start("");
        plannedStops("asynchronous");
        for (TestNode node : cluster.nodes) {
            poolers.enable(node, program(node), "hold_timeout: 0");
            node.send("POST", "/reload", "");
        }
        try (Pgbench load = poolers.pgbench(CLIENTS)) {
            int rounds = 0;
            while (rounds < 20 && !load.output().contains("aborted")) {
                poolers.switchOver();
                rounds++;
            }
            Pgbench.Outcome outcome = load.finish();
            System.out.printf(
                    "pooler-check: without the hold, %s clients aborted in switchover %s%n",
                    outcome.abortedClients(), rounds);
            assertThat(outcome.abortedClients()).isPositive();
            assertThat(outcome.exitCodes()).contains(2);
        }
    }

    @Test
    void synchronous() throws Exception {
        start("synchronous_mode: true");
        plannedStops("synchronous");
        frozenPooler();
        killedPrimary();
    }

    private void start(String mode) throws Exception {
        cluster = TestCluster.prepare(3, new TestCluster.Settings(20, 2, 5, mode, ""));
        poolers = new TestPoolers(cluster);
        for (TestNode node : cluster.nodes) {
            poolers.enable(node, program(node));
            node.start();
            // the older version leads first, so that every database gets the login function
            cluster.awaitLeader(TestCluster.HEALTHY);
        }
        cluster.awaitHealthy();
        poolers.createApplication();
    }

    private static String program(TestNode node) {
        return "program: "
                + (node.name.equals("n1")
                        ? "/usr/sbin/pgbouncer"
                        : "/var/tmp/kumki-pgbouncer-new/pgbouncer");
    }

    private void frozenPooler() throws Exception {
        TestNode leader = cluster.awaitLeader(TestCluster.HEALTHY);
        TestNode standby = cluster.others(leader).getFirst();
        TestNode.signal("STOP", poolers.pid(standby));
        long began = System.nanoTime();
        assertThat(leader.send("POST", "/restart", "{}").orElseThrow().statusCode()).isEqualTo(200);
        TimeLimit.assertWithin(
                "a restart beside a frozen pooler",
                Duration.ofNanos(System.nanoTime() - began),
                Duration.ofSeconds(5));
        TestNode.signal("CONT", poolers.pid(standby));
        poolers.awaitLeadingTo(leader);
        try (Connection client = poolers.connect(standby)) {
            assertThat(query(client, "SELECT pg_is_in_recovery()")).isEqualTo("f");
        }
        cluster.awaitHealthy();
    }

    private void plannedStops(String mode) throws Exception {
        try (Pgbench load = poolers.pgbench(CLIENTS)) {
            for (int i = 0; i < SWITCHOVERS + RESTARTS; i++) {
                if (i < SWITCHOVERS) {
                    poolers.switchOver();
                } else {
                    poolers.restartPrimary();
                    cluster.awaitHealthy();
                }
                assertThat(load.output()).as(cluster::describe).doesNotContain("aborted");
            }
            Pgbench.Outcome outcome = load.finish().assertNoClientNoticed();
            try (Connection client = poolers.connect(cluster.nodes.getFirst())) {
                assertThat(query(client, "SELECT count(*) FROM pooled"))
                        .isEqualTo("" + outcome.transactions());
            }
            System.out.printf(
                    "pooler-check: %s, %s switchovers, %s restarts: %s transactions, 0 aborted clients, longest wait %s ms%n",
                    mode,
                    SWITCHOVERS,
                    RESTARTS,
                    outcome.transactions(),
                    outcome.longestWait().toMillis());
        }
    }

    /**
     * One session is frozen, so that its connection stays open like that of a machine without
     * power.
     */
    private void killedPrimary() throws Exception {
        TestNode old = cluster.awaitLeader(TestCluster.HEALTHY);
        TestNode survivor = cluster.others(old).getFirst();
        poolers.until(
                "a synchronous standby",
                () -> cluster.states().containsValue("sync_standby streaming"));
        try (Connection writer = poolers.connect(survivor);
                Connection stuck = poolers.connect(survivor)) {
            query(stuck, "BEGIN");
            long session = Long.parseLong(query(stuck, "SELECT pg_backend_pid()"));
            TestNode.signal("STOP", session);
            try {
                for (int i = 0; i < 100; i++) {
                    query(writer, "INSERT INTO pooled VALUES (-1)");
                }
                cluster.killAndExpire(old);
                poolers.awaitLeadingTo(cluster.awaitLeaderOtherThan(old, TestCluster.HEALTHY));
                assertThatThrownBy(() -> query(stuck, "COMMIT")).isInstanceOf(SQLException.class);
                assertThat(survivor.logText()).contains("still waiting for the former primary");
            } finally {
                ProcessHandle.of(session).ifPresent(ProcessHandle::destroyForcibly);
            }
        }
        for (TestNode node : cluster.others(old)) {
            try (Connection client = poolers.connect(node)) {
                query(client, "INSERT INTO pooled VALUES (-2)");
                assertThat(query(client, "SELECT count(*) FROM pooled WHERE n = -1"))
                        .isEqualTo("100");
            }
        }
        long abandoned = poolers.pid(old);
        Await.until(
                "the end of the pooler without an agent",
                Duration.ofSeconds(25),
                () -> ProcessIdentity.of(abandoned).isEmpty(),
                cluster::describe);
        System.out.println("pooler-check: a killed primary lost no row, and clients work again");
    }
}
