package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.fixture.LeftoverProcesses;
import io.kumki.agent.postgres.InstalledPostgres;
import io.kumki.agent.postgres.files.DataRemoval;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Loses all data and etcd under a writer, twice, and follows the manual. */
class AllMachinesLostIT {

    private static final Duration LIMIT = Duration.ofSeconds(120);
    private static final String SECTION = "Recover the cluster";

    private final TestCluster cluster = TestCluster.prepare(2, TestCluster.Settings.USUAL);
    private final TestNode first = cluster.nodes.getFirst();
    private final InProcessCtl kumkictl = new InProcessCtl(first);

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void theClusterComesBackTwice() throws Exception {
        startWithAChangedConfiguration();
        Archived rows = loseEverything(first, 0);

        first.start();
        await("the refusal", () -> !first.agentLives());
        assertThat(first.logText())
                .contains(
                        "initdb was not run",
                        "from_backup.mode: recovery",
                        "another backup.stanza");
        assertThat(first.data()).doesNotExist();

        TestNode leader = recover(rows, 2);
        leader = recover(loseEverything(leader, 1_000_000), 3);

        // the setting stays in the file, and this time only etcd is lost
        Path witness = Files.createFile(leader.data().resolve("witness"));
        cluster.others(leader).forEach(TestNode::stop);
        leader.stop();
        cluster.etcd.kill(0);
        cluster.etcd.restartEmpty();
        leader.start();
        assertThat(cluster.awaitLeader(LIMIT).query(rows.query())).isEqualTo(rows.result());
        assertThat(witness).exists();
        aSurvivorKeepsItsCommits(leader);
    }

    /** An empty machine starts first, and recovers less than the old leader has. */
    private void aSurvivorKeepsItsCommits(TestNode survivor) throws Exception {
        TestNode empty = cluster.others(survivor).getFirst();
        survivor.execute("ALTER SYSTEM SET archive_command = '/bin/false'");
        survivor.query("SELECT pg_reload_conf()");
        survivor.execute("SET synchronous_commit = local; CREATE TABLE public.late AS SELECT 7");
        Path table =
                survivor.data()
                        .resolve(survivor.query("SELECT pg_relation_filepath('public.late')"));
        survivor.stop();
        DataRemoval.remove(empty.data());
        cluster.etcd.kill(0);
        cluster.etcd.restartEmpty();
        empty.start();
        assertThat(cluster.awaitLeader(LIMIT).query("SELECT to_regclass('public.late') IS NULL"))
                .isEqualTo("t");
        survivor.start();
        cluster.awaitDecision(survivor, "rejoin.keeps-data-from-before-recovery");
        assertThat(table).exists();
    }

    /** The rows that must survive. */
    private record Archived(String query, String result) {}

    private void startWithAChangedConfiguration() throws Exception {
        first.writeConfig(usualFile(first));
        first.start();
        TestRepository.awaitBackups(cluster.awaitLeader(LIMIT), 1);
        first.execute("CREATE TABLE public.rows (id bigint PRIMARY KEY)");
        kumkictl.exits(
                0,
                "edit-config --force -p archive_timeout=2s -p max_connections=60 -s ttl=25 -s synchronous_mode=true -s pause=true");
        await(
                "the saved configuration",
                () ->
                        Files.readString(first.data().resolve("patroni.dynamic.json"))
                                .contains("pause"));
        Files.createFile(first.data().resolve("kumki.first-start"));
        Files.createFile(first.data().resolve("kumki.generation.7"));
        first.execute("ALTER SYSTEM SET archive_mode = off");
        kumkictl.exits(0, "backup run");
    }

    private String usualFile(TestNode node) throws IOException {
        String yaml =
                TestRepository.withBackups(
                        UserSettings.applied(
                                Set.of(UserSettings.SEPARATE_WAL), cluster.yaml(node), node.dir),
                        node);
        Files.writeString(
                node.dir.resolve("pgbackrest.conf"),
                "repo1-cipher-type=aes-256-cbc\nrepo1-cipher-pass=secret\n",
                StandardOpenOption.APPEND);
        YamlFile file = new YamlFile(yaml);
        for (String role : new String[] {"superuser", "replication", "rewind"}) {
            file.set("postgresql.authentication." + role + ".password", node.password);
        }
        return file.text();
    }

    /** Only archive_timeout sends the rows to the repository. */
    private Archived loseEverything(TestNode leader, long lastRow) throws Exception {
        Archived rows;
        try (RowWriter writer = new RowWriter(List.of(leader), lastRow)) {
            await("some rows", () -> writer.acknowledgedRows() > 50);
            String query =
                    "SELECT count(*) || ' ' || sum(id) FROM public.rows WHERE id <= "
                            + leader.query("SELECT max(id) FROM public.rows");
            rows = new Archived(query, leader.query(query));
            TestRepository.awaitSegment(
                    leader, leader.query("SELECT pg_walfile_name(pg_current_wal_lsn())"));
            for (TestNode node : cluster.others(leader)) {
                destroy(node);
            }
            destroy(leader);
        }
        cluster.etcd.kill(0);
        cluster.etcd.restartEmpty();
        return rows;
    }

    private void destroy(TestNode node) throws IOException {
        if (Files.exists(node.data())) {
            Path data = node.data().toRealPath();
            node.killAll();
            LeftoverProcesses.kill(data);
            DataRemoval.remove(data);
        }
    }

    private TestNode recover(Archived rows, int timeline) throws Exception {
        for (TestNode node : cluster.nodes) {
            node.password = "new-Passw0rd-" + timeline;
            node.writeConfig(RecoveryManual.applied(SECTION, usualFile(node)));
            node.start();
        }
        TestNode leader = cluster.awaitLeader(LIMIT);
        TestRepository.awaitBackups(leader, timeline + 1);
        assertThat(leader.logText()).contains("no backup expires");
        await(
                "a synchronous standby",
                () -> cluster.states().containsValue("sync_standby streaming"));

        assertThat(
                        RecoveryManual.block(SECTION, "bash")
                                .lines()
                                .map(line -> kumkictl.exits(0, line.replace("kumkictl ", "")))
                                .collect(Collectors.joining()))
                .contains("ttl: 25", "archive_timeout: 2s", "WAL reaches the repository")
                .doesNotContain("pause", "Pending restart");
        for (TestNode node : cluster.nodes) {
            assertThat(node.query(rows.query())).isEqualTo(rows.result());
            assertThat(node.query("SHOW max_connections")).isEqualTo("60");
            assertThat(node.data().resolve("pg_wal")).isSymbolicLink();
            assertThat(node.data().toFile().list())
                    .doesNotContain(
                            "kumki.first-start", "kumki.generation.7", ".kumki-from-backup");
        }
        assertThat(
                        cluster.home()
                                .resolve(
                                        "repo/archive/it/%s-1/%08X.history"
                                                .formatted(InstalledPostgres.MAJOR, timeline)))
                .exists();
        return leader;
    }

    private void await(String what, Await.Condition condition) {
        Await.until(what, LIMIT, condition, cluster::describe);
    }
}
