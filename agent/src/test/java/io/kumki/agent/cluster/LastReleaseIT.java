package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * A cluster that the last release created is upgraded member by member, under a writer. The new
 * agents restore the backup that the last release took. Then each member goes back, and the old
 * agents fail over and take a backup.
 */
class LastReleaseIT {

    private static final String FUNCTIONS_IN_TEMPLATE =
            "SELECT count(*) FROM pg_shdepend JOIN pg_database d ON d.oid = dbid WHERE datname = 'template1'"
                    + " AND classid = 'pg_proc'::regclass AND refobjid = 'kumki_pooler'::regrole";
    private static final Path RELEASE = Path.of("/var/tmp/kumki-last-release");

    private final TestCluster cluster =
            TestCluster.prepare(
                    3, new TestCluster.Settings(30, 2, 5, "synchronous_mode: true", ""));
    private final TestPoolers poolers = new TestPoolers(cluster);
    private final TestNode first = cluster.nodes.get(0);
    private final TestNode second = cluster.nodes.get(1);
    private final TestNode third = cluster.nodes.get(2);

    @AfterEach
    void end() {
        cluster.close();
    }

    @Test
    void oldAndNewAgentsShareItsDataAndLoseNoRow() throws Exception {
        assumeTrue(Files.exists(RELEASE), "NOT TESTED: run tools/deps/fetch-release");
        TestRepository repository = new TestRepository(cluster);
        createWithLastRelease();
        String oldBackup = repository.latestBackup();
        String beforeTheUpgrade = commitAfterTheBackup();
        Object files = Files.getAttribute(second.data().resolve("PG_VERSION"), "lastModifiedTime");
        try (RowWriter writer = new RowWriter(cluster.nodes)) {
            first.execute("CREATE DATABASE for_new_leader TEMPLATE template0");
            inMaintenanceMode(() -> replace(first, first::start));
            assertAllHaveTheRows(writer);
            awaitLoginsTo("for_new_leader");
            first.execute("CREATE DATABASE for_old_leader TEMPLATE template0");

            // a new leader hands over to an old agent, and takes over when that one dies
            assertThat(ctl("switchover --force --candidate n3")).contains("Successfully");
            assertAllHaveTheRows(writer);
            awaitLoginsTo("for_old_leader");
            assertThat(second.stop()).isZero();
            second.start();
            assertAllHaveTheRows(writer);
            failOver(third, third::start);
            assertAllHaveTheRows(writer);
        }
        TestNode leader = cluster.awaitLeader(TestCluster.HEALTHY);
        await(
                "a template without the pooler's schema",
                () -> Integer.parseInt(leader.query(FUNCTIONS_IN_TEMPLATE)) < 2);
        leader.execute("CREATE DATABASE all_new");
        awaitLoginsTo("all_new");
        assertThat(Files.getAttribute(second.data().resolve("PG_VERSION"), "lastModifiedTime"))
                .as("n2 needed no new base backup")
                .isEqualTo(files);
        assertRestores(oldBackup, beforeTheUpgrade);
        goBack();
    }

    private void goBack() throws Exception {
        TestNode leader = cluster.awaitLeader(TestCluster.HEALTHY);
        try (RowWriter writer = new RowWriter(cluster.nodes)) {
            assertAllHaveTheRows(writer);
            inMaintenanceMode(() -> {
                for (TestNode node : cluster.nodes) {
                    replace(node, () -> node.startFrom(RELEASE));
                }
            });
            assertAllHaveTheRows(writer);
            failOver(leader, () -> leader.startFrom(RELEASE));
            assertAllHaveTheRows(writer);
        }
        ctl("backup run");
    }

    private void failOver(TestNode leader, Runnable start) {
        await(
                "a synchronous standby",
                () -> cluster.states().containsValue("sync_standby streaming"));
        cluster.killAndExpire(leader);
        cluster.awaitLeaderOtherThan(leader, TestCluster.HEALTHY);
        start.run();
    }

    private void createWithLastRelease() throws Exception {
        for (TestNode node : cluster.nodes) {
            poolers.enable(node);
            node.startFrom(RELEASE);
            cluster.awaitLeader(TestCluster.HEALTHY);
        }
        cluster.awaitHealthy();
        poolers.createApplication();
        first.execute("CREATE TABLE rows (id bigint PRIMARY KEY)");
        TestRepository.awaitBackups(first, 1);
    }

    /** Returns a time after that commit. pgBackRest knows a backup's end only to the second. */
    private String commitAfterTheBackup() throws SQLException {
        first.execute("CREATE TABLE earlier AS SELECT 'kept' AS note FROM pg_sleep(1)");
        return first.query("SELECT now()");
    }

    private void assertRestores(String backup, String time) throws SQLException {
        assertThat(new InProcessCtl(first).exits(0, "restore --force --to-time", time))
                .contains("restores backup " + backup + " ");
        cluster.awaitHealthy();
        for (TestNode node : cluster.nodes) {
            node.awaitReplayOf(cluster.leader());
            assertThat(node.query("SELECT note FROM earlier")).isEqualTo("kept");
            assertThat(node.query("SELECT count(*) FROM rows")).isEqualTo("0");
        }
    }

    private void inMaintenanceMode(Runnable work) {
        ctl("pause --wait");
        work.run();
        ctl("resume --wait");
    }

    private void replace(TestNode node, Runnable start) {
        long server = node.postmaster().orElseThrow();
        assertThat(node.stop()).isZero();
        start.run();
        cluster.awaitHealthy();
        assertThat(node.postmaster()).as("the server kept running").contains(server);
    }

    private void assertAllHaveTheRows(RowWriter writer) throws SQLException {
        cluster.awaitHealthy();
        int before = writer.acknowledgedRows();
        await("more rows", () -> writer.acknowledgedRows() > before + 20);
        TestNode leader = cluster.awaitLeader(TestCluster.HEALTHY);
        assertThat(writer.missingOn(leader)).isEmpty();
        poolers.awaitLeadingTo(leader);
        for (TestNode node : cluster.nodes) {
            node.awaitReplayOf(leader);
            try (Connection client = poolers.connect(node)) {
                assertThat(TestPoolers.query(client, "SELECT inet_server_port()"))
                        .isEqualTo("" + leader.pgPort);
            }
        }
    }

    private void awaitLoginsTo(String database) {
        for (TestNode node : cluster.nodes) {
            poolers.until(
                    "a login to " + database + " through " + node.name,
                    () -> {
                        try (Connection client =
                                TestPoolers.connect(
                                        poolers.port(node), database, "app", "&loginTimeout=5")) {
                            return TestPoolers.query(client, "SELECT current_database()")
                                    .equals(database);
                        }
                    });
        }
    }

    private String ctl(String words) {
        return new InProcessCtl(first).exits(0, words);
    }

    private void await(String what, Await.Condition condition) {
        Await.until(what, TestCluster.HEALTHY, condition, cluster::describe);
    }
}
