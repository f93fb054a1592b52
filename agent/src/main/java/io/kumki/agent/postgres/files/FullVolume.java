package io.kumki.agent.postgres.files;

import java.io.File;
import java.nio.file.Path;

/** Tells whether a volume has so little room that writes fail. */
public final class FullVolume {

    /**
     * A file system may refuse a new file with this much left, and PostgreSQL extends a table by up
     * to half as much at once.
     */
    private static final long FULL_BYTES = 1L << 20;

    private FullVolume() {}

    /** False if the volume's size is unknown. It accesses the disk. */
    public static boolean holds(Path path) {
        File volume = path.toFile();
        return volume.getUsableSpace() < FULL_BYTES && volume.getTotalSpace() > 0;
    }
}
