package io.kumki.agent.cluster;

import static io.kumki.agent.cluster.WatchedCluster.alter;
import static io.kumki.agent.cluster.WatchedCluster.reload;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.etcd.EtcdProcess;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** The repository loses files or WAL. The verdict reports it, and a new backup repairs it. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class DamagedRepositoryIT {

    private static final Duration LIMIT = Duration.ofSeconds(90);

    private final WatchedCluster watched = new WatchedCluster(2, EtcdProcess.single());
    private final TestCluster cluster = watched.cluster;
    private final TestNode first = watched.first;
    private final InProcessCtl kumkictl = watched.kumkictl;

    @BeforeAll
    void start() throws Exception {
        watched.start();
        watched.await(
                "a yes for the restore",
                verdict -> verdict.at("/answers/restore").has("evidence_age_seconds"));
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    /** It comes first, because it needs a repository with only one full backup. */
    @Test
    @Order(1)
    void deletedFilesOfABackup() throws Exception {
        Path backups = cluster.home().resolve("repo/backup/it");
        Path full = backups.resolve("latest").toRealPath();
        kumkictl.exits(0, "backup run --type diff");
        Path own = backups.resolve("latest").toRealPath().resolve("bundle/1");
        Files.delete(own);
        watched.awaitEvidence("so a restore would use " + full.getFileName(), "restore", "at_risk");
        assertThat(kumkictl.prints("restore --dry-run --to-time " + Instant.now()))
                .contains("restores backup " + full.getFileName() + " ", "lacks the file");

        try (DirectoryStream<Path> bundles = Files.newDirectoryStream(full.resolve("bundle"))) {
            for (Path bundle : bundles) {
                Files.delete(bundle);
            }
        }
        watched.awaitEvidence("no backup can be restored", "restore", "no");
        assertThat(kumkictl.exits(1, "backup check")).contains("lacks the file");

        kumkictl.exits(0, "backup run --type diff");
        assertThat(backups.resolve("latest").toRealPath().toString()).endsWith("F");
        watched.awaitNoProblem();
    }

    @Test
    @Order(2)
    void aGapInTheArchiveIsClosedByANewBackup() throws Exception {
        int backups = first.logText().split("the backup is complete", -1).length;
        alter(first, "SET archive_command = '/bin/true'");
        watched.awaitFinding("backups", "doesn't archive with pgBackRest");
        String lost = TestRepository.archive(first, "CREATE TABLE public.gap ()");
        alter(first, "RESET archive_command");
        Await.until(
                "the usual command",
                LIMIT,
                () -> first.query("SHOW archive_command").contains("pgbackrest"),
                first::logTail);
        TestRepository.archive(first, "DROP TABLE public.gap");
        watched.awaitEvidence("it lacks the segment " + lost, "restore", "at_risk");
        // other settings make the leader read the repository now
        for (TestNode node : cluster.nodes) {
            reload(
                    node,
                    Files.readString(node.config())
                            .replace("stanza: it", "stanza: it, keep_full: 3"));
        }
        Await.until(
                "a new backup for " + lost,
                LIMIT,
                () -> first.logText().split("the backup is complete", -1).length > backups,
                first::logTail);
        assertThat(first.logText()).contains("the archived WAL has a gap");
        watched.awaitNoProblem();
    }
}
