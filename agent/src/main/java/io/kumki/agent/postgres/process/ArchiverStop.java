package io.kumki.agent.postgres.process;

import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.process.ServerProcess.Signal;
import io.kumki.agent.time.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Keeps a stopping server from archiving its whole backlog first. The segments stay marked, so the
 * next server or the agent archives them. One thread only.
 *
 * <p>The running command may finish, because a plain {@code cp} would leave half a file in the
 * archive. Only pgBackRest is known to be safe to interrupt.
 */
final class ArchiverStop {

    /** A repository that works takes a segment within this time. */
    private static final Duration PATIENCE = Duration.ofSeconds(1);

    private final List<Long> archivers;
    private Optional<Deadline> patience = Optional.of(Deadline.in(PATIENCE));

    /** Create it only after the stop signal, or the postmaster would start another archiver. */
    ArchiverStop(ServerProcess process, ProcessIdentity server) {
        archivers = StopProgress.children(server.pid(), title -> title.contains(": archiver"));
        archivers.stream()
                .flatMap(pid -> ProcessIdentity.of(pid).stream())
                .forEach(archiver -> process.signal(archiver, Signal.TERM));
    }

    void endSlowCommand() {
        if (patience.filter(Deadline::passed).isEmpty()) {
            return;
        }
        patience = Optional.empty();
        archivers.stream()
                .flatMap(pid -> ProcessHandle.of(pid).stream())
                .flatMap(ProcessHandle::descendants)
                .filter(one ->
                        one.info()
                                .commandLine()
                                .orElse("")
                                .matches("(\\S+ )?(\\S*/)?pgbackrest .*"))
                .forEach(ProcessHandle::destroyForcibly);
    }
}
