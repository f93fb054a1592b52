package io.kumki.agent.cluster;

import io.kumki.agent.postgres.InstalledPostgres;
import io.kumki.dcs.FreePort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Somebody tries a backup with the settings of the cluster: the copy is promoted, and archives its
 * log where the cluster has its own.
 */
final class TestRestore {

    /** Whether a server has the table that the copy got after its promotion. */
    static final String FOUND = "SELECT to_regclass('test_of_the_backup') IS NOT NULL";

    /** Whether a segment of the newest timeline is in the archive. */
    private static final String ARCHIVED =
            "SELECT last_archived_wal ~ ('^' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)"
                    + " || '.{16}$') FROM pg_stat_archiver";

    private static final String BIN = InstalledPostgres.BIN + "/";
    private static final Duration LIMIT = Duration.ofSeconds(40);

    private TestRestore() {}

    /**
     * @param between after the backup, before the copy is started
     */
    static void promoted(TestCluster cluster, TestNode source, Path archive, Step between)
            throws Exception {
        Path data = cluster.home().resolve("restored");
        String from =
                "postgresql://replicator:%s@127.0.0.1:%d"
                        .formatted(TestNode.PASSWORD, source.pgPort);
        Tools.Result copied =
                Tools.run(
                        LIMIT,
                        List.of(BIN + "pg_basebackup", "-c", "fast", "-D", data + "", "-d", from));
        if (copied.exitCode() != 0) {
            throw new AssertionError(copied.output());
        }
        between.run();
        Files.writeString(data.resolve("recovery.signal"), "");
        int port = FreePort.next();
        Process server =
                new ProcessBuilder(
                                BIN + "postgres",
                                "-D",
                                data.toString(),
                                "--port=" + port,
                                "--listen_addresses=127.0.0.1",
                                "--unix_socket_directories=",
                                "--archive_mode=on",
                                "--archive_command=test ! -f %s/%%f && cp %%p %s/%%f"
                                        .formatted(archive, archive),
                                "--restore_command=cp %s/%%f %%p".formatted(archive))
                        .redirectErrorStream(true)
                        .redirectOutput(cluster.home().resolve("restored.log").toFile())
                        .start();
        try {
            Await.until(
                    "the promotion of the copy",
                    LIMIT,
                    () -> ask(port, "SELECT pg_is_in_recovery()").equals("f"),
                    () -> log(cluster));
            ask(port, "CREATE TABLE test_of_the_backup (id int); SELECT pg_switch_wal()");
            Await.until(
                    "the log of the copy in the archive",
                    LIMIT,
                    () -> ask(port, ARCHIVED).equals("t"),
                    () -> log(cluster));
        } finally {
            server.destroy();
            if (!server.waitFor(10, TimeUnit.SECONDS)) {
                server.destroyForcibly();
            }
        }
    }

    /** What happens meanwhile. */
    @FunctionalInterface
    interface Step {
        void run() throws Exception;
    }

    private static String ask(int port, String sql) throws Exception {
        try (Connection connection =
                        DriverManager.getConnection(
                                "jdbc:postgresql://127.0.0.1:" + port + "/postgres",
                                "postgres",
                                TestNode.PASSWORD);
                Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return "";
            }
            try (ResultSet rows = statement.getResultSet()) {
                return rows.next() ? String.valueOf(rows.getString(1)) : "";
            }
        }
    }

    private static String log(TestCluster cluster) {
        try {
            return Files.readString(cluster.home().resolve("restored.log"));
        } catch (java.io.IOException e) {
            return e.toString();
        }
    }
}
