package io.kumki.agent.cluster;

import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The JVM of the tests' agents. Like the distribution it has a class archive, which shortens each
 * start.
 */
final class AgentJvm {

    private AgentJvm() {}

    /** The command without its main class. Trains a new archive, so call it once. */
    static List<String> prepare() {
        List<String> classPath =
                Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                        .filter(entry -> !entry.isEmpty() && !entry.endsWith("test-classes"))
                        .toList();
        List<String> command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:+UseSerialGC",
                                "-Xmx48m",
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+ExitOnOutOfMemoryError",
                                "--sun-misc-unsafe-memory-access=allow",
                                "--enable-native-access=ALL-UNNAMED",
                                "-cp",
                                String.join(File.pathSeparator, classPath)));
        // classes in directories, as in an IDE, can't be archived
        if (classPath.stream().allMatch(entry -> entry.endsWith(".jar"))) {
            archive(command).ifPresent(file -> command.add("-XX:SharedArchiveFile=" + file));
        }
        return List.copyOf(command);
    }

    private static Optional<Path> archive(List<String> java) {
        Path file =
                Path.of(
                        System.getProperty("java.io.tmpdir"),
                        "kumki-" + UUID.randomUUID() + ".jsa");
        file.toFile().deleteOnExit();
        List<String> command = new ArrayList<>(java);
        command.addAll(
                List.of(
                        "-XX:ArchiveClassesAtExit=" + file,
                        "-Xlog:cds=error",
                        "-Xlog:aot=error",
                        "io.kumki.agent.Main",
                        "--self-test"));
        Programs.Result trained = Programs.run(Duration.ofMinutes(3), command);
        if (trained.exitCode() != 0) {
            System.err.println("agents start without a class archive: " + trained.output());
            return Optional.empty();
        }
        return Optional.of(file);
    }
}
