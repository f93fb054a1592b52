package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.NewestPrograms;
import io.kumki.dcs.etcd.EtcdProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * One whole life with the newest PostgreSQL, PgBouncer, pgBackRest and etcd. The cluster has
 * poolers, backups and a logical slot, and users' drivers write to it.
 */
@Tag("release")
class NewestVersionsIT {
    private static final int NEW = NewestPrograms.MAJOR;
    private static final int OLD = NEW - 1;

    private final TestCluster cluster =
            TestCluster.prepare(
                    3,
                    new TestCluster.Settings(120, 2, 5, "synchronous_mode: true", ""),
                    EtcdProcess.Version.FETCHED.single());
    private final TestPoolers poolers = new TestPoolers(cluster);
    private final RealClients clients = new RealClients(cluster, poolers);
    private final InProcessCtl ctl = new InProcessCtl(cluster.nodes.getFirst());

    @BeforeAll
    static void requirePrograms() {
        NewestPrograms.assumePresent();
    }

    @Test
    void upgradesFailsOverAndRestores() throws Exception {
        try (cluster) {
            LivedIn lived = start();
            upgradesAndUndoesIt(lived);
            try (clients) {
                addsASlotWhosePluginMustBeAdmitted();
                clients.start();
                assertNoClientNoticed();
                upgrades();
                failsOverAndRewinds();
            }
            restoresToATime();
            lived.assertUnchangedAfter("an upgrade, a failover and a restore", leader());
        }
    }

    private LivedIn start() throws Exception {
        // the agent finds the new version's programs beside the old ones
        Path programs = Files.createDirectory(cluster.home().resolve("programs"));
        Files.createSymbolicLink(
                programs.resolve("" + OLD), NewestPrograms.EARLIER.resolve("" + OLD));
        Files.createSymbolicLink(
                programs.resolve("" + NEW), NewestPrograms.BIN.resolveSibling("."));
        for (TestNode node : cluster.nodes) {
            node.environment(
                    Map.of(
                            "PATH",
                            NewestPrograms.PGBACKREST.getParent() + ":" + System.getenv("PATH")));
            node.writeConfig(
                    TestRepository.withBackups(LivedIn.withParameters(cluster.yaml(node)), node));
            node.set("postgresql.bin_dir", programs + "/" + OLD + "/bin");
            // on a busy machine, a short transaction can take seconds
            poolers.enable(
                    node,
                    "program: " + NewestPrograms.PGBOUNCER,
                    "hold_timeout: 60",
                    "drain_timeout: 10");
        }
        cluster.nodes.getFirst().start();
        LivedIn lived = new LivedIn(leader());
        cluster.others(leader()).forEach(TestNode::start);
        cluster.awaitHealthy();
        poolers.createApplication();
        try (Connection owner = TestPoolers.connect(leader().pgPort, "app", "postgres", "")) {
            TestPoolers.query(owner, Files.readString(ClientWriter.SCRIPTS.resolve("schema.sql")));
        }
        awaitBackupOf(OLD);
        return lived;
    }

    private void upgradesAndUndoesIt(LivedIn lived) throws Exception {
        assertThat(ctl.exits(1, "upgrade --check --to=" + NEW)).contains("'payment' is prepared");
        lived.commitPrepared(leader());
        lived.consume(leader());

        ctl.exits(0, "upgrade --force --reserve=n3 --to=" + NEW);
        awaitBackupOf(NEW);
        lived.assertUnchangedAfter("a major upgrade", leader());
        RealClients.query(leader(), "app", "DELETE FROM years");

        assertThat(ctl.exits(0, "upgrade --force --undo"))
                .contains(LivedIn.UNLOGGED_WARNING, LivedIn.SLOT_WARNING);

        awaitAllOn(OLD, "64");
        lived.assertAfter("its undo", leader(), LivedIn.AFTER_A_RESTORE);
        assertThat(RealClients.query(leader(), "app", "TABLE years")).isEqualTo("2000");
        awaitBackupOf(OLD);
    }

    private void addsASlotWhosePluginMustBeAdmitted() throws SQLException {
        ctl.exits(
                0,
                "edit-config --force -s slots.feed.type=logical -s slots.feed.database=app -s slots.feed.plugin=test_decoding");
        clients.awaitSlots();
        leader().execute("ALTER SYSTEM SET output_plugin_libraries = pgoutput");
        leader().execute("SELECT pg_reload_conf()");

        assertThat(ctl.exits(1, "upgrade --force --to=" + NEW))
                .contains(
                        "uses the plugin test_decoding",
                        "output_plugin_libraries",
                        "Nothing was changed");

        leader().execute("ALTER SYSTEM RESET output_plugin_libraries");
        leader().execute("SELECT pg_reload_conf()");
    }

    private void upgrades() throws Exception {
        assertThat(ctl.exits(0, "upgrade --force --to=" + NEW))
                .doesNotContain("failed", "tested with");
        ctl.exits(0, "upgrade --force --confirm");

        awaitAllOn(NEW, "128");
        assertNoClientNoticed();
        awaitBackupOf(NEW);
    }

    private void failsOverAndRewinds() throws Exception {
        TestNode old = leader();
        await(
                "a synchronous standby",
                () -> cluster.states().containsValue("sync_standby streaming"));
        for (TestNode standby : cluster.others(old)) {
            await(
                    "a ready slot on " + standby.name,
                    () -> {
                        old.execute("CHECKPOINT");
                        return standby.json("/patroni").at("/logical_slots_ready/feed").asBoolean();
                    });
        }
        Path hosts =
                Files.writeString(old.data().resolve("pg_hosts.conf"), "shop own.crt own.key\n");
        Path key = Files.writeString(old.data().resolve("own.key"), "the key of this member");
        // no standby gets this WAL, so the old primary needs a rewind
        List<Long> senders =
                Stream.of(
                                old.query(
                                                "SELECT string_agg(pid::text, ' ') FROM pg_stat_replication")
                                        .split(" ", -1))
                        .map(Long::valueOf)
                        .toList();
        senders.forEach(pid -> TestNode.signal("STOP", pid));
        old.execute("SET synchronous_commit = local; CREATE TABLE unconfirmed ()");

        cluster.killAndExpire(old);
        senders.forEach(pid -> TestNode.signal("KILL", pid));
        cluster.awaitLeaderOtherThan(old, TestCluster.HEALTHY);
        old.start();

        clients.awaitSlots();
        assertThat(old.logText()).containsPattern("rewind.* finished");
        assertThat(old.query("SELECT to_regclass('unconfirmed') IS NULL")).isEqualTo("t");
        assertThat(hosts).hasContent("shop own.crt own.key");
        assertThat(key).hasContent("the key of this member");
        clients.assertIntact(leader());
        clients.forgetErrors();
        assertNoClientNoticed();
    }

    private void restoresToATime() throws Exception {
        List<String> committed = clients.committed();
        String before = leader().query("SELECT now()");
        RealClients.query(leader(), "app", "DELETE FROM ledger");

        ctl.exits(0, "restore --force --to-time", before);

        cluster.awaitHealthy();
        for (TestNode node : cluster.nodes) {
            node.awaitReplayOf(leader());
            RealClients.assertHas(node, "app", committed);
            assertThat(node.logText()).doesNotContain("untested version");
        }
    }

    private void assertNoClientNoticed() throws Exception {
        clients.awaitSlots();
        clients.assertIntact(leader());
        clients.assertNoErrors();
        clients.consumeFrom(leader());
    }

    private void awaitAllOn(int major, String locks) {
        cluster.awaitHealthy();
        for (TestNode node : cluster.nodes) {
            await(
                    "version " + major + " with its default number of locks on " + node.name,
                    () ->
                            node.query(
                                            "SELECT current_setting('server_version_num')::int / 10000 || ' ' || current_setting('max_locks_per_transaction')")
                                    .equals(major + " " + locks));
        }
    }

    private void awaitBackupOf(int major) {
        await(
                "a backup of version " + major,
                () -> newestManifest().contains("db-version=\"" + major + "\""));
    }

    private String newestManifest() throws IOException {
        return Files.readString(cluster.home().resolve("repo/backup/it/latest/backup.manifest"));
    }

    private TestNode leader() {
        return cluster.awaitLeader(TestCluster.HEALTHY);
    }

    private void await(String what, Await.Condition condition) {
        Await.until(what, TestCluster.HEALTHY, condition, cluster::describe);
    }
}
