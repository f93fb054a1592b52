package io.kumki.agent.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Programs that outlive a killed agent or server, such as a backup, and still write files. */
final class LeftoverProcesses {

    private LeftoverProcesses() {}

    /** Kills the database programs that use a test's own directory, and waits for their end. */
    static void kill(Path directory) {
        Await.until(
                "the end of all programs in " + directory,
                Duration.ofSeconds(10),
                () -> {
                    List<ProcessHandle> left = find(directory);
                    left.forEach(ProcessHandle::destroyForcibly);
                    return left.isEmpty();
                },
                () -> find(directory).stream().map(ProcessHandle::info).toList().toString());
    }

    private static List<ProcessHandle> find(Path directory) {
        return ProcessHandle.allProcesses()
                .filter(LeftoverProcesses::isDatabaseProgram)
                .filter(process -> uses(process, directory))
                .toList();
    }

    /** A developer's shell or pager may use the directory too. */
    private static boolean isDatabaseProgram(ProcessHandle process) {
        return process.info().command().orElse("").matches(".*/(postgres|initdb|pg\\w+)");
    }

    private static boolean uses(ProcessHandle process, Path directory) {
        try {
            return Files.readSymbolicLink(Path.of("/proc/" + process.pid(), "cwd"))
                            .startsWith(directory)
                    || process.info().commandLine().orElse("").contains(directory + "/");
        } catch (IOException endedOrForeign) {
            return false;
        }
    }
}
