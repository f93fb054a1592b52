package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** One cluster with {@code fast_failover}, a slow archive, and much WAL since its checkpoint. */
class BusyIT {

    private static final Duration LIMIT = Duration.ofSeconds(120);

    /** Each takes the slow archive a second, so a step that waited for all would be noticed. */
    private static final int BACKLOG = 60;

    private TestCluster cluster;
    private TestRepository repository;

    @Test
    void nothingWaitsForHousekeepingAndTheArchiveStaysWhole() throws Exception {
        String settings = "synchronous_mode: true";
        try (TestCluster prepared =
                TestCluster.prepare(3, new TestCluster.Settings(20, 2, 5, settings, ""))) {
            cluster = prepared;
            repository = new TestRepository(cluster);
            cluster.nodes.forEach(TestNode::start);
            cluster.awaitHealthy();
            TestNode first = cluster.leader();
            TestRepository.awaitBackups(first, 1);
            SyncAgreement.await(cluster, 1);
            first.execute("CREATE TABLE rows (id int)");

            writeBacklog(first, 1);
            reportsAnOldBacklog(first);
            restartsBeforeItHasArchived(first);
            TestNode second = handsOverAfterACrash(first);
            TestNode third = archivesWhatADeadPrimaryLeft(second);

            third.execute("INSERT INTO rows VALUES (4)");
            third.execute("SELECT pg_switch_wal()");
            await("the last segment", () -> TestRepository.dueSegments(third) == 0);
            assertThat(third.json("/backups")).as("no backup follows a promotion").hasSize(1);
            restoresEveryRow();
        }
    }

    private void writeBacklog(TestNode primary, int id) throws Exception {
        repository.slowDown();
        primary.execute("INSERT INTO rows VALUES (" + id + ")");
        primary.execute(
                "SELECT pg_logical_emit_message(false, 'a', 'b'), pg_switch_wal() FROM generate_series(1, "
                        + BACKLOG
                        + ")");
        primary.execute("SELECT pg_logical_emit_message(true, 'a', 'b')");
    }

    private void reportsAnOldBacklog(TestNode primary) throws Exception {
        FileTime old = FileTime.from(Instant.now().minusSeconds(300));
        try (Stream<Path> marks = Files.list(primary.data().resolve("pg_wal/archive_status"))) {
            marks.forEach(mark ->
                    assertThat(
                                    mark.toFile().setLastModified(old.toMillis())
                                            || Files.notExists(mark))
                            .isTrue());
        }

        await(
                "a finding",
                () ->
                        primary.json("/verdict")
                                .toString()
                                .contains("the archive is 5 minutes behind"));
        assertThat(primary.json("/verdict").at("/estimated_seconds/failover").asDouble())
                .isBetween(3.0, 20.0);
    }

    private void restartsBeforeItHasArchived(TestNode primary) throws Exception {
        String names = primary.query("SHOW synchronous_standby_names");
        int logged = primary.logText().length();

        assertThat(primary.send("POST", "/restart", "{}").orElseThrow().statusCode())
                .isEqualTo(200);

        assertThat(TestRepository.dueSegments(primary)).isGreaterThan(1);
        SyncAgreement.await(cluster, 1);
        assertThat(primary.query("SHOW synchronous_standby_names")).isEqualTo(names);
        assertThat(primary.logText().substring(logged))
                .doesNotContain("the synchronous standbys have changed");
    }

    /** The old primary rejoins with a backlog, and archives it afterwards. */
    private TestNode handsOverAfterACrash(TestNode old) throws Exception {
        writeBacklog(old, 2);
        plantDistantSegment(old);

        old.killPostmaster();

        TestNode next = cluster.awaitLeaderOtherThan(old, LIMIT);
        assertThat(old.logText()).contains("crash recovery would take about");
        await("the rejoin", () -> old.streamsFrom(next));
        assertThat(old.data().resolve("pg_wal/kumki_unarchived")).isDirectory();
        repository.repair();
        await(
                "the end of its backlog",
                () -> Files.notExists(old.data().resolve("pg_wal/kumki_unarchived")));
        cluster.awaitHealthy();
        SyncAgreement.await(cluster, 1);
        return next;
    }

    /** The agent takes it for the end of 4 GB of WAL, which the test needn't write then. */
    private static void plantDistantSegment(TestNode node) throws IOException {
        ByteBuffer segment =
                ByteBuffer.allocate(1 << 20).order(ByteOrder.nativeOrder()).putLong(8, 1L << 32);
        Files.write(node.data().resolve("pg_wal/000000010000000100000000"), segment.array());
    }

    private TestNode archivesWhatADeadPrimaryLeft(TestNode dead) throws Exception {
        writeBacklog(dead, 3);
        assertThat(TestRepository.dueSegments(dead)).isGreaterThan(1);

        dead.killAll();

        TestNode next = cluster.awaitLeaderOtherThan(dead, LIMIT);
        repository.repair();
        await(
                "the successor's uploads",
                () ->
                        next.logText()
                                .contains(
                                        "archived the WAL that the former primary hadn't archived"));
        return next;
    }

    private void restoresEveryRow() throws Exception {
        TestNode copy = new TestNode("restored", cluster.home());
        try {
            repository.restore(repository.latestBackup(), copy);
            assertThat(copy.query("SELECT string_agg(id::text, ',' ORDER BY id) FROM rows"))
                    .isEqualTo("1,2,3,4");
        } finally {
            copy.end();
        }
    }

    private void await(String what, Await.Condition condition) {
        Await.until(what, LIMIT, condition, cluster::describe);
    }
}
