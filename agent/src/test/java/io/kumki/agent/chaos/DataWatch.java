package io.kumki.agent.chaos;

import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Notices if a member's data is removed before a new copy is in its place. The hosts have room for
 * two copies, so that must never happen. The exception is data that pg_rewind left unfinished.
 */
final class DataWatch {

    /** Much shorter than a base backup. */
    private static final Duration STEP = Duration.ofMillis(50);

    private final List<Path> directories;
    private final Set<Path> usable = new HashSet<>();
    private final Set<Path> removed = new HashSet<>();

    DataWatch(List<Path> directories) {
        this.directories = directories;
    }

    /** Watches until the JVM ends. */
    void start() {
        Thread.ofPlatform()
                .daemon()
                .name("data-watch")
                .start(() -> {
                    while (true) {
                        look();
                        LockSupport.parkNanos(STEP.toNanos());
                    }
                });
    }

    synchronized void look() {
        for (Path data : directories) {
            if (isBeingRewound(data)) {
                usable.remove(data);
            } else if (hasCluster(data)) {
                usable.add(data);
            } else if (usable.remove(data)) {
                removed.add(data);
            }
        }
    }

    /** The data directories that lost their cluster at some time. */
    synchronized Set<Path> removed() {
        return Set.copyOf(removed);
    }

    /** Only the marker of a rewind is a named pipe. */
    private static boolean isBeingRewound(Path data) {
        Path marker = data.resolve(UnfinishedMarker.NAME);
        return Files.exists(marker) && !Files.isRegularFile(marker);
    }

    /** The data directory is checked twice, because a rename may move the cluster back to it. */
    private static boolean hasCluster(Path data) {
        return Stream.of(data, data.resolve(".kumki-old"), Incidents.unmounted(data), data)
                .anyMatch(place -> Files.exists(place.resolve("global/pg_control")));
    }
}
