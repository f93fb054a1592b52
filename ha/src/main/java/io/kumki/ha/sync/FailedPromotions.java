package io.kumki.ha.sync;

import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.PromotionTries;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.Optional;

/**
 * Counts failed promotions, and restores the sync key after one. {@link PromotionTries} explains
 * why that is safe.
 */
public final class FailedPromotions {

    /** A single failure may be transient, and this member may have the most WAL. */
    private static final int MANY = 2;

    /** Older failures don't count, because their cause may have been fixed. */
    private static final Duration COUNTS_FOR = Duration.ofMinutes(10);

    private FailedPromotions() {}

    /** What this turn shows. */
    public static PromotionTries refresh(Situation s) {
        PromotionTries known = s.memory().leader().promotions();
        if (s.server().primary()) {
            return PromotionTries.NONE;
        }
        PromotionTries recent =
                known.failed() > 0 && s.since(known.lastNanos()).compareTo(COUNTS_FOR) > 0
                        ? PromotionTries.NONE.replacing(known.replaced())
                        : known;
        boolean mayHaveWritten =
                !s.server().control().filter(LocalServer.ControlData::standbySignal).isPresent();
        boolean setBack = s.memory().history().storeTrust().doubt().isPresent();
        return mayHaveWritten || setBack ? recent.replacing(Optional.empty()) : recent;
    }

    /**
     * Remembers the key that this member will replace, unless it is its own from an earlier try.
     */
    public static PromotionTries electedBy(Situation s) {
        PromotionTries known = s.memory().leader().promotions();
        SyncState sync = s.cluster().sync();
        return SyncTakeover.onlyMine(s, sync) ? known : known.replacing(Optional.of(sync));
    }

    /** Whether the key to be replaced isn't the one that is remembered. */
    public static boolean remembersAnother(Situation s) {
        SyncState sync = s.cluster().sync();
        return s.synchronousMode() != SynchronousMode.OFF
                && !SyncTakeover.onlyMine(s, sync)
                && s.memory()
                        .leader()
                        .promotions()
                        .replaced()
                        .filter(key -> key.modRevision() != sync.modRevision())
                        .isPresent();
    }

    /** Puts the replaced key back; empty if there is none, or it isn't replaced. */
    public static Optional<Action> putsKeyBack(Situation s) {
        SyncState sync = s.cluster().sync();
        if (!SyncTakeover.onlyMine(s, sync)) {
            return Optional.empty();
        }
        return s.memory()
                .leader()
                .promotions()
                .replaced()
                .map(key ->
                        key.modRevision() == 0
                                ? new Action.DeleteSync(sync.modRevision())
                                : new Action.WriteSync(
                                        new SyncState(
                                                key.leader(), key.syncQuorum(), key.standbys(), 0),
                                        sync.modRevision()));
    }

    /** Why other members shouldn't defer to this one, even if it has more WAL. They read this. */
    public static Optional<String> unable(Situation s) {
        PromotionTries tries = s.memory().leader().promotions();
        return tries.failed() < MANY
                ? Optional.empty()
                : Optional.of(
                        tries.failed()
                                + " of its promotions failed, the last with: "
                                + tries.why());
    }
}
