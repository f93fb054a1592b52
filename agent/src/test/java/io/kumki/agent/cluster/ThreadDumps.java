package io.kumki.agent.cluster;

import io.kumki.agent.fixture.TestDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** An agent that hangs logs nothing, so only its threads can tell why a wait has failed. */
final class ThreadDumps {

    private static final Path JCMD = Path.of(System.getProperty("java.home"), "bin", "jcmd");

    private ThreadDumps() {}

    /**
     * Saves the threads of this JVM's agents beside their logs. Problems are added to the failure.
     */
    static void saveFor(AssertionError failure) {
        for (ProcessHandle agent :
                ProcessHandle.current().children().filter(ThreadDumps::isAgent).toList()) {
            try {
                save(agent.pid());
            } catch (IOException | AssertionError e) {
                failure.addSuppressed(e);
            }
        }
    }

    private static boolean isAgent(ProcessHandle process) {
        return process.info().commandLine().orElse("").contains("/kumki-agent.jar");
    }

    /** Only this command of jcmd includes the virtual threads. */
    private static void save(long pid) throws IOException {
        Path file =
                Files.createDirectories(TestDirectories.SAVED).resolve("threads-" + pid + ".log");
        List<String> command =
                List.of(
                        JCMD.toString(),
                        Long.toString(pid),
                        "Thread.dump_to_file",
                        "-overwrite",
                        file.toString());
        Tools.Result result = Tools.run(Duration.ofSeconds(15), command);
        if (Files.notExists(file)) {
            throw new IOException("agent " + pid + " gave no thread dump: " + result.output());
        }
    }
}
