package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.model.LocalServer.Sender;

/**
 * What a synchronous standby must have done with a commit before it is acknowledged ({@code
 * synchronous_commit}).
 */
public enum Confirmation {
    /** {@code remote_write}. */
    WRITTEN,
    /** {@code on}. */
    FLUSHED,
    /** {@code remote_apply}. */
    REPLAYED;

    /** Parses {@code synchronous_commit}. Values that wait for no standby count as the default. */
    public static Confirmation of(String synchronousCommit) {
        return switch (synchronousCommit) {
            case "remote_write" -> WRITTEN;
            case "remote_apply" -> REPLAYED;
            default -> FLUSHED;
        };
    }

    /** The position up to which this standby has confirmed commits. */
    public Lsn by(Sender sender) {
        return switch (this) {
            case WRITTEN -> sender.writtenLsn();
            case FLUSHED -> sender.flushedLsn();
            case REPLAYED -> sender.replayedLsn();
        };
    }
}
