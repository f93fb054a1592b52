package io.kumki.agent.postgres.rejoin.data;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/**
 * Finds volumes that are mounted at or inside a data directory. It reads the kernel's table,
 * because a bind mount can have the same device number, and a btrfs subvolume has another without a
 * mount.
 */
public final class MountPoints {

    private static final Path TABLE = Path.of("/proc/self/mountinfo");

    /** The field of a line that holds the mount point; see proc_pid_mountinfo(5). */
    private static final int PLACE = 4;

    private MountPoints() {}

    /**
     * @throws IOException if an entry can't be renamed and removed, because it has a mount point
     */
    public static void mustBeAbsentIn(Path dataDir) throws IOException {
        if (!Files.isDirectory(dataDir)) {
            return;
        }
        List<String> mounts = all();
        for (Path entry : ClusterLinks.entries(dataDir.toRealPath())) {
            String prefix = escaped(entry) + "/";
            if (!DataRemoval.isTheVolumes(entry)
                    && mounts.stream().anyMatch(mount -> mount.startsWith(prefix))) {
                throw new IOException(
                        entry
                                + " is or contains a mount point, which a copy can't replace, so the old data stays."
                                + " Mount that volume elsewhere, and use a symbolic link");
            }
        }
    }

    /** The mount point of the volume that has this path, or would have it. */
    public static Path of(Path path) throws IOException {
        Path existing = path.toAbsolutePath();
        while (!Files.exists(existing)) {
            existing = Objects.requireNonNull(existing.getParent());
        }
        List<String> mounts = all();
        Path place = existing.toRealPath();
        while (place.getParent() != null && !mounts.contains(escaped(place) + "/")) {
            place = place.getParent();
        }
        return place;
    }

    static boolean includes(Path realDirectory) throws IOException {
        return all().contains(escaped(realDirectory) + "/");
    }

    /** Escaped as in the table, with a slash at the end. */
    private static List<String> all() throws IOException {
        return ForeignText.read(TABLE)
                .lines()
                .map(line -> line.split(" ", -1)[PLACE] + "/")
                .toList();
    }

    private static String escaped(Path path) {
        return path.toString()
                .replace("\\", "\\134")
                .replace(" ", "\\040")
                .replace("\t", "\\011")
                .replace("\n", "\\012");
    }
}
