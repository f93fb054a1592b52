package io.kumki.agent.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;

/**
 * Identifies a directory by device and inode. Another container may have another directory at the
 * same path, and a copy has the same content; neither has the same identity.
 *
 * @param key the file key of {@link BasicFileAttributes}
 */
public record DirectoryIdentity(Object key) {

    /**
     * The identity of the directory that the path leads to; empty if there is none, or it can't be
     * read.
     */
    public static Optional<DirectoryIdentity> of(Path directory) {
        try {
            return Optional.ofNullable(
                            Files.readAttributes(directory, BasicFileAttributes.class).fileKey())
                    .map(DirectoryIdentity::new);
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /**
     * The identity of a process's working directory, which for each process of a server is its data
     * directory; empty if the process has ended or is another user's.
     */
    public static Optional<DirectoryIdentity> whereWorks(long pid) {
        return of(Path.of("/proc/" + pid + "/cwd"));
    }

    /**
     * Whether the path means the same place to that process as to us. A place that doesn't exist
     * yet is identified by the nearest directory above it.
     */
    public static boolean samePlace(long pid, Path path) {
        Path there = path.toAbsolutePath().normalize();
        Optional<DirectoryIdentity> ours = of(there);
        while (ours.isEmpty() && there.getParent() != null) {
            there = there.getParent();
            ours = of(there);
        }
        Path root = Path.of("/proc/" + pid + "/root");
        return ours.isPresent() && ours.equals(of(root.resolve(there.toString().substring(1))));
    }
}
