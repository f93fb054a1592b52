package io.kumki.agent.postgres.health;

import io.kumki.agent.postgres.files.WalSegment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a stuck archiver: the oldest segment that waits for it stays the same. Of a backlog that
 * moves, it reports the age.
 */
final class ArchiverWatch {

    private static final Logger LOG = LoggerFactory.getLogger(ArchiverWatch.class);

    /** PostgreSQL retries a failed segment after a minute, so one failure isn't enough. */
    private static final Duration STUCK_AFTER = Duration.ofSeconds(90);

    /** The directory has one file for each waiting segment, and can be large. */
    private static final Duration INTERVAL = Duration.ofSeconds(10);

    /** The volume fills up in the meantime, so one message would be too easy to miss. */
    private static final Duration REMINDER = Duration.ofMinutes(10);

    private static final Pattern READY = Pattern.compile("(" + WalSegment.PATTERN + ")\\.ready");

    private record Seen(
            Optional<String> oldest,
            long firstNanos,
            long lastNanos,
            Optional<Instant> readySince) {}

    private volatile @Nullable Seen seen;
    private volatile long warnedNanos;

    /** Blocks while it lists the directory. */
    void look(Path walDirectory, long nowNanos) {
        Seen before = seen;
        if (before != null && nowNanos - before.lastNanos() < INTERVAL.toNanos()) {
            return;
        }
        Optional<String> wasStuck = stuckOn();
        Optional<String> oldest = oldestReady(walDirectory.resolve("archive_status"));
        seen =
                new Seen(
                        oldest,
                        before != null && before.oldest().equals(oldest)
                                ? before.firstNanos()
                                : nowNanos,
                        nowNanos,
                        oldest.map(name ->
                                        walDirectory
                                                .resolve("archive_status/" + name + ".ready")
                                                .toFile()
                                                .lastModified())
                                .filter(millis -> millis > 0)
                                .map(Instant::ofEpochMilli));
        Optional<String> stuck = stuckOn();
        if (stuck.isPresent()
                && (wasStuck.isEmpty() || nowNanos - warnedNanos >= REMINDER.toNanos())) {
            warnedNanos = nowNanos;
            LOG.atWarn()
                    .addKeyValue("segment", stuck.get())
                    .log(
                            "the archiver is stuck, so WAL piles up; check archive_command and PostgreSQL's log");
        } else if (wasStuck.isPresent() && stuck.isEmpty()) {
            LOG.atInfo().log("the archiver works again");
        }
    }

    /** For a server that isn't a primary: it may keep waiting segments without archiving them. */
    void reset() {
        seen = null;
    }

    /** Doesn't block. */
    Optional<String> stuckOn() {
        Seen last = seen;
        return last != null && last.lastNanos() - last.firstNanos() >= STUCK_AFTER.toNanos()
                ? last.oldest()
                : Optional.empty();
    }

    /** How long the oldest segment has waited. Doesn't block. */
    Duration backlog(Instant now) {
        return Optional.ofNullable(seen)
                .flatMap(Seen::readySince)
                .map(since -> Duration.between(since, now))
                .filter(Duration::isPositive)
                .orElse(Duration.ZERO);
    }

    private static Optional<String> oldestReady(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> READY.matcher(file.getFileName().toString()))
                    .filter(Matcher::matches)
                    .map(name -> name.group(1))
                    .min(Comparator.naturalOrder());
        } catch (IOException | UncheckedIOException e) {
            LOG.atDebug().addKeyValue("error", e.toString()).log("archive_status can't be listed");
            return Optional.empty();
        }
    }
}
