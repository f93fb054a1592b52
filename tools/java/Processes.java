import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Starts, inspects and ends the processes of a local cluster.
 *
 * @param asUser command prefix that drops root; empty for an ordinary user
 */
record Processes(List<String> asUser) {

    /**
     * In a session of its own: Ctrl-C in the terminal is for the demo, which then ends everything
     * in order.
     */
    Process start(Path directory, Path log, List<String> command) throws IOException {
        List<String> whole = new ArrayList<>(List.of("setsid"));
        whole.addAll(asUser);
        whole.addAll(command);
        return new ProcessBuilder(whole)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .directory(directory.toFile())
                .start();
    }

    /** Gives a directory to the user that the servers run as. */
    void own(Path dir) throws IOException {
        if (!asUser.isEmpty()) {
            waitFor(
                    new ProcessBuilder("chown", "-R", "postgres:postgres", dir.toString()).start(),
                    Duration.ofSeconds(10));
        }
    }

    /** Whether the process lives, and has this working directory. */
    boolean worksIn(long pid, Path directory) throws IOException {
        // In a container, root may not read this link of another user's process.
        List<String> command = new ArrayList<>(asUser);
        command.addAll(List.of("readlink", "/proc/" + pid + "/cwd"));
        try (BufferedReader output = new ProcessBuilder(command).start().inputReader()) {
            return directory.toRealPath().toString().equals(output.readLine());
        }
    }

    static void terminate(Process process) {
        if (process != null) {
            process.destroy();
        }
    }

    static void kill(String signal, long pid) {
        try {
            waitFor(
                    new ProcessBuilder("kill", signal, Long.toString(pid)).start(),
                    Duration.ofSeconds(5));
        } catch (IOException e) {
            System.err.println("demo: can't signal process " + pid + ": " + e.getMessage());
        }
    }

    static boolean waitFor(Process process, Duration limit) {
        try {
            return process == null || process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
