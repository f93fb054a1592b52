package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.FreePort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Backups to a real S3 server on loopback, configured by variables as in the chart. */
class S3BackupIT {
    private static final Duration LIMIT = Duration.ofSeconds(120);
    private static final String KEY = "test-key";
    private static final String SECRET = "test-secret";

    private final int port = FreePort.next();

    @Test
    void aScheduledBackupAndTheArchiveRestoreAnEarlierTime() throws Exception {
        try (TestCluster cluster =
                TestCluster.prepare(1, new TestCluster.Settings(120, 1, 30, "", ""))) {
            TestNode node = cluster.nodes.getFirst();
            Path s3 = cluster.home().resolve("s3");
            Process server = startServer(s3);
            try {
                Await.until(
                        "the S3 server",
                        LIMIT,
                        () ->
                                !server.isAlive()
                                        || Files.readString(s3.resolve("log")).contains("API:"),
                        server::toString);
                assertThat(server.isAlive()).as(Files.readString(s3.resolve("log"))).isTrue();
                node.environment(variables(node, s3));
                node.writeConfig(
                        TestRepository.withSocket(cluster.yaml(node), node)
                                + "\nbackup: {enabled: true}\n");
                node.start();
                backUpAndRestore(node);
                assertThat(s3.resolve("data/backups/shop/archive/it")).isNotEmptyDirectory();
            } finally {
                server.destroyForcibly().waitFor();
            }
        }
    }

    private static void backUpAndRestore(TestNode node) throws Exception {
        InProcessCtl ctl = new InProcessCtl(node);
        Await.until(
                "a backup",
                LIMIT,
                () -> node.json("/patroni").path("backup").has("last_success"),
                node::logTail);
        // pgBackRest records the end of a backup in whole seconds
        node.execute("SELECT pg_sleep(1); CREATE TABLE public.orders AS SELECT 1 AS n");
        String between = RestoreCluster.now();
        node.execute("INSERT INTO public.orders VALUES (2)");
        assertThat(ctl.exits(0, "backup check")).contains("WAL reaches the repository");

        ctl.exits(0, "restore --force --to-time", between);

        assertThat(node.query("SELECT sum(n) FROM public.orders")).isEqualTo("1");
    }

    private Map<String, String> variables(TestNode node, Path s3) {
        Map<String, String> variables = new TreeMap<>();
        variables.put("PGBACKREST_REPO1_TYPE", "s3");
        variables.put("PGBACKREST_REPO1_PATH", "/shop");
        variables.put("PGBACKREST_REPO1_BUNDLE", "y");
        variables.put("PGBACKREST_REPO1_S3_BUCKET", "backups");
        variables.put("PGBACKREST_REPO1_S3_REGION", "us-east-1");
        variables.put("PGBACKREST_REPO1_S3_ENDPOINT", "localhost:" + port);
        variables.put("PGBACKREST_REPO1_S3_URI_STYLE", "path");
        variables.put("PGBACKREST_REPO1_S3_KEY", KEY);
        variables.put("PGBACKREST_REPO1_S3_KEY_SECRET", SECRET);
        variables.put("PGBACKREST_REPO1_STORAGE_CA_FILE", s3 + "/public.crt");
        // a container has these directories to itself
        variables.put("PGBACKREST_LOG_PATH", node.dir.toString());
        variables.put("PGBACKREST_LOCK_PATH", node.dir + "/lock");
        return variables;
    }

    private Process startServer(Path s3) throws IOException {
        Files.createDirectories(s3.resolve("data/backups")); // the bucket
        Tools.Result certificate =
                Tools.run(
                        LIMIT,
                        List.of(
                                "openssl",
                                "req",
                                "-x509",
                                "-newkey",
                                "rsa:2048",
                                "-nodes",
                                "-subj",
                                "/CN=localhost",
                                "-addext",
                                "subjectAltName=DNS:localhost",
                                "-keyout",
                                s3 + "/private.key",
                                "-out",
                                s3 + "/public.crt"));
        assertThat(certificate.exitCode()).as(certificate.output()).isZero();
        ProcessBuilder builder =
                new ProcessBuilder(
                                "/var/tmp/kumki-s3/bin/minio",
                                "server",
                                "--address=127.0.0.1:" + port,
                                "--certs-dir=" + s3,
                                s3 + "/data")
                        .redirectErrorStream(true)
                        .redirectOutput(s3.resolve("log").toFile());
        builder.environment().clear();
        builder.environment()
                .putAll(
                        Map.of(
                                "HOME",
                                s3.toString(),
                                "MINIO_ROOT_USER",
                                KEY,
                                "MINIO_ROOT_PASSWORD",
                                SECRET,
                                "MINIO_UPDATE",
                                "off",
                                "MINIO_CALLHOME_ENABLE",
                                "off",
                                "MINIO_BROWSER",
                                "off"));
        return builder.start();
    }
}
