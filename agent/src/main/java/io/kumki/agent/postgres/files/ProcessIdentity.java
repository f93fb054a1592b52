package io.kumki.agent.postgres.files;

import io.kumki.agent.time.Deadline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * One process, told apart from a later one with the same number by its start time.
 *
 * @param startTicks field {@code starttime} of {@code /proc/PID/stat}
 */
public record ProcessIdentity(long pid, long startTicks) {

    private static final Duration STEP = Duration.ofMillis(5);

    /** The process that has this number now; empty if none, or only its zombie is left. */
    public static Optional<ProcessIdentity> of(long pid) {
        return pid <= 0
                ? Optional.empty()
                : Stat.read(pid).map(s -> new ProcessIdentity(pid, s.startTicks));
    }

    /** Whether it still runs; a zombie doesn't. Costs one read of a file in {@code /proc}. */
    public boolean alive() {
        return Stat.read(pid).filter(stat -> stat.startTicks == startTicks).isPresent();
    }

    /** Whether it was killed or is exiting, so that it runs none of its own code again. */
    public boolean doomed() {
        return Stat.read(pid)
                .filter(stat -> stat.startTicks == startTicks && stat.doomed)
                .isPresent();
    }

    /** Whether it is doomed, but can't end because it waits for a device. */
    public boolean stuck() {
        return Stat.read(pid)
                .filter(stat -> stat.startTicks == startTicks && stat.doomed && stat.state == 'D')
                .isPresent();
    }

    /** Waits for its end, and returns whether it has ended. */
    public boolean endsWithin(Duration limit) throws InterruptedException {
        Deadline deadline = Deadline.in(limit);
        while (alive() && !deadline.passed()) {
            deadline.pause(STEP);
        }
        return !alive();
    }

    /** When it started, as exact as the kernel's boot time (about a second). */
    Optional<Instant> startedAt() {
        return ProcessHandle.of(pid).flatMap(handle -> handle.info().startInstant());
    }

    /**
     * Whether it started at {@code instant}, give or take {@code tolerance}; unknown counts as yes.
     */
    boolean startedAbout(Instant instant, Duration tolerance) {
        return startedAt()
                .map(at -> Duration.between(at, instant).abs().compareTo(tolerance) <= 0)
                .orElse(true);
    }

    private record Stat(long startTicks, char state, boolean doomed) {

        /** In the field {@code flags}. */
        private static final long EXITING = 0x4;

        /** In the field {@code signal}, which has the pending ones. */
        private static final long SIGKILL = 1 << 8;

        /** Empty if there is no such process, or it is a zombie. */
        static Optional<Stat> read(long pid) {
            String text;
            try {
                text =
                        new String(
                                Files.readAllBytes(Path.of("/proc/" + pid + "/stat")),
                                StandardCharsets.ISO_8859_1);
            } catch (IOException e) {
                return Optional.empty();
            }
            // the name is in parentheses and may hold anything, also blanks and parentheses
            String[] fields = text.substring(text.lastIndexOf(')') + 2).split(" ", -1);
            char state = fields[0].charAt(0);
            boolean doomed =
                    (Long.parseLong(fields[6]) & EXITING) != 0
                            || (Long.parseLong(fields[28]) & SIGKILL) != 0;
            return state == 'Z' || state == 'X'
                    ? Optional.empty()
                    : Optional.of(new Stat(Long.parseLong(fields[19]), state, doomed));
        }
    }
}
