package io.kumki.agent.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.files.WalScan;
import io.kumki.agent.postgres.files.WalScan.Step;
import io.kumki.dcs.cluster.Lsn;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * A report delays the synchronous standby's replay, its disk damages WAL that it has confirmed, and
 * the primary is lost.
 */
class DamagedWalIT {

    private static final TestCluster.Settings SETTINGS =
            new TestCluster.Settings(20, 2, 5, "synchronous_mode: true", "");
    private static final int PAGE_BYTES = 8192;
    private static final long SEGMENT_BYTES = 16L << 20;

    @Test
    void anotherStandbySendsTheWalAgain() throws Exception {
        try (TestCluster cluster = TestCluster.start(3, SETTINGS)) {
            TestNode old = cluster.leader();
            TestNode damaged = synchronous(cluster);
            TestNode other =
                    cluster.others(old).stream()
                            .filter(node -> !node.equals(damaged))
                            .findFirst()
                            .orElseThrow();
            Optional<Long> otherPostmaster = other.postmaster();
            try (Connection _ = damage(cluster, damaged)) {
                other.awaitReplayOf(old);

                cluster.killAndExpire(old);

                TestNode next = cluster.awaitLeaderOtherThan(old, TestCluster.HEALTHY);
                assertThat(next.query("SELECT count(*) FROM orders")).isEqualTo("100");
                assertThat(damaged.logText()).contains("not promoted, because its WAL is damaged");
                other.awaitReplayOf(next);
                assertThat(other.postmaster()).as("no rewind").isEqualTo(otherPostmaster);
            }
        }
    }

    @Test
    void withoutAnotherCopyOnlyAnOperatorAcceptsTheLoss() throws Exception {
        try (TestCluster cluster = TestCluster.start(2, SETTINGS)) {
            TestNode old = cluster.leader();
            readsIntactWal(old);
            TestNode damaged = synchronous(cluster);
            try (Connection _ = damage(cluster, damaged)) {
                cluster.killAndExpire(old);

                cluster.awaitDecision(damaged, "election.damaged-wal");
                assertThat(damaged.query("SELECT pg_is_in_recovery()")).isEqualTo("t");
                assertThat(damaged.json("/patroni").path("unable").asText())
                        .contains("its WAL is damaged");

                damaged.send("POST", "/failover", "{\"candidate\": \"" + damaged.name + "\"}");

                assertThat(
                                cluster.awaitLeader(TestCluster.HEALTHY)
                                        .query("SELECT count(*) FROM orders"))
                        .isEqualTo("0");
                InProcessCtl ctl = new InProcessCtl(damaged);
                Await.until(
                        "the loss in kumkictl why",
                        TestCluster.HEALTHY,
                        () ->
                                ctl.exits(0, "why")
                                        .replaceAll("\\s+", " ")
                                        .contains(
                                                "were lost, because the WAL of "
                                                        + damaged.name
                                                        + " was damaged"),
                        cluster::describe);
            }
        }
    }

    /**
     * Across pages and a segment switch. A record that ends beyond the received page is incomplete,
     * and no damage.
     */
    private static void readsIntactWal(TestNode primary) throws Exception {
        Lsn at = Lsn.parse(primary.query("SELECT pg_current_wal_lsn()"));
        primary.execute("CREATE TABLE before_switch AS SELECT generate_series(1, 5000)");
        primary.execute("SELECT pg_switch_wal()");
        Lsn end =
                Lsn.parse(
                        primary.query(
                                "SELECT pg_logical_emit_message(false, 'x', repeat('x', 50000))"));
        primary.execute("CREATE TABLE after_message ()");
        var source =
                new WalScan.Source(
                        primary.data().resolve("pg_wal"), PAGE_BYTES, SEGMENT_BYTES, 1, List.of());
        Lsn last = at;
        try (WalScan scan = new WalScan(source, end)) {
            while (scan.next(at) instanceof Step.Valid(Lsn next)) {
                last = at;
                at = next;
            }
        }
        assertThat(at).isEqualTo(end);
        long page = (end.bytes() / PAGE_BYTES - 1) * PAGE_BYTES;
        try (WalScan toPage = new WalScan(source, new Lsn(page));
                WalScan intoPage = new WalScan(source, new Lsn(page - 8))) {
            assertThat(toPage.next(last)).isEqualTo(new Step.Incomplete());
            assertThat(intoPage.next(last)).isInstanceOf(Step.Damaged.class);
        }
    }

    private static TestNode synchronous(TestCluster cluster) {
        SyncAgreement.await(cluster, 1);
        return Await.value(
                "a synchronous standby",
                TestCluster.HEALTHY,
                () ->
                        cluster.nodes.stream()
                                .filter(node -> node.status("/sync") == 200)
                                .findFirst(),
                cluster::describe);
    }

    /** Returns the session that blocks the replay. */
    private static Connection damage(TestCluster cluster, TestNode standby) throws Exception {
        TestNode primary = cluster.leader();
        standby.execute("ALTER SYSTEM SET max_standby_streaming_delay = -1");
        standby.query("SELECT pg_reload_conf()");
        primary.execute("CREATE TABLE report (); CREATE TABLE orders (i int)");
        standby.awaitReplayOf(primary);
        Connection report = standby.connect();
        try (Statement statement = report.createStatement()) {
            statement.execute("BEGIN; LOCK report IN ACCESS SHARE MODE");
        }
        primary.execute("TRUNCATE report");
        // longer than PostgreSQL reads ahead
        primary.execute("CREATE TABLE filler AS SELECT generate_series(1, 30000)");
        String[] place =
                primary.query(
                                "SELECT file_name || ' ' || file_offset FROM pg_walfile_name_offset(pg_current_wal_lsn() - 500000)")
                        .split(" ", 2);
        primary.execute("INSERT INTO orders SELECT generate_series(1, 100)");
        try (FileChannel segment =
                FileChannel.open(
                        standby.data().resolve("pg_wal").resolve(place[0]),
                        StandardOpenOption.WRITE)) {
            segment.write(
                    ByteBuffer.wrap("X".repeat(64).getBytes(UTF_8)), Long.parseLong(place[1]));
        }
        return report;
    }
}
