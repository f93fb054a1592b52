package io.kumki.agent.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Programs that outlive a killed agent or server, such as a backup, and still write files. */
final class LeftoverProcesses {

    private LeftoverProcesses() {}

    /** Kills all that work in a test's own directory or name a file in it, and waits for them. */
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
        return ProcessHandle.allProcesses().filter(process -> uses(process, directory)).toList();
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
