package io.kumki.agent.postgres.rejoin.archive;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.rejoin.HistoryFile;
import io.kumki.common.files.AtomicFiles;
import io.kumki.dcs.cluster.TimelineHistory.Entry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The segments of earlier timelines in {@code pg_wal}, from the one in which the history leaves
 * their timeline.
 *
 * <p>No recovery along this history reads them, because the next timeline's first segment repeats
 * their valid part. Each member's copy ends at another point, so an archive accepts only one of
 * them. PostgreSQL would offer a refused one indefinitely, and archive nothing after it.
 *
 * <p>Each change is one rename or one empty file, so an agent may die at any point. Calls block.
 */
final class AbandonedSegments {

    static final String PARTIAL = ".partial";

    static final Pattern SEGMENT = Pattern.compile(WalSegment.PATTERN + "(\\.partial)?");

    private static final long SMALLEST_SEGMENT = 1 << 20;

    private final Path dataDir;
    private final Path wal;

    AbandonedSegments(Path dataDir) {
        this.dataDir = dataDir;
        this.wal = dataDir.resolve("pg_wal");
    }

    /**
     * Oldest first. A timeline that the history doesn't name may have the last copy of commits, so
     * its segments don't count.
     */
    List<String> of(int timeline) throws IOException {
        List<Entry> history = HistoryFile.entries(dataDir, timeline).orElse(List.of());
        return history.isEmpty()
                ? List.of()
                : segments().stream()
                        .filter(name -> timeline(name) < timeline)
                        .filter(name -> history.stream().anyMatch(end -> isBeyond(name, end)))
                        .toList();
    }

    boolean isReady(String name) {
        return Files.exists(status(name, ".ready"));
    }

    /** Whether PostgreSQL will offer it to the archive, now or before it recycles the file. */
    boolean willBeOffered(String name) {
        return isReady(name) || Files.notExists(status(name, ".done"));
    }

    /** PostgreSQL then recycles the file without archiving it. */
    void withdraw(String name) throws IOException {
        if (isReady(name)) {
            AtomicFiles.rename(status(name, ".ready"), status(name, ".done"));
        } else {
            Files.write(status(name, ".done"), new byte[0]);
        }
    }

    private boolean isBeyond(String name, Entry end) {
        // 0 if the file is gone. A size that is too small only spares a segment
        long segmentBytes = wal.resolve(name).toFile().length();
        return timeline(name) == end.timeline()
                && segmentBytes >= SMALLEST_SEGMENT
                && Long.bitCount(segmentBytes) == 1
                && name.compareTo(
                                WalSegment.at(end.timeline(), end.switchLsn(), segmentBytes).name())
                        >= 0;
    }

    private static int timeline(String name) {
        return WalSegment.parse(name).timeline();
    }

    private List<String> segments() throws IOException {
        try (Stream<Path> files = Files.list(wal)) {
            return files.map(ClusterLinks::name)
                    .filter(SEGMENT.asMatchPredicate())
                    .sorted()
                    .toList();
        }
    }

    private Path status(String name, String suffix) {
        return wal.resolve("archive_status").resolve(name + suffix);
    }
}
