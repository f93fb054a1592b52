package io.kumki.agent.features.backup.verify;

import java.nio.file.Path;

/** The space on the scratch directory's volume, which a live server may share. */
record Room(Path directory, long freeBytes, long totalBytes) {

    /** More than a fast restore writes between two checks. */
    private static final long LEAST_RESERVE = 512L << 20;

    private static final long MOST_RESERVE = 5L << 30;

    static Room in(Path directory) {
        return new Room(
                directory, directory.toFile().getUsableSpace(), directory.toFile().getTotalSpace());
    }

    /** Fails unless a tenth of the volume stays free after {@code bytes} more. */
    void require(long bytes) throws CannotVerify {
        long reserve = Math.clamp(totalBytes / 10, LEAST_RESERVE, MOST_RESERVE);
        if (freeBytes - bytes < reserve) {
            throw new CannotVerify(
                    "the volume of "
                            + directory
                            + " has "
                            + (freeBytes >> 20)
                            + " MB free, but "
                            + (bytes > 0 ? "the backup needs " + (bytes >> 20) + " MB, and " : "")
                            + (reserve >> 20)
                            + " MB must stay free. Enlarge it, or set backup.verify.directory");
        }
    }
}
