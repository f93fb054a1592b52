package io.kumki.agent.host;

import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * The directory on tmpfs in which everything about one data directory is that ends with the
 * machine.
 */
public final class RuntimeDirectory {

    private RuntimeDirectory() {}

    /**
     * Private to this user, because write access could disable the guard and the lock.
     *
     * @param base a writable directory on tmpfs, such as {@code /dev/shm}
     * @throws IOException if it can't be created, or belongs to another user
     */
    public static Path of(Path base, Path dataDir) throws IOException {
        String user = System.getProperty("user.name");
        int hash = dataDir.toAbsolutePath().normalize().toString().hashCode();
        Path directory = base.resolve("kumki-" + user + "-" + Integer.toHexString(hash));
        if (!Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
            Files.createDirectory(directory, AtomicFiles.PRIVATE_DIRECTORY);
        }
        boolean ours =
                Files.getOwner(directory, LinkOption.NOFOLLOW_LINKS).getName().equals(user)
                        && PosixFilePermissions.toString(Files.getPosixFilePermissions(directory))
                                .equals("rwx------");
        if (!ours) {
            throw new IOException(directory + " isn't a directory of " + user + " alone");
        }
        return directory;
    }
}
