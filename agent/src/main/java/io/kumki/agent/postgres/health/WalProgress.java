package io.kumki.agent.postgres.health;

import io.kumki.agent.postgres.files.WalSegment;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** Shows without a query that a server writes WAL. Thread-safe. */
final class WalProgress {

    /** Longer than the time between two observations of a server that gives no answer. */
    private static final Duration RECENT = Duration.ofSeconds(4);

    /** Ignore older samples, because the server may have written WAL before this stall began. */
    private static final Duration COMPARABLE = Duration.ofSeconds(10);

    private record Look(long newestMillis, long atNanos) {}

    private final LongSupplier clock;
    private Optional<Look> last = Optional.empty();
    private OptionalLong changedNanos = OptionalLong.empty();

    /**
     * @param clock monotonic nanoseconds
     */
    WalProgress(LongSupplier clock) {
        this.clock = clock;
    }

    /** Whether the recent calls have seen a write. It accesses the disk. */
    boolean advances(Path walDirectory) {
        File[] files = Objects.requireNonNullElse(walDirectory.toFile().listFiles(), new File[0]);
        return compare(
                Stream.of(files)
                        .filter(file -> WalSegment.isName(file.getName()))
                        .mapToLong(File::lastModified)
                        .max()
                        .orElse(0));
    }

    private synchronized boolean compare(long newestMillis) {
        long now = clock.getAsLong();
        if (last.filter(before -> now - before.atNanos() < COMPARABLE.toNanos())
                .filter(before -> before.newestMillis() != newestMillis)
                .isPresent()) {
            changedNanos = OptionalLong.of(now);
        }
        last = Optional.of(new Look(newestMillis, now));
        return changedNanos.isPresent() && now - changedNanos.getAsLong() < RECENT.toNanos();
    }
}
