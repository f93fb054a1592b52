package io.kumki.image;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.image.Programs.Result;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The engine of this machine, by its command line. */
final class Docker {

    /** Image under test, see tools/test/run-containers. */
    static final String IMAGE = variable("KUMKI_IMAGE");

    /** etcd and HAProxy. */
    static final String TOOLS = variable("KUMKI_TOOLS_IMAGE");

    /** Its base image. */
    static final String BASE = variable("KUMKI_TEST_BASE");

    /** A text that lies around the sources, and must be in no image. */
    static final String CANARY = variable("KUMKI_TEST_CANARY");

    /**
     * Label and prefix of all that this run starts: tools/test/run-containers removes what is left.
     */
    static final String RUN = variable("KUMKI_TEST_RUN");

    static final String RUN_LABEL = "io.kumki.run";

    private static final Duration LIMIT = Duration.ofSeconds(90);

    private static final Path LOGS = Path.of("target", "failsafe-reports", "container-logs");

    private Docker() {}

    private static String variable(String name) {
        return System.getenv().getOrDefault(name, "");
    }

    static void assumeEngine() {
        assumeTrue(!RUN.isEmpty(), "the images aren't built: run make test-all ONLY=containers");
    }

    static String docker(String... arguments) {
        return Programs.output(LIMIT, Map.of(), command(arguments));
    }

    /** Of a call that may fail. */
    static Result tryDocker(String... arguments) {
        return Programs.run(LIMIT, Map.of(), command(arguments));
    }

    /** Removes containers with their volumes, and keeps their logs. */
    static void remove(String... containers) {
        for (String container : containers) {
            if (keepLog(container)) {
                docker("rm", "-fv", container);
            }
        }
    }

    /**
     * Adds a container's whole log to the reports, because it may go before its test fails. Returns
     * false if there is no such container.
     */
    static boolean keepLog(String container) {
        Result log = tryDocker("logs", container);
        if (log.exitCode() != 0) {
            return false;
        }
        try {
            Files.writeString(
                    Files.createDirectories(LOGS).resolve(container + ".log"),
                    log.output() + "\n",
                    CREATE,
                    APPEND);
            return true;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> command(String... arguments) {
        List<String> command = new ArrayList<>(List.of("docker"));
        command.addAll(List.of(arguments));
        return command;
    }

    /** A statement as the superuser on a container's own server, without the network. */
    static Result psql(String container, String statement) {
        return tryDocker(
                "exec",
                container,
                "psql",
                "-XqAt",
                "-v",
                "ON_ERROR_STOP=1",
                "-d",
                "postgres",
                "-c",
                statement);
    }
}
