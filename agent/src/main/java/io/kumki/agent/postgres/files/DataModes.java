package io.kumki.agent.postgres.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Corrects file modes that PostgreSQL refuses, such as those that Kubernetes sets for {@code
 * fsGroup}.
 */
public final class DataModes {

    private static final Logger LOG = LoggerFactory.getLogger(DataModes.class);

    private DataModes() {}

    /** Sets 0700, unless the mode allows no more than 0750. */
    public static void correctDirectory(Path dataDir) throws IOException {
        correct(dataDir, 0027, "rwx------");
    }

    /** Sets 0600 if the key is in the data directory, and other users have access to it. */
    public static void correctKey(Path dataDir, String keyFile) throws IOException {
        Path key = dataDir.resolve(keyFile);
        if (Files.isRegularFile(key) && key.toRealPath().startsWith(dataDir.toRealPath())) {
            correct(key, 0077, "rw-------");
        }
    }

    private static void correct(Path path, int forbidden, String allowed) throws IOException {
        int mode = (int) Files.getAttribute(path, "unix:mode") & 07777;
        if ((mode & forbidden) != 0
                && Files.getOwner(path).equals(Files.getOwner(Path.of("/proc/self")))) {
            Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(allowed));
            LOG.atWarn()
                    .addKeyValue("path", path)
                    .addKeyValue("oldMode", Integer.toOctalString(mode))
                    .log(
                            "removed the access of group and others, because PostgreSQL refuses that mode");
        }
    }
}
