package io.kumki.agent.postgres.process;

import io.kumki.agent.linux.DirectoryIdentity;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.time.Deadline;
import io.kumki.dcs.cluster.Durations;
import io.kumki.ha.model.LocalServer.Postmaster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Server processes whose postmaster is gone. Idle ones exit by themselves, but a busy one
 * continues, and its commit is acknowledged. So a server counts as stopped only when all of them
 * have exited. One that was killed and only waits for the disk can't commit, so its member may hand
 * over.
 *
 * <p>A process counts if its working directory is the data directory and it has the server's shared
 * memory, which every write needs. {@link DirectoryIdentity} compares the directories, because
 * another container may use the same path. The logger doesn't count, and exits with the last of the
 * others. Neither does a single-user server, which its lock file identifies. {@code VolumeLock} is
 * no help here, because the server may have been started without it. Calls block for one scan of
 * {@code /proc}, which takes tens of milliseconds on a busy machine. It is skipped after a {@link
 * CleanExit}, because a switchover would wait for it.
 */
public final class Orphans {

    private static final Logger LOG = LoggerFactory.getLogger(Orphans.class);

    private static final Duration STEP = Duration.ofMillis(5);

    /** A killed process ends in milliseconds; one that was missed is killed after this. */
    private static final Duration AGAIN = Duration.ofMillis(200);

    /** What the kernel adds to the path of a directory that was removed under its processes. */
    private static final String REMOVED = " (deleted)";

    private static final Pattern PID = Pattern.compile("\\d{1,18}");

    private final ServerSetup installation;
    private final ServerProcess process;
    private final CleanExit cleanExit;

    /** Processes of a server whose data directory is gone are found by it. */
    private volatile Optional<DirectoryIdentity> lastHome = Optional.empty();

    /** The working directory of the last postmaster that was seen, as the kernel shows it. */
    private volatile String lastPath = "";

    public Orphans(ServerSetup installation, ServerProcess process) {
        this.installation = installation;
        this.process = process;
        this.cleanExit = new CleanExit(installation, process);
    }

    /** Remembers where this postmaster works, for {@link #noneCanRun}. */
    public void follow(ProcessIdentity postmaster) {
        String path = workingDirectory(postmaster.pid());
        if (!path.isEmpty()) {
            lastPath = path;
        }
    }

    /**
     * Whether every server process in that directory has ended or is doomed. It accesses no disk,
     * so another container's server at the same path makes the answer false.
     */
    public boolean noneCanRun() {
        String path = lastPath;
        return !path.isEmpty()
                && process.lastSeen().filter(known -> known.alive() && !known.doomed()).isEmpty()
                && inPath(path).stream().allMatch(ProcessIdentity::doomed);
    }

    /**
     * Waits for the processes that {@link #noneCanRun} has found. It accesses no disk.
     *
     * @param forDisk the shorter limit for processes that wait for their disk
     */
    boolean doomedEndWithin(Duration limit, Duration forDisk) throws InterruptedException {
        Deadline deadline = Deadline.in(limit);
        List<ProcessIdentity> left = inPath(lastPath);
        while (left.stream().anyMatch(ProcessIdentity::alive)) {
            if (deadline.passed() || deadline.elapsed().compareTo(forDisk) > 0 && areStuck(left)) {
                return false;
            }
            deadline.pause(STEP);
        }
        return true;
    }

    private static List<ProcessIdentity> inPath(String path) {
        return ProcessHandle.allProcesses()
                .map(ProcessHandle::pid)
                .filter(pid -> workingDirectory(pid).equals(path) && mayBeOfServer(pid))
                .flatMap(pid -> ProcessIdentity.of(pid).stream())
                .toList();
    }

    /** Whether these can only end once their disk responds. */
    private static boolean areStuck(List<ProcessIdentity> left) {
        return left.stream().anyMatch(ProcessIdentity::stuck)
                && left.stream().allMatch(one -> one.doomed() || !one.alive());
    }

    /**
     * What is left of a server without a working postmaster. It waits for processes that end by
     * themselves.
     */
    public Postmaster remains(Duration limit) throws InterruptedException {
        List<ProcessIdentity> left = leftAfter(limit);
        if (left.isEmpty()) {
            return Postmaster.STOPPED;
        }
        return areStuck(left) && areStuck(find()) ? Postmaster.KILLED : Postmaster.ORPHANED;
    }

    /** Empty while a postmaster runs, because the processes are its children. */
    List<ProcessIdentity> find() {
        Predicate<Long> worksHere = home();
        if (cleanExit.isProven()) {
            return List.of();
        }
        List<ProcessIdentity> found = new ArrayList<>();
        Set<String> ofServers = new HashSet<>();
        try (DirectoryStream<Path> all =
                Files.newDirectoryStream(Path.of("/proc"), name -> number(name) > 1)) {
            for (Path entry : all) {
                if (belongs(entry, worksHere, ofServers)) {
                    ProcessIdentity.of(number(entry)).ifPresent(found::add);
                }
            }
        } catch (IOException e) {
            throw new IllegalStateException("/proc can't be read: " + e, e);
        }
        // an exiting postmaster has given up its shared memory already
        process.lastSeen()
                .filter(known -> known.stuck() && !found.contains(known))
                .ifPresent(found::add);
        if (found.isEmpty()) {
            return List.of();
        }
        // checked last: a server has its lock file before it has shared memory
        long single = process.file().map(file -> -file.pid()).orElse(0L);
        found.removeIf(one -> one.pid() == single);
        return process.postmaster().filter(server -> !server.stuck()).isPresent()
                ? List.of()
                : List.copyOf(found);
    }

    /**
     * Comparing a directory accesses its file system, which may hang, so only those of servers are
     * compared. Reading a memory map is slow, so it comes first only for a server's first process.
     *
     * @param ofServers the working directories of processes with shared memory, so far
     */
    private static boolean belongs(Path entry, Predicate<Long> worksHere, Set<String> ofServers) {
        long pid = number(entry);
        String directory = workingDirectory(pid);
        if (ofServers.contains(directory)) {
            return worksHere.test(pid) && hasSharedMemory(entry);
        }
        if (directory.isEmpty() || !hasSharedMemory(entry)) {
            return false;
        }
        ofServers.add(directory);
        return worksHere.test(pid);
    }

    /**
     * Waits for those that end by themselves.
     *
     * @return whether none is left
     */
    public boolean endWithin(Duration limit) throws InterruptedException {
        return leftAfter(limit).isEmpty();
    }

    private List<ProcessIdentity> leftAfter(Duration limit) throws InterruptedException {
        Deadline deadline = Deadline.in(limit);
        List<ProcessIdentity> left = find();
        while (!left.isEmpty() && !deadline.passed()) {
            deadline.pause(STEP);
            left = left.stream().anyMatch(ProcessIdentity::alive) ? left : find();
        }
        return left;
    }

    /**
     * Kills them, as PostgreSQL itself does with what is left after a crash; the recovery that
     * follows is safe.
     *
     * @param forDisk the shorter limit for processes that wait for their disk
     * @return how many there were
     * @throws IllegalStateException if some can't be ended within the limit
     */
    int kill(Duration limit, Duration forDisk) throws InterruptedException {
        Deadline deadline = Deadline.in(limit);
        List<ProcessIdentity> left = find();
        int count = left.size();
        if (count > 0) {
            LOG.atWarn()
                    .addKeyValue("pids", left.stream().map(ProcessIdentity::pid).toList())
                    .log("the postmaster is gone and left processes behind; killing them");
        }
        while (!left.isEmpty()) {
            left.stream()
                    .filter(ProcessIdentity::alive)
                    .forEach(one ->
                            ProcessHandle.of(one.pid()).ifPresent(ProcessHandle::destroyForcibly));
            if (!endWithin(Durations.shorter(deadline.left(), AGAIN))
                    && (deadline.passed()
                            || deadline.elapsed().compareTo(forDisk) > 0 && areStuck(find()))) {
                throw new IllegalStateException(
                        "the postmaster is gone, and its processes "
                                + find().stream().map(ProcessIdentity::pid).toList()
                                + " cannot be killed: check that their disk responds");
            }
            left = find();
        }
        return count;
    }

    /** Another user's process can't be inspected, and doesn't belong to this server. */
    private Predicate<Long> home() {
        Path named = installation.dataDir();
        Optional<DirectoryIdentity> now = DirectoryIdentity.of(named);
        if (now.isPresent()) {
            lastHome = now;
            return pid -> now.equals(DirectoryIdentity.whereWorks(pid));
        }
        // removed under its processes: no other directory has its inode before they have ended
        Optional<DirectoryIdentity> last = lastHome;
        String gone = named.toAbsolutePath().normalize() + REMOVED;
        return pid -> {
            String shown = workingDirectory(pid);
            return last.isPresent()
                    ? shown.endsWith(REMOVED) && last.equals(DirectoryIdentity.whereWorks(pid))
                    : shown.equals(gone) && DirectoryIdentity.samePlace(pid, Path.of("/"));
        };
    }

    /** Whether a process of our user may belong to any server. Accesses no disk. */
    static boolean mayBeOfServer(long pid) {
        return !workingDirectory(pid).isEmpty() && hasSharedMemory(Path.of("/proc/" + pid));
    }

    /** As the kernel shows it; empty if it can't be read. */
    private static String workingDirectory(long pid) {
        try {
            return Files.readSymbolicLink(Path.of("/proc/" + pid + "/cwd")).toString();
        } catch (IOException e) {
            return "";
        }
    }

    private static long number(Path entry) {
        Path name = entry.getFileName();
        String text = name == null ? "" : name.toString();
        return PID.matcher(text).matches() ? Long.parseLong(text) : 0;
    }

    /** Each server process attaches a System V segment, even if most shared memory uses mmap. */
    private static boolean hasSharedMemory(Path entry) {
        try {
            return new String(
                            Files.readAllBytes(entry.resolve("maps")), StandardCharsets.ISO_8859_1)
                    .contains("/SYSV");
        } catch (NoSuchFileException e) {
            return false;
        } catch (IOException e) {
            // unreadable or exiting; the next scan decides
            return true;
        }
    }
}
