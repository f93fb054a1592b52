package io.kumki.agent.postgres.process;

import io.kumki.agent.time.Deadline;
import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Tells a slow stop from one that hangs. A stopping server answers no query, so this watches the
 * I/O of its processes in {@code /proc}. One thread only.
 */
final class StopProgress {

    private static final Duration INTERVAL = Duration.ofMillis(500);

    /** One page. A process that only wakes up reads a few bytes too. */
    private static final long LEAST_BYTES = 8192;

    /**
     * A checkpointer that still polls waits for a silent standby, which PostgreSQL disconnects
     * after 60 s by default.
     */
    private static final int PATIENCE_WHILE_POLLING = 3;

    private static final Pattern BYTES = Pattern.compile("(?m)^[rw]char: (\\d+)");
    private static final Pattern SLEEPS =
            Pattern.compile("(?m)^voluntary_ctxt_switches:\\s+(\\d+)");

    private final long postmaster;
    private final Predicate<String> titles;
    private final Duration patience;
    private List<Long> processes = List.of();
    private Counters last = new Counters(0, 0, false);
    private Deadline nextLook = Deadline.in(INTERVAL);
    private Deadline withoutWork;
    private Deadline withoutLife;

    /**
     * @param sleeps how often the checkpointer has gone to sleep
     * @param syncing whether it waits for the disk
     */
    private record Counters(long bytes, long sleeps, boolean syncing) {}

    private StopProgress(long postmaster, Predicate<String> titles, Duration patience) {
        this.postmaster = postmaster;
        this.titles = titles;
        this.patience = patience;
        this.withoutWork = Deadline.in(patience.multipliedBy(PATIENCE_WHILE_POLLING));
        this.withoutLife = Deadline.in(patience);
    }

    /** For a checkpoint of a server that still has clients. */
    static StopProgress ofCheckpoint(long postmaster, Duration patience) {
        return new StopProgress(postmaster, StopProgress::isCheckpointer, patience);
    }

    /** The logger doesn't count, because it writes a line for each refused client. */
    static StopProgress ofShutdown(long postmaster, Duration patience) {
        return new StopProgress(postmaster, title -> !title.trim().endsWith(": logger"), patience);
    }

    /** For the shutdown checkpoint and its way to the standbys. */
    static StopProgress ofSending(long postmaster, Duration patience) {
        return new StopProgress(
                postmaster, title -> isCheckpointer(title) || isSender(title), patience);
    }

    /** Whether the processes only wait, and not for the disk. */
    boolean isIdle() {
        return (hangs() || withoutWork.elapsed().compareTo(patience) > 0) && !last.syncing;
    }

    boolean hangs() {
        if (!nextLook.passed()) {
            return false;
        }
        nextLook = Deadline.in(INTERVAL);
        Counters now = read();
        boolean woke = now.sleeps != last.sleeps;
        // the sum shrinks when a process ends, which is progress too
        boolean worked = Math.abs(now.bytes - last.bytes) >= LEAST_BYTES || woke && now.syncing;
        last = now;
        if (worked) {
            withoutWork = Deadline.in(patience.multipliedBy(PATIENCE_WHILE_POLLING));
        }
        if (worked || woke) {
            withoutLife = Deadline.in(patience);
        }
        return withoutWork.passed() || withoutLife.passed();
    }

    private Counters read() {
        if (processes.isEmpty()) {
            processes = children(postmaster, titles);
        }
        String checkpointer =
                processes.stream()
                        .filter(pid -> isCheckpointer(proc(pid, "cmdline")))
                        .map(pid -> proc(pid, "status"))
                        .findFirst()
                        .orElse("");
        return new Counters(
                processes.stream().mapToLong(pid -> sum(BYTES, proc(pid, "io"))).sum(),
                sum(SLEEPS, checkpointer),
                checkpointer.contains("State:\tD"));
    }

    static List<Long> children(long postmaster, Predicate<String> titles) {
        return ProcessHandle.of(postmaster).stream()
                .flatMap(ProcessHandle::children)
                .map(ProcessHandle::pid)
                .filter(pid -> titles.test(proc(pid, "cmdline")))
                .toList();
    }

    static boolean isSender(String title) {
        return title.contains(": walsender ");
    }

    private static boolean isCheckpointer(String title) {
        return title.contains(": checkpointer");
    }

    private static long sum(Pattern counter, String text) {
        return counter.matcher(text)
                .results()
                .mapToLong(found -> Long.parseLong(found.group(1)))
                .sum();
    }

    /** Empty if the process has ended. */
    private static String proc(long pid, String file) {
        try {
            return ForeignText.read(Path.of("/proc", Long.toString(pid), file));
        } catch (IOException _) {
            return "";
        }
    }
}
