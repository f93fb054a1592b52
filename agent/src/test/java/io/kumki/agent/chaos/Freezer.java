package io.kumki.agent.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Freezes processes by moving them into the frozen control group of {@code tools/test/chaos-hosts}.
 * Signals won't do, because the lease guard holds a server with SIGSTOP and SIGCONT. A fault would
 * end that hold, and the guard would end the fault.
 */
final class Freezer {

    private final Path frozen;
    private final Path running;

    /** A process is listed once for each fault that keeps it frozen. */
    private final List<Long> claims = new ArrayList<>();

    Freezer(String group) {
        Path root = Path.of(Hosts.run("findmnt", "-fno", "TARGET", "-t", "cgroup2").strip());
        String own = Hosts.read(ProcessHandle.current().pid(), "cgroup");
        frozen = root.resolve(group + "/cgroup.procs");
        running = root.resolve(own.replaceFirst("(?s).*0::/", "./").strip() + "/cgroup.procs");
    }

    /**
     * Returns what thaws them.
     *
     * @param processes is asked until it names no new one, because they may fork meanwhile
     */
    synchronized Runnable freeze(Supplier<List<Long>> processes) {
        List<Long> own = new ArrayList<>();
        List<Long> fresh;
        do {
            fresh = processes.get().stream().filter(pid -> !own.contains(pid)).toList();
            fresh.forEach(pid -> move(pid, frozen));
        } while (own.addAll(fresh));
        claims.addAll(own);
        return () -> release(own);
    }

    synchronized boolean isFrozen(long pid) {
        return claims.contains(pid);
    }

    /** Thaws this process, whichever faults froze it. */
    synchronized void thaw(long pid) {
        release(claims.stream().filter(claimed -> claimed == pid).toList());
    }

    /** Also thaws a child that was born while its parent was being frozen. */
    private synchronized void release(List<Long> pids) {
        pids.forEach(claims::remove);
        try {
            Files.readAllLines(frozen).stream()
                    .map(Long::valueOf)
                    .filter(pid -> !claims.contains(pid))
                    .forEach(pid -> move(pid, running));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void move(long pid, Path group) {
        try {
            Files.writeString(group, Long.toString(pid));
        } catch (IOException e) {
            if (!Hosts.hasEnded(pid)) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
