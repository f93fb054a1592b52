package io.kumki.agent.postgres.health;

import io.kumki.dcs.cluster.Durations;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The limit on written bytes that a container or a systemd unit can have. The kernel holds each
 * request back whole until the limit allows it, so a large write shows no progress in that time.
 */
final class WriteThrottle {

    /** PostgreSQL writes up to a usual WAL segment at once. */
    private static final long LARGEST_REQUEST_BYTES = 16L << 20;

    /** A throttle that holds a request for longer can't be told from a hang. */
    private static final Duration LONGEST_HOLD = Duration.ofSeconds(60);

    private static final Pattern VERSION_1_GROUP =
            Pattern.compile("(?m)^\\d+:[^:]*\\bblkio\\b[^:]*:/(.*)$");
    private static final Pattern VERSION_2_GROUP = Pattern.compile("(?m)^0::/(.*)$");
    private static final Pattern LIMIT =
            Pattern.compile("(?m)(?:^\\d+:\\d+ |\\bwbps=)([1-9]\\d{0,17})\\b");

    private WriteThrottle() {}

    /** How long a write of that process may be held back. It is zero without a limit. */
    static Duration longestHold(long pid) {
        return longestHold(
                KernelFile.read(Path.of("/proc/" + pid + "/cgroup")), Path.of("/sys/fs/cgroup"));
    }

    /**
     * The lowest limit of any device counts, because the volume may be a partition or be made of
     * several devices.
     */
    static Duration longestHold(String groups, Path mount) {
        return Stream.concat(
                        files(
                                VERSION_1_GROUP.matcher(groups),
                                mount.resolve("blkio"),
                                "blkio.throttle.write_bps_device"),
                        files(VERSION_2_GROUP.matcher(groups), mount, "io.max"))
                .flatMap(file -> LIMIT.matcher(KernelFile.read(file)).results())
                .map(limit ->
                        Duration.ofSeconds(LARGEST_REQUEST_BYTES)
                                .dividedBy(Long.parseLong(limit.group(1))))
                .map(hold -> Durations.shorter(hold, LONGEST_HOLD))
                .max(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }

    /** That file of the process's control group, and of each group above it. */
    private static Stream<Path> files(Matcher group, Path top, String name) {
        return group.results()
                .flatMap(found ->
                        Stream.iterate(
                                top.resolve(found.group(1)),
                                directory -> directory != null && directory.startsWith(top),
                                Path::getParent))
                .map(directory -> directory.resolve(name));
    }
}
