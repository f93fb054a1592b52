package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What a planned stop keeps: unlogged tables, the timeline, and WAL that the archive lacks. */
class PlannedStopIT {

    private static final Duration LIMIT = Duration.ofSeconds(60);

    @Test
    void aStopLosesNothingAndEndsEvenIfTheServerIsFrozen() throws Exception {
        try (TestCluster cluster =
                TestCluster.prepare(2, new TestCluster.Settings(20, 1, 3, "", ""))) {
            TestNode first = cluster.nodes.get(0);
            TestNode second = cluster.nodes.get(1);
            Path archive = cluster.home().resolve("archive");
            first.start();
            cluster.awaitLeader(LIMIT);
            first.execute("ALTER SYSTEM SET archive_mode = on");
            first.execute("ALTER SYSTEM SET archive_command = 'cp %p " + archive + "/%f'");

            resumesAsPrimary(cluster, first);
            second.start();
            cluster.awaitHealthy();
            archivesAsStandby(cluster, first, second, archive);

            second.freezeServer();
            TestNode.signal("TERM", second.agentPid());
            assertThat(cluster.awaitLeaderOtherThan(second, LIMIT)).isSameAs(first);
            assertThat(second.logText()).contains("shutdown makes no progress");
        }
    }

    private static void resumesAsPrimary(TestCluster cluster, TestNode node) throws Exception {
        node.execute("CREATE UNLOGGED TABLE scratch AS SELECT 1");
        node.execute("REVOKE ALL ON FUNCTION pg_read_binary_file(text) FROM rewinder");
        node.stop();
        node.start();
        cluster.awaitLeader(LIMIT);

        assertThat(node.query("SELECT count(*) FROM scratch")).isEqualTo("1");
        assertThat(node.query("SELECT pg_walfile_name(pg_current_wal_lsn())"))
                .startsWith("00000001");
        Await.until(
                "the rewind role's grant",
                LIMIT,
                () ->
                        node.query(
                                        "SELECT has_function_privilege('rewinder', 'pg_read_binary_file(text)', 'EXECUTE')")
                                .equals("t"),
                cluster::describe);
    }

    /**
     * The archive is down during the switchover, and returns after the standby has recycled a
     * segment.
     */
    private static void archivesAsStandby(
            TestCluster cluster, TestNode old, TestNode next, Path archive) throws Exception {
        List<String> segments = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            old.execute("CREATE TABLE t" + i + " ()");
            segments.add(old.query("SELECT pg_walfile_name(pg_switch_wal())"));
        }
        old.execute("CREATE TABLE last ()");
        Await.until(
                "the standby's WAL",
                LIMIT,
                () -> next.query("SELECT to_regclass('last') IS NOT NULL").equals("t"),
                cluster::describe);
        new InProcessCtl(old).exits(0, "switchover --force --candidate " + next.name);
        Await.until(
                "the report of the gap",
                LIMIT,
                () -> old.logText().contains("can't archive its last WAL"),
                cluster::describe);
        Path wal = old.data().resolve("pg_wal");
        Path recycled =
                Files.move(wal.resolve(segments.getFirst()), cluster.home().resolve("recycled"));
        Files.delete(wal.resolve("archive_status").resolve(segments.getFirst() + ".ready"));

        Files.createDirectory(archive);

        Await.until(
                "the end of the backlog",
                LIMIT,
                () -> Files.notExists(wal.resolve("kumki_unarchived")),
                cluster::describe);
        assertThat(segments).allMatch(segment -> Files.exists(archive.resolve(segment)));
        assertThat(Files.mismatch(recycled, archive.resolve(segments.getFirst()))).isNegative();
        cluster.awaitHealthy();
    }

    @Test
    void withoutEtcdTheAgentDoesNotWaitForItsRetryTimeout() throws Exception {
        try (TestCluster cluster =
                TestCluster.start(1, new TestCluster.Settings(900, 1, 400, "", ""))) {
            TestNode node = cluster.nodes.getFirst();
            cluster.etcd.freeze(0);

            assertThat(node.stop()).isZero();
            assertThat(node.postmaster()).isEmpty();
        }
    }
}
