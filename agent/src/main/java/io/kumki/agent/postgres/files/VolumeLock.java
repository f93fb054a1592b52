package io.kumki.agent.postgres.files;

import static io.kumki.agent.linux.SystemCalls.O_CLOEXEC;
import static io.kumki.agent.linux.SystemCalls.O_RDONLY;
import static io.kumki.agent.linux.SystemCalls.O_RDWR;

import io.kumki.agent.linux.SystemCallException;
import io.kumki.agent.linux.SystemCalls;
import io.kumki.agent.postgres.programs.ProgramCall;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Allows one agent and one server per data directory, even across containers or machines that share
 * a volume. PostgreSQL's own checks fail there, because process IDs and shared memory aren't
 * shared.
 *
 * <ol>
 *   <li>The agent holds a lock on {@code NAME.kumki-agent} beside the data directory, and on the
 *       directory itself where it exists: the volume may be mounted at either.
 *   <li>Each server process holds one on {@code PG_VERSION}, inherited from the shell that starts
 *       the server. So a server that outlives its agent still holds the lock.
 *   <li>If the server's lock is taken, the agent continues only if it can see a process with that
 *       file open. That process belongs to the local server, so process IDs can be trusted.
 * </ol>
 *
 * <p>All locks use flock(2). The kernel releases each when its last process exits.
 */
public final class VolumeLock {

    private static final String BESIDE = KumkiFile.LOCK.text();

    /** An exit code that no other program uses. */
    private static final int TAKEN = 75;

    /**
     * Shell code that takes the server's lock on {@code $lock}. The program that the shell executes
     * inherits it.
     */
    public static final String SERVER_SCRIPT =
            "if [ -r \"$lock\" ] && exec 9<\"$lock\"; then flock -s -w 5 -E "
                    + TAKEN
                    + " 9; if [ $? = "
                    + TAKEN
                    + " ]; then echo \"$lock is locked by another container or machine\" >&2; exit "
                    + TAKEN
                    + "; fi; fi; ";

    /** A local server that is just ending still has its lock, but no longer shows its files. */
    private static final int LOOKS = 10;

    private static final Duration BETWEEN_LOOKS = Duration.ofMillis(100);

    private final List<Integer> held;

    private VolumeLock(List<Integer> held) {
        this.held = List.copyOf(held);
    }

    /** The result of {@link #take}. */
    public sealed interface Outcome {

        /** Held until the process exits or {@link #close} is called. */
        record Held(VolumeLock lock) implements Outcome {}

        /**
         * Another agent or server uses the directory. The reason is a sentence without the
         * directory's name, with the remedy.
         */
        record Refused(String reason) implements Outcome {}

        /** The file system doesn't support locks. */
        record Impossible(String reason) implements Outcome {}
    }

    /** Blocks for about a second at most. */
    public static Outcome take(Path dataDir) {
        List<Integer> held = new ArrayList<>();
        List<String> failures = new ArrayList<>();
        try {
            for (Path place : places(dataDir)) {
                try {
                    held.add(lock(place, Files.isDirectory(place) ? O_RDONLY : O_RDWR));
                } catch (IOException e) {
                    if (taken(e)) {
                        return refused(
                                held,
                                "another agent works there, in another container or on another machine (it has the lock on "
                                        + place
                                        + "): stop that one first (\"docker ps --filter volume=...\"), or give this one a volume of its own");
                    }
                    failures.add(e.getMessage());
                }
            }
            Path server = serverFile(dataDir);
            if (Files.exists(server) && staysLockedElsewhere(server)) {
                return refused(
                        held,
                        "a PostgreSQL server that can't be seen from here, in another container or on another machine, still runs there (it has the lock on "
                                + server
                                + "): end that one first (\"docker ps --filter volume=...\"), or give this one a volume of its own");
            }
        } catch (IOException e) {
            failures.add(e.toString());
        }
        return held.isEmpty()
                ? new Outcome.Impossible(String.join("; ", failures))
                : new Outcome.Held(new VolumeLock(held));
    }

    /**
     * The file that carries the server's lock. It is created with the cluster and moves with it.
     */
    public static Path serverFile(Path dataDir) {
        return dataDir.resolve("PG_VERSION");
    }

    /** Wraps a program that accesses the data directly, so that it holds the server's lock. */
    public static ProgramCall locked(ProgramCall call, Path dataDir) {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                "/bin/sh",
                                "-c",
                                "lock=$1; shift; " + SERVER_SCRIPT + "exec \"$@\"",
                                "sh",
                                serverFile(dataDir).toString()));
        command.addAll(call.command());
        return call.withCommand(command);
    }

    /** Releases the lock. Call it at most once. */
    public void close() throws IOException {
        for (int fd : held) {
            SystemCalls.close(fd);
        }
    }

    private static boolean staysLockedElsewhere(Path server) throws IOException {
        for (int look = 1; look < LOOKS; look++) {
            if (!lockedElsewhere(server)) {
                return false;
            }
            LockSupport.parkNanos(BETWEEN_LOOKS.toNanos());
        }
        return lockedElsewhere(server);
    }

    private static boolean lockedElsewhere(Path server) throws IOException {
        try {
            SystemCalls.close(lock(server, O_RDWR));
            return false;
        } catch (IOException e) {
            return taken(e) && !openHere(server);
        }
    }

    private static boolean taken(IOException e) {
        return e instanceof SystemCallException call
                && call.errno() == SystemCallException.EWOULDBLOCK;
    }

    private static Outcome refused(List<Integer> held, String reason) throws IOException {
        new VolumeLock(held).close();
        return new Outcome.Refused(reason);
    }

    private static int lock(Path file, int flags) throws IOException {
        int fd = SystemCalls.open(file.toString(), flags | O_CLOEXEC);
        try {
            SystemCalls.flock(fd, file.toString());
            return fd;
        } catch (IOException e) {
            SystemCalls.close(fd);
            throw e;
        }
    }

    /** The paths to lock. There is at least one, unless the file system is read-only. */
    private static List<Path> places(Path dataDir) throws IOException {
        List<Path> places = new ArrayList<>();
        boolean there = Files.isDirectory(dataDir);
        Path real = there ? dataDir.toRealPath() : dataDir.toAbsolutePath().normalize();
        if (there) {
            places.add(real);
        }
        Path parent = real.getParent();
        if (parent != null && (!there || sameVolume(real, parent))) {
            Files.createDirectories(parent);
            Path beside = parent.resolve(real.getFileName() + BESIDE);
            if (Files.isWritable(parent) || Files.exists(beside)) {
                try {
                    Files.createFile(
                            beside,
                            PosixFilePermissions.asFileAttribute(
                                    PosixFilePermissions.fromString("rw-------")));
                } catch (FileAlreadyExistsException e) {
                    // left by an earlier agent, or held by a running one
                }
                places.add(beside);
            }
        }
        return places;
    }

    /** Files beside a mount point are on another volume. */
    private static boolean sameVolume(Path one, Path other) throws IOException {
        return Files.getAttribute(one, "unix:dev").equals(Files.getAttribute(other, "unix:dev"));
    }

    /** Whether another process that we can see has the file open. */
    private static boolean openHere(Path file) throws IOException {
        Object wanted = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
        String self = Long.toString(ProcessHandle.current().pid());
        try (Stream<Path> processes = Files.list(Path.of("/proc"))) {
            return processes
                    .filter(process -> process.getFileName().toString().matches("\\d+"))
                    .filter(process -> !process.endsWith(self))
                    .anyMatch(process -> has(process, wanted));
        }
    }

    private static boolean has(Path process, Object wanted) {
        try (Stream<Path> open = Files.list(process.resolve("fd"))) {
            return open.anyMatch(descriptor -> wanted.equals(key(descriptor)));
        } catch (IOException | UncheckedIOException e) {
            return false; // it has ended, or is another user's
        }
    }

    private static Object key(Path descriptor) {
        try {
            Object key = Files.readAttributes(descriptor, BasicFileAttributes.class).fileKey();
            return key == null ? descriptor : key;
        } catch (IOException e) {
            return descriptor; // closed meanwhile
        }
    }
}
