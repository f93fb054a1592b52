package io.kumki.ctl.install.update;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.ctl.CommandLineUnderTest;
import io.kumki.ctl.FakeStore;
import io.kumki.ctl.console.Console;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.machine.LocalSoftware;
import io.kumki.ctl.install.system.LocalProgram;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.BundleFile;
import io.kumki.dcs.FreePort;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** New storage options, tried by the real pgBackRest at a real S3 server on loopback. */
@Tag("extra")
class StorageChangeTest {

    private static final String SECRET = "test-secret";

    private final int port = FreePort.next();
    private final Path home;
    private final String working;

    StorageChangeTest(@TempDir Path home) throws IOException {
        this.home = home;
        Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxr-xr-x"));
        working =
                """
                repo1-type=s3
                repo1-s3-bucket=backups
                repo1-s3-region=us-east-1
                repo1-s3-endpoint=localhost:%d
                repo1-s3-uri-style=path
                repo1-s3-key=test-key
                repo1-s3-key-secret=%s
                repo1-storage-ca-file=%s/public.crt
                """
                        .formatted(port, SECRET, home);
    }

    @Test
    void onlyWorkingOptionsPassAndEachMistakeIsExplained() throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "install runs as root");
        Process server = startServer();
        try {
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> Files.readString(home.resolve("log")).contains("API:"));
            kumkictl(
                    "init shop pg-1=10.0.0.1 --backups /shop --directory %s/shop --backup-storage %s"
                            .formatted(home, file(working.replace(SECRET, "revoked"))));
            kumkictl(
                    "install %1$s/shop/pg-1.kumki --root %1$s --bin-dir /pg --data-dir %1$s/pg/data --pooler"
                            .formatted(home));

            refused(SECRET, "mistyped", "SignatureDoesNotMatch", "Check repo1-s3-key-secret");
            refused("=backups", "=missing", "NoSuchBucket", "Check repo1-s3-bucket");
            refused("=backups", "=empty", "new repo1-s3-bucket, the repository has nothing");
            refused("repo1-storage-ca", "#", "verify certificate", "Check repo1-storage-ca-file");
            refused("repo1-s3-region", "#", "requires option: repo1-s3-region");
            refused("=path", "=path\nrepo1-s3-colour=red", "invalid option 'repo1-s3-colour'");
            createData();
            FileTime untouched = Files.getLastModifiedTime(home.resolve("s3/backups"));
            change(working).tryOut();

            assertThat(Files.getLastModifiedTime(home.resolve("s3/backups")))
                    .as("the trial has written there")
                    .isGreaterThan(untouched);
            assertThat(home.resolve("s3/backups")).isEmptyDirectory();
        } finally {
            server.destroyForcibly().waitFor();
        }
    }

    private void createData() throws IOException {
        LocalProgram.require("install", "-d", "-o", "postgres", home + "/pg");
        Path initdb =
                LocalSoftware.packagedPrograms(Optional.empty()).orElseThrow().resolve("initdb");
        LocalProgram created =
                LocalProgram.asPostgres(
                        Map.of(), initdb.toString(), "--no-sync", home + "/pg/data");
        assertThat(created.succeeded()).as(created.errors()).isTrue();
    }

    private void refused(String right, String wrong, String... words) throws IOException {
        assertThatThrownBy(change(working.replace(right, wrong))::tryOut)
                .hasMessageContainingAll(words)
                .hasMessageContaining("kumkictl storage change FILE")
                .hasMessageNotContainingAny(SECRET, "mistyped", "earlier cluster", "\"archive\"");
    }

    private StorageChange change(String options) throws IOException {
        kumkictl("storage change %s --directory %s/shop".formatted(file(options), home));
        Bundle bundle = Bundle.class.cast(BundleFile.read(home.resolve("shop/pg-1.kumki")));
        InstalledFiles files = new InstalledFiles(home);
        PrintStream out = new PrintStream(OutputStream.nullOutputStream());
        return new StorageChange(
                files,
                files.before(bundle).orElseThrow(),
                bundle,
                new Console(new BufferedReader(Reader.nullReader()), out, out, false));
    }

    private Path file(String text) throws IOException {
        return Files.writeString(home.resolve("given.conf"), text);
    }

    private static void kumkictl(String words) {
        var result = new CommandLineUnderTest(new FakeStore().asBatman()).run(words.split(" ", -1));
        assertThat(result.exitCode()).as(result.err()).isZero();
    }

    private Process startServer() throws IOException {
        Files.createDirectories(home.resolve("s3/backups"));
        Files.createDirectories(home.resolve("s3/empty"));
        LocalProgram.require(
                "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout %1$s/private.key -out %1$s/public.crt"
                        .formatted(home)
                        .split(" ", -1));
        ProcessBuilder builder =
                new ProcessBuilder(
                                "/var/tmp/kumki-s3/bin/minio",
                                "server",
                                "--address=127.0.0.1:" + port,
                                "--certs-dir=" + home,
                                home + "/s3")
                        .redirectErrorStream(true)
                        .redirectOutput(home.resolve("log").toFile());
        Map<String, String> variables = builder.environment();
        variables.clear();
        variables.put("HOME", home.toString());
        variables.put("MINIO_ROOT_USER", "test-key");
        variables.put("MINIO_ROOT_PASSWORD", SECRET);
        variables.put("MINIO_UPDATE", "off");
        variables.put("MINIO_CALLHOME_ENABLE", "off");
        variables.put("MINIO_BROWSER", "off");
        return builder.start();
    }
}
