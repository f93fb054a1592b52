package io.kumki.agent.postgres.rejoin.copy;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.rejoin.Source.Sizes;
import io.kumki.agent.postgres.rejoin.data.CopyLog;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that a copy has room, before anything is changed. Each volume must hold its share of the
 * source's tablespaces, and preferably also the old data until the copy is complete.
 */
public final class CloneSpace {

    /** The WAL that streams in while the copy is made: at least two segments. */
    private static final long LOG_BYTES = 32L << 20;

    private static final int UNIT = 1024;

    /** Files take less space there than their size, so too little room is only a warning. */
    public static final Set<String> COMPRESSING = Set.of("zfs", "btrfs", "bcachefs", "f2fs");

    private static final Logger LOG = LoggerFactory.getLogger(CloneSpace.class);

    private CloneSpace() {}

    /**
     * What a volume holds.
     *
     * @param old what the copy replaces
     * @param leftovers of copies that were interrupted
     */
    private record Volume(Path example, long needed, long old, long leftovers) {

        Volume plus(Volume other) {
            return new Volume(
                    example, needed + other.needed, old + other.old, leftovers + other.leftovers);
        }
    }

    /**
     * @param beside whether there is room for the copy and for what it replaces
     * @param lacking what is missing even without that, and what to do; empty if there is room
     */
    record Room(boolean beside, Optional<String> lacking) {}

    /** The size of the old data. A copy of the same cluster is about as large. */
    static Sizes estimate(Path dataDir) throws IOException {
        SortedMap<String, Long> sizes = new TreeMap<>(Map.of("", old(dataDir, dataDir)));
        for (Path location : ClusterLinks.of(dataDir).tablespaces().values()) {
            sizes.put(location.toString(), old(dataDir, location));
        }
        return new Sizes(sizes);
    }

    static Room room(PostgresConfig config, Sizes sizes, List<String> options) throws IOException {
        Path dataDir = config.files().dataDir();
        SortedMap<String, Path> mapping = CopyTargets.mapping(options);
        Map<FileStore, Volume> volumes = new LinkedHashMap<>();
        for (Map.Entry<String, Long> entry : sizes.bytes().entrySet()) {
            boolean main = entry.getKey().isEmpty();
            Path place =
                    main ? dataDir : mapping.getOrDefault(entry.getKey(), Path.of(entry.getKey()));
            Volume part =
                    new Volume(
                            place,
                            entry.getValue() + (main ? LOG_BYTES : 0),
                            old(dataDir, place),
                            bytes(place.resolve(CopyLog.STAGING))
                                    + bytes(place.resolve(CopyLog.OLD)));
            volumes.merge(Files.getFileStore(existing(place)), part, Volume::plus);
        }
        boolean beside = true;
        for (Map.Entry<FileStore, Volume> entry : volumes.entrySet()) {
            Volume volume = entry.getValue();
            long free = entry.getKey().getUsableSpace() + volume.leftovers();
            beside &= free >= volume.needed();
            Optional<String> lacking = lacking(volume, free + volume.old(), entry.getKey().type());
            if (lacking.isPresent()) {
                return new Room(false, lacking);
            }
        }
        return new Room(beside, Optional.empty());
    }

    private static Optional<String> lacking(Volume volume, long free, String fileSystem) {
        if (free >= volume.needed()) {
            return Optional.empty();
        }
        if (COMPRESSING.contains(fileSystem)) {
            LOG.atWarn()
                    .addKeyValue("volume", volume.example())
                    .addKeyValue("neededBytes", volume.needed())
                    .addKeyValue("freeBytes", free)
                    .log("the copy has room only if the file system compresses it well");
            return Optional.empty();
        }
        return Optional.of(
                "no room for the copy: it needs "
                        + text(volume.needed())
                        + " on the volume of "
                        + volume.example()
                        + ", where "
                        + text(free)
                        + " are free or would become free; nothing was removed. Make room there, or"
                        + " move postgresql.data_dir to a larger volume");
    }

    /** What the cluster in {@code dataDir} has at a place. */
    private static long old(Path dataDir, Path place) throws IOException {
        if (place.equals(dataDir)) {
            return bytes(place)
                    - bytes(place.resolve(CopyLog.STAGING))
                    - bytes(place.resolve(CopyLog.OLD));
        }
        long sum = 0;
        for (Path entry : ClusterLinks.tablespaceEntries(dataDir, place)) {
            sum += bytes(entry);
        }
        return sum;
    }

    private static Path existing(Path path) {
        Path found = path.toAbsolutePath();
        while (!Files.exists(found)) {
            Path parent = found.getParent();
            if (parent == null) {
                break;
            }
            found = parent;
        }
        return found;
    }

    /**
     * The size of a directory, without following links. Files that vanish meanwhile don't count.
     */
    static long bytes(Path root) throws IOException {
        if (!Files.exists(root, LinkOption.NOFOLLOW_LINKS)) {
            return 0;
        }
        long[] sum = new long[1];
        Path start = Files.isSymbolicLink(root) ? root.toRealPath() : root;
        Files.walkFileTree(
                start,
                new SimpleFileVisitor<>() {
                    @Override
                    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                        sum[0] += attributes.isRegularFile() ? attributes.size() : 0;
                        return FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult visitFileFailed(Path file, IOException failure) {
                        return FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult postVisitDirectory(
                            Path directory,
                            @org.jspecify.annotations.Nullable IOException failure) {
                        return FileVisitResult.CONTINUE;
                    }
                });
        return sum[0];
    }

    /** For people: {@code 1.5 GB}. */
    public static String text(long bytes) {
        double value = bytes;
        List<String> units = List.of("bytes", "kB", "MB", "GB", "TB");
        int unit = 0;
        while (value >= UNIT && unit < units.size() - 1) {
            value /= UNIT;
            unit++;
        }
        return unit == 0
                ? bytes + " bytes"
                : String.format(Locale.ROOT, "%.1f %s", value, units.get(unit));
    }
}
