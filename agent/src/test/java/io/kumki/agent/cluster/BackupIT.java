package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.common.tls.TestKeys;
import io.kumki.dcs.FreePort;
import io.kumki.dcs.cluster.LineRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Backups with the real pgBackRest. */
class BackupIT {

    private static final Duration LIMIT = Duration.ofSeconds(120);

    @Test
    void theNextLeaderRepeatsAnInterruptedBackupAndItRestores() throws Exception {
        try (TestCluster cluster = TestCluster.prepare(2, TestCluster.Settings.USUAL)) {
            TestNode first = cluster.nodes.getFirst();
            TestNode second = cluster.nodes.getLast();
            // This backup can't end: it waits for WAL that never reaches the repository.
            start(cluster, first, "archive_command: 'true pgbackrest'", "");
            cluster.awaitLeader(LIMIT);
            Path config = start(cluster, second, "", "");
            first.execute("CREATE TABLE public.kept AS SELECT 7 AS n");
            cluster.awaitHealthy();
            Await.until(
                    "a running backup",
                    LIMIT,
                    () -> first.json("/patroni").path("backup").has("running_since"),
                    first::logTail);
            assertThat(second.json("/patroni").has("backup")).isFalse();

            assertThat(first.stop()).isZero();

            awaitIdleWithBackup(second);
            assertThat(first.logText()).doesNotContain("the backup is complete");
            assertThat(Files.readString(cluster.home().resolve("shop-backup.log")))
                    .contains("--repo1-retention-full=2", "--repo1-retention-diff=6");
            assertRestores(config);
        }
    }

    @Test
    void kumkictlTakesListsAndChecksBackups() throws Exception {
        try (TestCluster cluster = TestCluster.prepare(1, TestCluster.Settings.USUAL)) {
            TestNode node = cluster.nodes.getFirst();
            InProcessCtl kumkictl = new InProcessCtl(node);
            start(cluster, node, "", "");
            awaitIdleWithBackup(node);

            assertThat(kumkictl.exits(0, "backup run"))
                    .containsPattern("The diff backup \\S+D is complete");
            assertThat(kumkictl.exits(0, "backup")).containsSubsequence("| full |", "| diff |");
            assertThat(kumkictl.exits(0, "backup check")).contains("WAL reaches the repository");
            assertThat(node.query("SHOW archive_timeout")).isEqualTo("1min");
            assertThat(node.json("/patroni").at("/backup/interval_seconds").asInt())
                    .isEqualTo(86_400);
            assertThat(kumkictl.exits(2, "doctor")).doesNotContain("backups:");

            Files.move(cluster.home().resolve("repo/backup"), cluster.home().resolve("moved"));
            assertThat(kumkictl.exits(1, "backup run")).contains("have vanished");
            assertThat(kumkictl.exits(1, "backup list")).contains("missing stanza");
            assertThat(kumkictl.exits(1, "backup check")).contains("the last attempt failed");

            node.execute("ALTER SYSTEM SET archive_mode = off");
            assertThat(node.send("POST", "/restart", "{}").orElseThrow().statusCode())
                    .isEqualTo(200);
            Await.until(
                    "the finding about archiving",
                    LIMIT,
                    () ->
                            kumkictl.exits(2, "doctor")
                                    .contains("CRITICAL  backups: archive_mode is off on n1"),
                    node::logTail);
        }
    }

    @Test
    void theChosenStandbyTakesTheBackupsUntilItStops() throws Exception {
        try (TestCluster cluster = TestCluster.prepare(2, TestCluster.Settings.USUAL)) {
            TestNode leader = cluster.nodes.getFirst();
            TestNode standby = cluster.nodes.getLast();
            InProcessCtl kumkictl = new InProcessCtl(leader);
            connectWithTls(cluster, standby, leader);
            Path config = start(cluster, leader, "", ", standby: " + standby.name);
            Process server =
                    new ProcessBuilder("pgbackrest", "--config=" + config, "server")
                            .redirectErrorStream(true)
                            .redirectOutput(cluster.home().resolve("server.log").toFile())
                            .start();
            try {
                awaitIdleWithBackup(leader);
                leader.execute("CREATE TABLE public.kept AS SELECT 7 AS n");
                // without the leader's first backup, a scheduled one is due for the standby
                Files.move(cluster.home().resolve("repo"), cluster.home().resolve("first"));
                assertThat(
                                new ProcessBuilder(
                                                "pgbackrest",
                                                "--config=" + config,
                                                "--stanza=shop",
                                                "--pg1-path=" + leader.data(),
                                                "--no-online",
                                                "stanza-create")
                                        .start()
                                        .waitFor())
                        .isZero();
                start(cluster, standby, "", ", standby: " + standby.name);

                awaitIdleWithBackup(standby);
                assertThat(standby.logText()).contains("the backup is complete");
                // a copy of a survivor's data has this file too
                Files.createFile(standby.data().resolve(LineRecord.SURVIVOR_REQUEST));
                assertThat(kumkictl.exits(0, "backup run")).contains("on " + standby.name);
                assertThat(standby.data().resolve(LineRecord.SURVIVOR_REQUEST))
                        .as("only the leader may call itself the survivor")
                        .exists();
                assertThat(Files.readString(cluster.home().resolve("repo/backup/shop/backup.info")))
                        .contains("\"option-backup-standby\":true")
                        .doesNotContain("\"option-backup-standby\":false");
                assertThat(kumkictl.exits(0, "backup check")).contains("reaches the primary");
                assertRestores(config);

                // this backup waits for its last WAL, and holds the lock on the leader's host
                leader.execute(
                        "ALTER SYSTEM SET archive_command = $$sleep 2; ! ls pg_wal/archive_status/*.backup.ready && "
                                + leader.query("SHOW archive_command")
                                + "$$");
                leader.query("SELECT pg_reload_conf()");
                kumkictl.exits(0, "backup run --no-wait");
                Await.until(
                        "progress",
                        LIMIT,
                        () -> standby.json("/patroni").at("/backup/percent").asInt() > 0,
                        standby::logTail);
                assertThat(kumkictl.exits(0, "backup list"))
                        .contains("has been running on " + standby.name);
                assertThat(kumkictl.exits(1, "backup run")).contains("a backup is running");
                assertThat(kumkictl.exits(1, "backup run --on-leader"))
                        .contains("another backup is running");
                leader.execute("ALTER SYSTEM RESET archive_command");
                leader.query("SELECT pg_reload_conf()");

                assertThat(standby.stop()).isZero();
                Await.until(
                        "the leader to take the backups",
                        LIMIT,
                        () -> leader.json("/backup").path("taken_by").asText().equals(leader.name),
                        leader::logTail);
                assertThat(kumkictl.exits(0, "backup run")).contains("on " + leader.name);
                assertThat(kumkictl.exits(1, "backup check")).contains("isn't a streaming standby");
            } finally {
                server.descendants().forEach(ProcessHandle::destroyForcibly);
                server.destroyForcibly();
            }
        }
    }

    @Test
    void aGapBeforeANewTimelineGetsABackupAndADamagedBackupExpiresNothing() throws Exception {
        try (TestCluster cluster = TestCluster.prepare(1, TestCluster.Settings.USUAL)) {
            TestNode node = cluster.nodes.getFirst();
            InProcessCtl kumkictl = new InProcessCtl(node);
            start(cluster, node, "", ", keep_full: 1");
            awaitIdleWithBackup(node);
            node.execute("CREATE TABLE public.broken AS SELECT 7 AS n");
            Path table =
                    node.data().resolve(node.query("SELECT pg_relation_filepath('public.broken')"));
            assertThat(node.stop()).isZero();
            byte[] page = Files.readAllBytes(table);
            page[page.length / 2] ^= 1;
            Files.write(table, page);
            node.pgCtl("start", "-o", "-c archive_mode=off -c wal_keep_size=0");
            for (int i = 0; i < 3; i++) {
                node.execute("CREATE TABLE public.unarchived" + i + " ()");
                node.execute("SELECT pg_switch_wal()");
            }
            node.pgCtl("stop");
            // a cleanly stopped primary would keep its timeline
            Files.writeString(node.data().resolve("standby.signal"), "");
            node.pgCtl("start");

            node.start();
            Await.until(
                    "a damaged backup",
                    LIMIT,
                    () -> node.json("/patroni").at("/backup/failing").asBoolean(),
                    node::logTail);
            awaitIdleWithBackup(node);
            assertThat(kumkictl.exits(1, "backup run --type full")).contains("wrong checksums");
            assertThat(node.json("/backups").findValuesAsText("type"))
                    .containsExactly("full", "diff", "full");

            node.execute("DROP TABLE public.broken");
            kumkictl.exits(0, "backup run --type full");
            assertThat(node.json("/backups")).hasSize(1);
            kumkictl.exits(0, "backup check");
        }
    }

    private static void connectWithTls(TestCluster cluster, TestNode standby, TestNode leader)
            throws IOException {
        Path keys = cluster.home().resolve("keys");
        new TestKeys(keys).certificate("node", "localhost", "-newkey", "rsa:2048");
        int port = FreePort.next();
        Files.writeString(
                config(cluster, leader),
                """
                [global:server]
                tls-server-address=127.0.0.1
                tls-server-port=%2$d
                tls-server-ca-file=%1$s/ca.crt
                tls-server-cert-file=%1$s/node.crt
                tls-server-key-file=%1$s/node.key
                tls-server-auth=localhost=shop
                """
                        .formatted(keys, port));
        Files.writeString(
                config(cluster, standby),
                """
                [shop]
                pg2-host=localhost
                pg2-host-type=tls
                pg2-host-port=%2$d
                pg2-host-ca-file=%1$s/ca.crt
                pg2-host-cert-file=%1$s/node.crt
                pg2-host-key-file=%1$s/node.key
                pg2-host-config=%3$s
                pg2-path=%4$s
                pg2-port=%5$d
                pg2-socket-path=%6$s
                pg2-user=postgres
                """
                        .formatted(
                                keys,
                                port,
                                config(cluster, leader),
                                leader.data(),
                                leader.pgPort,
                                cluster.home()));
    }

    private static void awaitIdleWithBackup(TestNode node) {
        Await.until(
                "a complete backup",
                LIMIT,
                () -> {
                    JsonNode backup = node.json("/patroni").path("backup");
                    return backup.has("age_seconds") && !backup.has("running_since");
                },
                node::logTail);
    }

    private static void assertRestores(Path config) throws SQLException {
        try (TestCluster restored = TestCluster.prepare(1, TestCluster.Settings.USUAL)) {
            TestNode copy = restored.nodes.getFirst();
            copy.set("bootstrap.method", "backup");
            copy.set(
                    "bootstrap.backup",
"""
command: pgbackrest --config=%s --stanza=shop --pg1-path=%s --archive-mode=off restore
no_params: true
keep_existing_recovery_conf: true
"""
                            .formatted(config, copy.data()));
            copy.start();
            assertThat(restored.awaitLeader(LIMIT).query("SELECT n FROM public.kept"))
                    .isEqualTo("7");
        }
    }

    private static Path config(TestCluster cluster, TestNode node) {
        return cluster.home().resolve("pgbackrest" + node.pgPort + ".conf");
    }

    /** Returns pgBackRest's configuration file. */
    private static Path start(TestCluster cluster, TestNode node, String parameters, String backup)
            throws IOException {
        Path config =
                Files.writeString(
                        config(cluster, node),
                        """
                        [global]
                        repo1-path=%1$s/repo
                        repo1-bundle=y
                        log-path=%1$s
                        lock-path=%1$s/lock%2$d
                        spool-path=%1$s/spool
                        compress-type=lz4
                        archive-timeout=300
                        """
                                .formatted(cluster.home(), node.pgPort),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.APPEND);
        node.writeConfig(
                new YamlFile(cluster.yaml(node))
                        .set("postgresql.parameters.unix_socket_directories", cluster.home())
                        .setAll("postgresql.parameters", "{" + parameters + "}")
                        .addFirst("postgresql.pg_hba", "local all all trust")
                        .set(
                                "backup",
                                "{enabled: true, stanza: shop, config: " + config + backup + "}")
                        .text());
        node.start();
        return config;
    }
}
