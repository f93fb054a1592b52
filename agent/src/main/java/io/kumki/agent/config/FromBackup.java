package io.kumki.agent.config;

import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The section {@code bootstrap.from_backup}. Without a time or a point, the whole archive is
 * replayed.
 *
 * @param source the stanza to read
 * @param timeline empty for the cluster's own
 */
public record FromBackup(
        Mode mode,
        BackupSettings source,
        Optional<Instant> time,
        Optional<Instant> restorePoint,
        OptionalLong timeline,
        boolean acceptGap) {

    /** What the new cluster is to its source. */
    public enum Mode {
        /** The new cluster replaces the source, and continues its stanza. */
        RECOVERY,
        /** It runs beside the source. */
        CLONE
    }

    public boolean isClone() {
        return mode == Mode.CLONE;
    }

    /** The time of either kind of target. */
    public Optional<Instant> target() {
        return restorePoint.or(() -> time);
    }
}
