package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Scheduled backups with the real pgBackRest. */
@EnabledIfSystemProperty(
        named = "kumki.backup-check",
        matches = "true",
        disabledReason = "slow: make backup-check runs it")
class BackupIT {

    private static final Duration LIMIT = Duration.ofSeconds(120);

    @Test
    void theNextLeaderRepeatsAnInterruptedBackupAndItRestores() throws Exception {
        try (TestCluster cluster = TestCluster.prepare(2, TestCluster.Settings.USUAL);
                TestCluster restored = TestCluster.prepare(1, TestCluster.Settings.USUAL)) {
            TestNode first = cluster.nodes.getFirst();
            TestNode second = cluster.nodes.getLast();
            // This backup can't end: it waits for WAL that never reaches the repository.
            start(cluster, first, "\n    archive_command: 'true pgbackrest'");
            cluster.awaitLeader(LIMIT);
            Path config = start(cluster, second, "");
            first.execute("CREATE TABLE public.kept AS SELECT 7 AS n");
            cluster.awaitHealthy();
            Await.until(
                    "a running backup",
                    LIMIT,
                    () -> first.json("/patroni").path("backup").has("running_since"),
                    first::logTail);
            assertThat(second.json("/patroni").has("backup")).isFalse();

            assertThat(first.stop()).isZero();

            Await.until(
                    "a complete backup",
                    LIMIT,
                    () -> second.json("/patroni").path("backup").has("last_success"),
                    second::logTail);
            assertThat(first.logText()).doesNotContain("the backup is complete");
            assertThat(Files.readString(cluster.home().resolve("shop-backup.log")))
                    .contains("--repo1-retention-full=2", "--repo1-retention-diff=6");
            TestNode copy = restored.nodes.getFirst();
            copy.writeConfig(
                    restored.yaml(copy)
                            .replace(
                                    "bootstrap:\n",
                                    """
                                    bootstrap:
                                      method: backup
                                      backup:
                                        command: pgbackrest --config=%s --stanza=shop --pg1-path=%s --archive-mode=off restore
                                        no_params: true
                                        keep_existing_recovery_conf: true
                                    """
                                            .formatted(config, copy.data())));
            copy.start();
            assertThat(restored.awaitLeader(LIMIT).query("SELECT n FROM public.kept"))
                    .isEqualTo("7");
        }
    }

    /** Returns pgBackRest's configuration file. */
    private static Path start(TestCluster cluster, TestNode node, String parameters)
            throws IOException {
        Path config =
                Files.writeString(
                        cluster.home().resolve("pgbackrest" + node.pgPort + ".conf"),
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
                                .formatted(cluster.home(), node.pgPort));
        node.writeConfig(
                cluster.yaml(node)
                                .replace(
                                        "unix_socket_directories: ''",
                                        "unix_socket_directories: " + cluster.home() + parameters)
                                .replace("  pg_hba:\n", "  pg_hba:\n    - local all all trust\n")
                        + "\nbackup: {enabled: true, stanza: shop, config: "
                        + config
                        + "}\n");
        node.start();
        return config;
    }
}
