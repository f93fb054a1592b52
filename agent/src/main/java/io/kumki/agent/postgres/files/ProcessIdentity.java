package io.kumki.agent.postgres.files;

import io.kumki.agent.time.Deadline;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Stream;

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

    /** Whether one of its threads is left. Costs one read of a file in {@code /proc}. */
    public boolean alive() {
        return Stat.read(pid).filter(stat -> stat.startTicks == startTicks).isPresent();
    }

    /** Whether it was killed or is exiting, so that it runs none of its own code again. */
    public boolean doomed() {
        return Stat.read(pid)
                .filter(stat -> stat.startTicks == startTicks && stat.doomed)
                .isPresent();
    }

    /** Whether it is doomed, but can't end because one of its threads waits for a device. */
    public boolean stuck() {
        return doomed() && threads().anyMatch(thread -> thread.state == 'D');
    }

    /** Waits for its end, and returns whether it has ended. */
    public boolean endsWithin(Duration limit) throws InterruptedException {
        return Deadline.in(limit).await(STEP, () -> !alive());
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

    /** Empty if the process is gone. */
    private Stream<Stat> threads() {
        return Stream.ofNullable(new File("/proc/" + pid + "/task").listFiles())
                .flatMap(Arrays::stream)
                .flatMap(thread -> Stat.read(thread.toPath()).stream());
    }

    private record Stat(long startTicks, char state, int threads, boolean doomed) {

        /** In the field {@code flags}. */
        private static final long EXITING = 0x4;

        /** In the field {@code signal}, which has the pending ones. */
        private static final long SIGKILL = 1 << 8;

        /**
         * Empty if all threads of the process have ended. Linux shows a zombie as soon as the first
         * thread has ended, but files and ports stay open until the last one has.
         */
        static Optional<Stat> read(long pid) {
            return read(Path.of("/proc/" + pid))
                    .filter(stat -> stat.threads > 1 || (stat.state != 'Z' && stat.state != 'X'));
        }

        /** Reads the directory of a process or a thread. Empty if that is gone. */
        static Optional<Stat> read(Path directory) {
            String text;
            try {
                text =
                        new String(
                                Files.readAllBytes(directory.resolve("stat")),
                                StandardCharsets.ISO_8859_1);
            } catch (IOException e) {
                return Optional.empty();
            }
            // the name is in parentheses and may hold anything, also blanks and parentheses
            String[] fields = text.substring(text.lastIndexOf(')') + 2).split(" ", 30);
            boolean doomed =
                    (Long.parseLong(fields[6]) & EXITING) != 0
                            || (Long.parseLong(fields[28]) & SIGKILL) != 0;
            return Optional.of(
                    new Stat(
                            Long.parseLong(fields[19]),
                            fields[0].charAt(0),
                            Integer.parseInt(fields[17]),
                            doomed));
        }
    }
}
