package io.kumki.ha.upgrade;

import io.kumki.dcs.cluster.Lsn;
import java.util.Optional;

/**
 * What an upgrade has left in {@code DATA_DIR.kumki-upgrade}.
 *
 * @param linked present from the end of the links until they are installed or discarded
 */
public record UpgradeDisk(Stage stage, Optional<Linked> linked) {
    public static final UpgradeDisk CLEAN = new UpgradeDisk(Stage.CLEAN, Optional.empty());

    /** From {@link #TOUCHED} on, no server may start. */
    public enum Stage {
        CLEAN,
        /** Files that don't affect the data directory. */
        SCRATCH,
        /** pg_upgrade or the linking has begun. */
        TOUCHED,
        /** This is the reserve, and the cluster has run on the new version. */
        KEPT,
        INSTALLING,
        ERASING,
        UNREADABLE
    }

    /**
     * A complete new directory.
     *
     * @param oldCheckpoint where the old data ended when it was linked
     */
    public record Linked(String newIdentifier, Lsn oldCheckpoint) {}

    public boolean barsStart() {
        return stage != Stage.CLEAN && stage != Stage.SCRATCH;
    }
}
