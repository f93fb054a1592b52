package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.common.tls.TestKeys;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Two members with many obstacles go from PostgreSQL 17 to 18, and back. */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class UpgradeCheckIT {
    private static final Path PROGRAMS = Path.of("/var/tmp/kumki-upgrade-programs");
    private static final String UPGRADE = "upgrade --force --to=18 --reserve=n2";
    private TestCluster cluster;
    private TestNode leader;
    private TestNode standby;
    private InProcessCtl ctl;

    @BeforeAll
    static void requirePrograms() {
        assumeTrue(
                Files.exists(PROGRAMS.resolve("17/complete"))
                        && Files.exists(PROGRAMS.resolve("18/complete")),
                "NOT TESTED: run tools/deps/fetch-upgrade-programs 17 18");
    }

    @BeforeEach
    void start() throws Exception {
        cluster = TestCluster.prepare(2, new TestCluster.Settings(120, 2, 5, "", ""));
        leader = cluster.nodes.getFirst();
        standby = cluster.nodes.getLast();
        ctl = new InProcessCtl(leader);
        for (TestNode node : cluster.nodes) {
            // pgBackRest takes the second variable for an unknown option
            node.environment(
                    Map.of(
                            "PATH",
                            PROGRAMS.resolve("backup") + ":" + System.getenv("PATH"),
                            "PGBACKREST_ENABLED",
                            "true"));
            node.writeConfig(TestRepository.withBackups(cluster.yaml(node), node));
            node.edit(file ->
                    file.set("postgresql.bin_dir", PROGRAMS + "/17/bin")
                            .addLast("bootstrap.initdb", "locale-provider: builtin")
                            .addLast("bootstrap.initdb", "builtin-locale: C")
                            .addLast("bootstrap.initdb", "locale: C.UTF-8")
                            .addLast("bootstrap.initdb", "wal-segsize: '1'"));
            Files.writeString(
                    node.dir.resolve("pgbackrest.conf"),
                    "colour=blue\n",
                    StandardOpenOption.APPEND);
            node.start();
            cluster.awaitLeader(UpgradeCluster.LIMIT);
        }
        cluster.awaitHealthy();
        awaitBackup(leader);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void obstaclesAreFoundAndAnUndoKeepsTheBackups() throws Exception {
        assertThat(leader.logText())
                .containsOnlyOnce("reason=environment contains invalid option 'enabled'")
                .containsOnlyOnce("reason=configuration file contains invalid option 'colour'");
        eachMemberNamesItsObstacles();
        pgUpgradeChecksTheRunningServer();
        leader.execute(
                "CREATE EXTENSION pg_trgm; CREATE TABLE people AS SELECT 'Özdemir' AS name, ''::tsvector AS words");
        String before = leader.query("SELECT now()");
        leader.execute("INSERT INTO people VALUES ('later')");
        indexesAreRebuiltAndWarningsShown();

        assertThat(ctl.exits(0, "upgrade --force --undo")).contains("out of the archive");
        awaitBackup(standby);
        cluster.awaitHealthy();
        ctl.exits(0, "restore --force --to-time", before);
        assertThat(
                        cluster.awaitLeader(UpgradeCluster.LIMIT)
                                .query("SELECT string_agg(name, ',') FROM people"))
                .isEqualTo("Özdemir");
    }

    private void eachMemberNamesItsObstacles() throws Exception {
        changeChecksums("--disable");
        leader.execute(
                """
                CREATE TABLE events (n int NOT NULL); CREATE TABLE old_events () INHERITS (events);
                ALTER TABLE old_events ALTER n DROP NOT NULL;
                SELECT pg_replication_origin_create('importer');
                CREATE EXTENSION tcn; UPDATE pg_proc SET prosrc = 'removed_since' WHERE probin = '$libdir/tcn'
                """);
        set(leader, "synchronous_standby_names = '*'", "synchronized_standby_slots = 'n2'");
        leader.execute("SELECT pg_reload_conf()");
        await(
                "a synchronous standby",
                () ->
                        leader.query("SELECT max(sync_priority) FROM pg_stat_replication")
                                .equals("1"));
        set(leader, "ssl = on");
        set(standby, "huge_pages = on", "shared_buffers = '4TB'");
        Path ident = Files.writeString(standby.data().resolve("pg_ident.conf"), "incomplete\n");
        Path hba = standby.data().resolve("pg_hba.conf");
        String rules = Files.readString(hba);
        Files.writeString(hba, "hostssl all app 127.0.0.1/32 md5 clientcert=1\n" + rules);

        assertThat(ctl.exits(1, UPGRADE))
                .contains(
                        "checksums are enabled on [n1], but not on [n2]",
                        "ALTER TABLE public.old_events ALTER n SET NOT NULL",
                        "replication origin importer",
                        "removed_since",
                        "commits would wait while n2",
                        "logical consumers would wait while n2",
                        "server.crt",
                        "Raise vm.nr_hugepages",
                        "pg_ident.conf, line 1",
                        "invalid value for clientcert",
                        "line 1 of configuration file",
                        "Nothing was changed");

        Files.writeString(ident, "");
        Files.writeString(hba, rules);
        standby.execute("ALTER SYSTEM RESET ALL");
        TestKeys keys = new TestKeys(cluster.home().resolve("keys"));
        for (String type : List.of(".crt", ".key")) {
            Files.copy(Path.of(keys.file("ca" + type)), leader.data().resolve("server" + type));
        }
        set(leader, "synchronous_standby_names = DEFAULT", "synchronized_standby_slots = DEFAULT");
        leader.execute(
                "SELECT pg_reload_conf(), pg_replication_origin_drop('importer'); DROP TABLE events CASCADE");
        leader.execute("DROP EXTENSION tcn");
        changeChecksums("--enable");
    }

    /** A dump omits the members of an extension. */
    private void pgUpgradeChecksTheRunningServer() throws SQLException {
        leader.execute(
                "CREATE EXTENSION tcn; CREATE TABLE hidden (function regproc); ALTER EXTENSION tcn ADD TABLE hidden");
        assertThat(ctl.exits(1, UPGRADE)).contains("public.hidden.function", "Nothing was changed");
        leader.execute("DROP EXTENSION tcn");
    }

    private void indexesAreRebuiltAndWarningsShown() throws SQLException {
        leader.execute(
                "CREATE INDEX trigrams ON people USING gin (name gin_trgm_ops); CREATE INDEX folded ON people (lower(name COLLATE pg_c_utf8))");
        leader.execute("ALTER DATABASE postgres SET enable_seqscan = off");

        String output = ctl.exits(0, UPGRADE);

        assertThat(output)
                .containsSubsequence(
                        "REINDEX on them: public.trigrams",
                        "The cluster has the data of PostgreSQL 18",
                        "pg_upgrade warns",
                        "public.folded",
                        "public.people.words")
                .doesNotContain("failed", "can't log in");
        assertThat(leader.query("SELECT count(*) FROM people WHERE name LIKE 'Özd%'"))
                .isEqualTo("1");
        assertThat(leader.query("SELECT count(*) FROM pg_index WHERE NOT indisvalid"))
                .isEqualTo("0");
        await(
                "a backup of the new version",
                () ->
                        Files.readString(
                                        cluster.home()
                                                .resolve("repo/backup/it/latest/backup.manifest"))
                                .contains("db-version=\"18\""));
    }

    private void changeChecksums(String option) throws SQLException {
        standby.stop();
        Tools.Result result =
                Tools.run(
                        UpgradeCluster.LIMIT,
                        List.of(
                                PROGRAMS + "/17/bin/pg_checksums",
                                option,
                                "--no-sync",
                                standby.data().toString()));
        assertThat(result.exitCode()).as(result.output()).isZero();
        standby.start();
        cluster.awaitHealthy();
        String end = leader.query("SELECT pg_current_wal_flush_lsn()");
        await(
                "the standby's replay",
                () ->
                        standby.query("SELECT pg_last_wal_replay_lsn() >= '" + end + "'")
                                .equals("t"));
    }

    private static void set(TestNode node, String... settings) throws SQLException {
        for (String setting : settings) {
            node.execute("ALTER SYSTEM SET " + setting);
        }
    }

    /** The agent logs this after the expiry. */
    private void awaitBackup(TestNode node) {
        await("a backup by " + node.name, () -> node.logText().contains("the backup is complete"));
    }

    private void await(String what, Await.Condition condition) {
        Await.until(what, UpgradeCluster.LIMIT, condition, cluster::describe);
    }
}
