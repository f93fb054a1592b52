package io.kumki.agent.cluster;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The JVM of the tests' agents. Their starts take much of the suite's CPU time, so it has a class
 * archive and compiles later than the distribution does.
 */
final class AgentJvm {

    private static final List<String> CLASS_PATH =
            Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                    .filter(entry -> !entry.isEmpty() && !entry.endsWith("test-classes"))
                    .toList();

    private static final List<String> JAVA =
            List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-XX:+UseSerialGC",
                    "-Xmx48m",
                    "-XX:TieredStopAtLevel=1",
                    "-XX:CompileThresholdScaling=5",
                    "-XX:+ExitOnOutOfMemoryError",
                    "--sun-misc-unsafe-memory-access=allow",
                    "--enable-native-access=ALL-UNNAMED",
                    "-Dio.netty.jfr.enabled=false",
                    "-Dio.netty.allocator.type=unpooled",
                    "-Dvertx.disableDnsResolver=true",
                    "-cp",
                    String.join(File.pathSeparator, CLASS_PATH));

    private static final Path ARCHIVE =
            Path.of(System.getProperty("java.io.tmpdir"), "kumki-" + UUID.randomUUID() + ".jsa");

    private AgentJvm() {}

    /** The command without its main class. The first call trains the archive. */
    static synchronized List<String> command() {
        // classes in directories, as in an IDE, can't be archived
        if (!CLASS_PATH.stream().allMatch(entry -> entry.endsWith(".jar"))) {
            return JAVA;
        }
        if (Files.notExists(ARCHIVE)) {
            train();
        }
        return with("-XX:SharedArchiveFile=" + ARCHIVE);
    }

    /**
     * The command with copies of the jars in {@code directory}. In a user namespace, the tests'
     * user loses its right to read root's Maven repository.
     */
    static List<String> commandWithJarsIn(Path directory) throws IOException {
        List<String> entries = new ArrayList<>();
        for (String entry : CLASS_PATH) {
            Path path = Path.of(entry);
            if (Files.isRegularFile(path)) {
                // Files.copy calls access(2), which ignores that right
                byte[] jar = Files.readAllBytes(path);
                path = Files.write(directory.resolve(entries.size() + ".jar"), jar);
            }
            entries.add(path.toString());
        }
        List<String> command = new ArrayList<>(JAVA);
        command.set(command.indexOf("-cp") + 1, String.join(File.pathSeparator, entries));
        return command;
    }

    private static void train() {
        ARCHIVE.toFile().deleteOnExit();
        try (TestCluster cluster = TestCluster.prepare(1, TestCluster.Settings.USUAL)) {
            TestNode node = cluster.nodes.getFirst();
            node.startOn(with("-XX:ArchiveClassesAtExit=" + ARCHIVE));
            Await.until(
                    "the training node", TestCluster.HEALTHY, cluster::healthy, cluster::describe);
            node.stop();
        }
    }

    private static List<String> with(String option) {
        return Stream.concat(JAVA.stream(), Stream.of(option)).toList();
    }
}
