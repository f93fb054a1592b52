package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each release creates data and a backup, and stops. This build must then start with the same rows,
 * slots and settings, and restore that backup. In CI, {@link LastReleaseIT} covers the newest one.
 */
class StoredFormatsIT {

    /** It takes no backups, so its operator runs pgBackRest. */
    private static final String FIRST_RELEASE = "5d03d06";

    private static final String CONTENT =
            """
            SELECT concat_ws(' ', count(*), md5(string_agg(note, '' ORDER BY id)), current_setting('work_mem'),
                (SELECT system_identifier FROM pg_control_system()),
                (SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'kept'))
            FROM rows
            """;

    private final TestCluster cluster =
            TestCluster.prepare(
                    2,
                    new TestCluster.Settings(
                            30,
                            2,
                            5,
                            "synchronous_mode: true\nslots: {kept: {type: physical}}",
                            ""));
    private final TestNode first = cluster.nodes.getFirst();
    private final TestNode second = cluster.nodes.getLast();

    @AfterEach
    void end() {
        cluster.close();
    }

    @Test
    void theOldestFormatOpensWhole() throws Exception {
        opensWhole(FIRST_RELEASE);
    }

    @ParameterizedTest
    @Tag("release")
    @ValueSource(strings = {"0b86eb13", "da39bce4", "2a9aefd8", "8135d98e", "d3249631", "8f1bb2d8"})
    void eachLaterFormatOpensWhole(String commit) throws Exception {
        opensWhole(commit);
    }

    private void opensWhole(String commit) throws Exception {
        Path release = Path.of("/var/tmp/kumki-release-" + commit);
        assumeTrue(Files.exists(release), "NOT TESTED: run tools/deps/fetch-release " + commit);
        TestRepository repository = new TestRepository(cluster);
        List<String> files = new ArrayList<>();
        for (TestNode node : cluster.nodes) {
            files.add(Files.readString(node.config()));
            if (commit.equals(FIRST_RELEASE)) {
                archiveByHand(node);
            }
            node.startFrom(release);
            cluster.awaitLeader(TestCluster.HEALTHY);
        }
        fill(commit);
        String backup = repository.latestBackup();
        String content = first.query(CONTENT);
        String time = first.query("SELECT now()");
        JsonNode settings = first.json("/config");
        Object copied = Files.getAttribute(second.data().resolve("PG_VERSION"), "lastModifiedTime");

        assertThat(second.stop()).isZero();
        assertThat(first.stop()).isZero();
        for (TestNode node : cluster.nodes) {
            node.writeConfig(files.get(cluster.nodes.indexOf(node)));
            node.start();
        }

        assertAllHave(content);
        assertThat(first.json("/config").properties()).containsAll(settings.properties());
        assertThat(Files.getAttribute(second.data().resolve("PG_VERSION"), "lastModifiedTime"))
                .as("the standby needed no new base backup")
                .isEqualTo(copied);
        TestRepository.archive(cluster.leader(), "DELETE FROM rows");
        assertThat(new InProcessCtl(first).exits(0, "restore --force --to-time", time))
                .contains("restores backup " + backup + " ");
        assertAllHave(content);
    }

    /** Some rows are only in the archive. pgBackRest knows a backup's end only to the second. */
    private void fill(String commit) throws SQLException {
        cluster.awaitHealthy();
        first.execute(
                "CREATE TABLE rows AS SELECT id, md5(id::text) AS note FROM generate_series(1, 1000) id");
        first.send(
                "PATCH", "/config", "{\"postgresql\": {\"parameters\": {\"work_mem\": \"5MB\"}}}");
        if (commit.equals(FIRST_RELEASE)) {
            pgBackRest("stanza-create");
            pgBackRest("--start-fast backup");
        } else {
            TestRepository.awaitBackups(first, 1);
        }
        first.execute("INSERT INTO rows SELECT 0, 'after the backup' FROM pg_sleep(1)");
        Await.until(
                "the changed parameter, and the slot",
                TestCluster.HEALTHY,
                () -> first.query(CONTENT).matches("1001 \\w+ 5MB \\d+ 1"),
                cluster::describe);
    }

    private static void archiveByHand(TestNode node) {
        node.edit(file ->
                file.remove("backup")
                        .set("postgresql.parameters.archive_mode", "'on'")
                        .set(
                                "postgresql.parameters.archive_command",
                                pgBackRestOf(node) + " archive-push %p"));
    }

    private static String pgBackRestOf(TestNode node) {
        return "pgbackrest --config=%s/pgbackrest.conf --stanza=it --pg1-path=%s"
                .formatted(node.dir, node.data());
    }

    private void pgBackRest(String words) {
        String command =
                "%s --pg1-port=%d --pg1-socket-path=%s --pg1-user=postgres %s"
                        .formatted(pgBackRestOf(first), first.pgPort, cluster.home(), words);
        Tools.Result result = Tools.run(TestCluster.HEALTHY, List.of(command.split(" ", -1)));
        assertThat(result.exitCode()).as(result.output()).isZero();
    }

    /** A standby gets its copy of the slot a little later. */
    private void assertAllHave(String content) {
        cluster.awaitHealthy();
        for (TestNode node : cluster.nodes) {
            Await.until(
                    content + " on " + node.name,
                    TestCluster.HEALTHY,
                    () -> node.query(CONTENT).equals(content),
                    cluster::describe);
        }
    }
}
