package io.kumki.agent.features.image;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.config.environment.ImageFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** What a container's file system shows: mounts, limits and the user. Calls block. */
record Container(Path root) {

    static final Container REAL = new Container(Path.of("/"));

    /** The directory of a volume that the engine named itself. */
    private static final Pattern ANONYMOUS = Pattern.compile(".*/[0-9a-f]{64}(/_data)?");

    /** The file with this absolute name. */
    Path file(String name) {
        return root.resolve(name.substring(1));
    }

    /**
     * Whether a mount other than the container's own file system holds this path. If the user
     * mounted only {@code data/}, the image's anonymous volume around it doesn't count.
     */
    boolean inVolume(Path path) throws IOException {
        Path existing = path;
        while (!Files.exists(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        Path real = existing.toRealPath().resolve(existing.relativize(path));
        Map<Path, String> sources = mounts();
        sources.remove(Path.of("/"));
        Path volume = file(ImageFiles.VOLUME);
        if (sources.containsKey(volume.resolve("data"))
                && ANONYMOUS.matcher(sources.getOrDefault(volume, "")).matches()) {
            sources.remove(volume);
        }
        return sources.keySet().stream().anyMatch(real::startsWith);
    }

    /** The source of each mount point. */
    Map<Path, String> mounts() throws IOException {
        Map<Path, String> sources = new HashMap<>();
        for (String line : read("/proc/self/mountinfo").lines().toList()) {
            String[] fields = line.split(" ", -1);
            sources.put(Path.of(fields[4].replace("\\040", " ")), fields[3]);
        }
        return sources;
    }

    /**
     * @param kind {@code uid} or {@code gid}
     */
    String id(String kind) throws IOException {
        return String.valueOf(Files.getAttribute(file("/proc/self"), "unix:" + kind));
    }

    Optional<Long> machineMegabytes() throws IOException {
        return first("MemTotal:\\s*(\\d+)", read("/proc/meminfo"))
                .map(kilobytes -> kilobytes >> 10);
    }

    /** The limit of cgroup v2 or v1, if it is below the machine's memory. */
    Optional<Long> limitMegabytes() throws IOException {
        long machine = machineMegabytes().orElse(Long.MAX_VALUE);
        String limit =
                read("/sys/fs/cgroup/memory.max")
                        + read("/sys/fs/cgroup/memory/memory.limit_in_bytes");
        return first("^(\\d{1,18})$", limit)
                .map(bytes -> bytes >> 20)
                .filter(megabytes -> megabytes < machine);
    }

    /** The quota of cgroup v2 or v1, rounded up. */
    Optional<Long> limitCpus() throws IOException {
        String limit = read("/sys/fs/cgroup/cpu.max");
        if (limit.isEmpty()) {
            limit =
                    read("/sys/fs/cgroup/cpu/cpu.cfs_quota_us")
                            + " "
                            + read("/sys/fs/cgroup/cpu/cpu.cfs_period_us");
        }
        Optional<Long> period = first(" ([1-9]\\d*)$", limit);
        return first("^(\\d+) ", limit)
                .flatMap(quota -> period.map(length -> Math.ceilDiv(quota, length)));
    }

    private static Optional<Long> first(String pattern, String text) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .findFirst()
                .map(match -> Long.valueOf(match.group(1)));
    }

    private String read(String name) throws IOException {
        return Files.exists(file(name))
                ? new String(Files.readAllBytes(file(name)), StandardCharsets.UTF_8).strip()
                : "";
    }

    /** The entries of a directory, sorted; none if it doesn't exist. */
    static List<Path> list(Path directory) throws IOException {
        return Files.isDirectory(directory) ? ClusterLinks.entries(directory) : List.of();
    }
}
