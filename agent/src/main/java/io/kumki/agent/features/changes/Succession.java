package io.kumki.agent.features.changes;

import io.kumki.dcs.cluster.Lsn;
import java.util.Optional;

/**
 * What an election proves about the winner's WAL.
 *
 * @param ownData the winner was the last primary itself, so it lacks nothing
 * @param synchronous it has each commit that waited for the synchronous standbys
 * @param tail empty if the winner has no WAL beyond the last primary's published position
 */
public record Succession(boolean ownData, boolean synchronous, Optional<Tail> tail) {

    /** Nothing is proven. */
    public static final Succession UNKNOWN = new Succession(false, false, Optional.empty());

    /**
     * The winner's WAL from the last published position on. A primary that stops cleanly publishes
     * where its last record begins.
     *
     * @param released whether the last leader gave up its key before its lease ran out
     */
    public record Tail(int timeline, Lsn publishedLsn, Lsn endLsn, boolean released) {}
}
