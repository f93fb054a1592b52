package io.kumki.agent.linux;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the programs that still work in a directory: those of an agent that was killed, or a child
 * that left its script's process group. Two writers would leave data that looks complete and isn't.
 *
 * <p>Each inherits an environment variable that names the directory. {@link DirectoryIdentity}
 * rules out the programs of another container that uses the same path. Calls block.
 */
public enum MarkedProcesses {
    /** The value is the data directory that is being filled. */
    OF_COPY("KUMKI_CLONE_INTO"),
    /** The value is the upgrade's shelf. */
    OF_UPGRADE("UPGRADE_SHELF");

    private static final Logger LOG = LoggerFactory.getLogger(MarkedProcesses.class);

    private final String variable;

    MarkedProcesses(String variable) {
        this.variable = variable;
    }

    public String variable() {
        return variable;
    }

    /** Kills all of them, and waits for their end. */
    public void kill(Path directory) {
        List<ProcessHandle> found = find(directory);
        for (ProcessHandle process : found) {
            LOG.atWarn()
                    .addKeyValue("pid", process.pid())
                    .addKeyValue("program", process.info().command().orElse("unknown"))
                    .log("a program of an earlier copy is still running; killing it");
            process.destroyForcibly();
        }
        found.forEach(process -> process.onExit().join());
    }

    /**
     * Spares PostgreSQL's servers, and doesn't wait.
     *
     * @return all that were found, also the servers
     */
    public List<ProcessHandle> killExceptServers(Path directory) {
        List<ProcessHandle> found = find(directory);
        found.stream()
                .filter(process -> !read(process, "comm").contains("postgres"))
                .forEach(ProcessHandle::destroyForcibly);
        return found;
    }

    private List<ProcessHandle> find(Path directory) {
        String mark = "\0" + variable + "=" + directory.toAbsolutePath() + "\0";
        return ProcessHandle.allProcesses()
                .filter(process -> process.pid() != ProcessHandle.current().pid())
                .filter(process -> ("\0" + read(process, "environ")).contains(mark))
                .filter(process -> DirectoryIdentity.samePlace(process.pid(), directory))
                .toList();
    }

    private static String read(ProcessHandle process, String name) {
        try {
            return new String(
                    Files.readAllBytes(Path.of("/proc/" + process.pid(), name)),
                    StandardCharsets.UTF_8);
        } catch (IOException _) {
            return ""; // it has ended, or is another user's and can't write here
        }
    }
}
