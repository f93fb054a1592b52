package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.postgres.InstalledPostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A real pgBackRest repository behind a script that can make it slow, or make it hang. */
final class TestRepository {

    private static final Duration LIMIT = Duration.ofSeconds(120);

    private final TestCluster cluster;
    private final Path home;

    /** Switches backups on for the cluster's members, which must not run yet. */
    TestRepository(TestCluster cluster) throws IOException {
        this.cluster = cluster;
        this.home = cluster.home();
        Path bin = Files.createDirectory(home.resolve("bin"));
        Path script =
                Files.writeString(
                        bin.resolve("pgbackrest"),
                        """
                        #!/bin/sh
                        while [ -e %1$s/away ]; do sleep 0.2; done
                        case "$*" in *archive-push*) [ ! -e %1$s/slow ] || sleep 1 ;; esac
                        PATH=${PATH#%1$s/bin:}
                        exec pgbackrest "$@"
                        """
                                .formatted(home));
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        for (TestNode node : cluster.nodes) {
            node.environment(Map.of("PATH", bin + ":" + System.getenv("PATH")));
            node.writeConfig(withBackups(cluster.yaml(node), node));
            node.edit(file -> file.addLast("bootstrap.initdb", "wal-segsize: '1'"));
        }
    }

    /** Adds backups to a node's configuration, into a repository beside the nodes' directories. */
    static String withBackups(String yaml, TestNode node) throws IOException {
        return withSocket(yaml, node)
                + "\nbackup: {enabled: true, config: "
                + writeConfig(node)
                + "}\n";
    }

    /** pgBackRest logs in through the unix socket. */
    static String withSocket(String yaml, TestNode node) {
        return new YamlFile(yaml)
                .set("postgresql.parameters.unix_socket_directories", node.dir.getParent())
                .addFirst("postgresql.pg_hba", "local all all trust")
                .text();
    }

    private static Path writeConfig(TestNode node) throws IOException {
        return Files.writeString(
                Files.createDirectories(node.dir).resolve("pgbackrest.conf"),
                """
                [global]
                repo1-path=%1$s/repo
                repo1-bundle=y
                log-path=%2$s
                lock-path=%2$s/lock
                spool-path=%2$s/spool
                compress-type=lz4
                archive-push-queue-max=1TB
                """
                        .formatted(node.dir.getParent(), node.dir));
    }

    /** Each segment takes a second. */
    void slowDown() throws IOException {
        Files.writeString(home.resolve("slow"), "");
    }

    /** Every new call hangs, as on a network file system whose server is down. */
    void takeAway() throws IOException {
        Files.createFile(home.resolve("away"));
    }

    void repair() throws IOException {
        Files.deleteIfExists(home.resolve("slow"));
        Files.deleteIfExists(home.resolve("away"));
    }

    /** Waits until no member has a segment that is due for the archive. */
    void awaitArchived() {
        for (TestNode node : cluster.nodes) {
            Await.until(
                    "the archiving of the WAL of " + node.name,
                    LIMIT,
                    () -> dueSegments(node) == 0,
                    cluster::describe);
        }
    }

    static long dueSegments(TestNode node) throws IOException {
        try (Stream<Path> files = Files.list(node.data().resolve("pg_wal/archive_status"))) {
            return files.filter(file -> file.toString().matches(".*/\\p{XDigit}{24}\\.ready"))
                    .count();
        }
    }

    String latestBackup() throws IOException {
        return Files.readSymbolicLink(home.resolve("repo/backup/it/latest")).toString();
    }

    /** Restores a backup without an agent, and returns when it has replayed the whole archive. */
    void restore(String backup, TestNode copy) throws IOException {
        Tools.Result restored =
                Tools.run(
                        LIMIT,
                        List.of(
                                "pgbackrest",
                                "--config=" + writeConfig(copy),
                                "--stanza=it",
                                "--pg1-path=" + copy.data(),
                                "--set=" + backup,
                                "--archive-mode=off",
                                "restore"));
        assertThat(restored.exitCode()).as(restored.output()).isZero();
        copy.start(
                List.of(
                        InstalledPostgres.BIN + "/postgres",
                        "-D",
                        copy.data().toString(),
                        "--port=" + copy.pgPort));
        Await.until(
                "the end of the restore",
                LIMIT,
                () -> copy.query("SELECT pg_is_in_recovery()").equals("f"),
                copy::logTail);
    }

    /**
     * Runs the statement, waits until its WAL is archived, and returns the name of that segment.
     */
    static String archive(TestNode primary, String sql) throws SQLException {
        primary.execute(sql);
        String segment = primary.query("SELECT pg_walfile_name(pg_switch_wal())");
        awaitSegment(primary, segment);
        return segment;
    }

    static void awaitSegment(TestNode primary, String segment) {
        Await.until(
                "the archiving of " + segment,
                LIMIT,
                () ->
                        primary.query(
                                        "SELECT last_archived_wal >= '"
                                                + segment
                                                + "' COLLATE \"C\" IS TRUE FROM pg_stat_archiver")
                                .equals("t"),
                primary::logTail);
    }

    static void awaitBackups(TestNode leader, int count) {
        Await.until(
                "a backup",
                LIMIT,
                () -> {
                    JsonNode backups = leader.json("/backups");
                    return backups.isArray()
                            && backups.size() >= count
                            && !leader.json("/backup").path("status").has("running_since");
                },
                leader::logTail);
    }
}
