package io.kumki.agent.upgrade;

import io.kumki.agent.linux.SystemCallException;
import io.kumki.agent.linux.SystemCalls;
import io.kumki.agent.postgres.files.ForeignText;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.rejoin.data.ClusterLinks;
import io.kumki.agent.time.Deadline;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Ends the programs and servers of an upgrade, which outlive a killed agent. Blocks. */
final class Leftovers {
    /** In the environment of each of them. The value is the shelf. */
    static final String VARIABLE = "UPGRADE_SHELF";

    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final Duration STEP = Duration.ofMillis(50);
    private static final int FAST_SHUTDOWN = 2;

    private Leftovers() {}

    /** Servers stop cleanly, because a crash would empty the unlogged tables. */
    static void end(UpgradeShelf shelf) throws IOException, InterruptedException {
        Deadline deadline = Deadline.in(LIMIT);
        String mark = VARIABLE + "=" + shelf.shelf() + "\0";
        while (true) {
            List<ProcessHandle> marked =
                    ProcessHandle.allProcesses()
                            .filter(process -> read(process, "environ").contains(mark))
                            .toList();
            marked.stream()
                    .filter(process -> !read(process, "comm").contains("postgres"))
                    .forEach(ProcessHandle::destroyForcibly);
            List<ProcessIdentity> servers =
                    Stream.concat(
                                    Stream.of(shelf.live()),
                                    ClusterLinks.entries(shelf.shelf()).stream())
                            .flatMap(data ->
                                    PostmasterPid.read(data)
                                            .filter(PostmasterPid::ofUpgrade)
                                            .flatMap(file -> file.postmaster(data))
                                            .stream())
                            .toList();
            if (marked.isEmpty() && servers.isEmpty()) {
                return;
            }
            if (deadline.passed()) {
                throw new IOException(
                        "these processes of the upgrade don't end; kill them: "
                                + marked
                                + " "
                                + servers);
            }
            for (ProcessIdentity server : servers) {
                stop(server);
            }
            deadline.pause(STEP);
        }
    }

    private static void stop(ProcessIdentity server) throws IOException {
        try {
            SystemCalls.kill(server.pid(), FAST_SHUTDOWN);
        } catch (SystemCallException e) {
            if (server.alive()) {
                throw e;
            }
        }
    }

    private static String read(ProcessHandle process, String name) {
        try {
            return ForeignText.read(Path.of("/proc/" + process.pid(), name));
        } catch (IOException _) {
            return ""; // it has ended, or is another user's
        }
    }
}
