package io.kumki.agent.postgres.health;

import io.kumki.dcs.cluster.Lsn;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Tells a disk that hangs from one that is slow. It hangs while all of this holds:
 *
 * <ol>
 *   <li>The WAL's flush position stands still.
 *   <li>A process writes WAL, or a session reads or writes data, and it has never woken up.
 *   <li>That volume's device has completed no request. Network and pooled volumes don't show this.
 * </ol>
 *
 * One thread only.
 */
final class DiskWaits {

    private static final Pattern ACTIVITY =
            Pattern.compile("(?m)^(State|(non)?voluntary_ctxt_switches):.*");

    /** In a device's {@code stat}: the completed reads and the completed writes. */
    private static final int READS = 0;

    private static final int WRITES = 4;

    /** A process that PostgreSQL shows as waiting for a file, with its wait event in lower case. */
    record Waiter(long pid, String event) {
        boolean forWal() {
            return event.startsWith("wal");
        }

        boolean mayRead() {
            return event.endsWith("read") || event.startsWith("aio");
        }
    }

    /** Equal in two checks if nothing has advanced in between. */
    record Standing(Waiter waiter, Lsn flushedLsn, String process, String device) {}

    private final Function<Waiter, Optional<String>> process;
    private final Function<Waiter, String> device;
    private Set<Standing> before = Set.of();

    /**
     * @param process changes whenever that process runs; empty if it is running or has ended
     * @param device changes whenever the device completes a request
     */
    DiskWaits(Function<Waiter, Optional<String>> process, Function<Waiter, String> device) {
        this.process = process;
        this.device = device;
    }

    /** Accesses the directories only now, while they respond. */
    static DiskWaits of(Path dataDir, Path walDirectory) throws IOException {
        Path data = statistics(dataDir);
        Path wal = statistics(walDirectory);
        return new DiskWaits(
                DiskWaits::sleep,
                waiter -> completed(waiter, KernelFile.read(waiter.forWal() ? wal : data)));
    }

    /** What a check shows. */
    enum Finding {
        NO_WAIT,
        /** A wait that is new, or that has made progress. */
        WAITS,
        STANDS_STILL
    }

    Finding look(Lsn flushedLsn, List<Waiter> waiters) {
        Set<Standing> now = new HashSet<>();
        for (Waiter waiter : waiters) {
            process.apply(waiter)
                    .ifPresent(sleep ->
                            now.add(new Standing(waiter, flushedLsn, sleep, device.apply(waiter))));
        }
        // only those count that have stood since the first check, so that the age is one process's
        Set<Standing> same = now.stream().filter(before::contains).collect(Collectors.toSet());
        before = same.isEmpty() ? now : same;
        if (!same.isEmpty()) {
            return Finding.STANDS_STILL;
        }
        return now.isEmpty() ? Finding.NO_WAIT : Finding.WAITS;
    }

    private static Optional<String> sleep(Waiter waiter) {
        String activity =
                ACTIVITY.matcher(KernelFile.read(Path.of("/proc/" + waiter.pid() + "/status")))
                        .results()
                        .map(MatchResult::group)
                        .collect(Collectors.joining());
        return Optional.of(activity).filter(text -> !text.isEmpty() && !text.contains("State:\tR"));
    }

    /** A volume that takes no writes may still serve reads, which don't help a writer. */
    static String completed(Waiter waiter, String statistics) {
        String[] fields = statistics.strip().split(" +", -1);
        if (fields.length <= WRITES) {
            return "";
        }
        return waiter.mayRead() ? fields[READS] + " " + fields[WRITES] : fields[WRITES];
    }

    /** The C library's encoding of the two device numbers. */
    private static Path statistics(Path directory) throws IOException {
        long device = (Long) Files.getAttribute(directory, "unix:dev");
        long major = (device >>> 8 & 0xfff) | (device >>> 32 & ~0xfffL);
        long minor = (device & 0xff) | (device >>> 12 & 0xffff_ff00L);
        return Path.of("/sys/dev/block/" + major + ":" + minor + "/stat");
    }
}
