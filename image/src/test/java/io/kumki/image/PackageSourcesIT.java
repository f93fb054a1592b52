package io.kumki.image;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.SimpleFileServer;
import io.kumki.image.Programs.Result;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The Dockerfile's package sources, each played by a local one with an empty package. The builds
 * end before the agent's, and take Debian's packages from the layers of the image under test.
 */
class PackageSourcesIT {

    private static final String CITUS = "postgresql-17-citus-14.1";
    private static final String TAG = Docker.RUN + "-sources";

    @TempDir Path directory;

    private @Nullable HttpServer server;
    private String address = "";

    @BeforeEach
    void serve() {
        Docker.assumeEngine();
        server =
                SimpleFileServer.createFileServer(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        directory,
                        SimpleFileServer.OutputLevel.NONE);
        server.start();
        address = "http://127.0.0.1:" + server.getAddress().getPort();
    }

    @AfterEach
    void end() {
        if (server != null) {
            server.stop(0);
            Docker.tryDocker("rmi", TAG); // a failed build leaves none
        }
    }

    @Test
    @Tag("manual")
    void citusComesFromItsSignedSource() {
        String fingerprint = publish("trixie", CITUS);

        Result build = citus("CITUS_PACKAGE=" + CITUS, "CITUS_KEY_FINGERPRINT=" + fingerprint);

        assertThat(build.exitCode()).as(build.output()).isZero();
        assertThat(inImage("cat /usr/share/" + CITUS)).isEqualTo(CITUS);
    }

    @Test
    void anotherKeyOrFingerprintEndsTheBuild() throws IOException {
        publish("trixie", CITUS);
        refused(
                citus("CITUS_PACKAGE=" + CITUS, "CITUS_KEY_FINGERPRINT=" + "A".repeat(40)),
                "isn't signed by the key " + address + "/gpgkey with the fingerprint AAAA");

        Files.copy(
                directory.resolve("other-key"),
                directory.resolve("gpgkey"),
                StandardCopyOption.REPLACE_EXISTING);
        refused(citus("CITUS_PACKAGE=" + CITUS), "isn't signed by the key " + address + "/gpgkey.");
    }

    @Test
    @Tag("manual")
    void aWrongPackageIsAnsweredWithTheRightOnes() {
        publish("trixie", CITUS);
        refused(citus("CITUS_PACKAGE=postgresql-17-citus-13.0"), "those that it has: " + CITUS);
        refused(citus("CITUS_PACKAGE=postgresql-18-citus-14.1"), "isn't for PG_MAJOR=17");
    }

    @Test
    void postgresqlsOwnSourceNeedsTheKeyThatDebianShipsOrTheNamedOne() {
        publish("trixie-pgdg", "postgresql-17-rare");
        String source = "PGDG_SOURCE=" + address + "/debian";
        refused(
                build("base", "PGDG=yes", source, "EXTENSIONS=rare"),
                "Missing key",
                "isn't signed by the key /usr/share/postgresql-common/pgdg/");

        Result build =
                build(
                        "base",
                        "PGDG=yes",
                        source,
                        "EXTENSIONS=rare",
                        "PGDG_KEY=" + address + "/gpgkey");

        assertThat(build.exitCode()).as(build.output()).isZero();
    }

    /** Returns the fingerprint of the source's key. */
    private String publish(String suite, String name) {
        return Programs.output(
                        Duration.ofSeconds(30),
                        Map.of(),
                        List.of(
                                "src/test/resources/make-package-source",
                                directory.toString(),
                                suite,
                                name))
                .lines()
                .toList()
                .getLast();
    }

    private Result citus(String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.add("CITUS_SOURCE=" + address);
        return build("server", all.toArray(String[]::new));
    }

    private static Result build(String stage, String... arguments) {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                "build",
                                "--force-rm",
                                "--network=host",
                                "--target",
                                stage,
                                "-t",
                                TAG,
                                "--build-arg",
                                "BASE=" + Docker.BASE));
        for (String argument : arguments) {
            command.addAll(List.of("--build-arg", argument));
        }
        command.add("..");
        return Docker.tryDocker(command.toArray(String[]::new));
    }

    private static void refused(Result build, String... texts) {
        assertThat(build.exitCode()).as(build.output()).isNotZero();
        assertThat(build.output()).contains(texts);
    }

    private static String inImage(String script) {
        return Docker.docker("run", "--rm", "--network=none", TAG, "bash", "-c", script);
    }
}
