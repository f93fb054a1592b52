package io.kumki.agent.ha;

import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.SyncState;
import java.time.Duration;
import java.util.Optional;

/**
 * What came of this member's last promotions.
 *
 * <p>Before a promotion the member replaces the sync key with one that names only itself ({@link
 * SyncTakeover}). If a disk or a hook then makes every promotion fail, no member could lead. So the
 * member restores the replaced key before it releases the leader key. All members in that key still
 * have every acknowledged commit:
 *
 * <ol>
 *   <li>The old leader's server waited for all of them when the key was replaced. Its agent can't
 *       change that, because its writes to the key fail.
 *   <li>This member's server has acknowledged nothing since: PostgreSQL removes {@code
 *       standby.signal} before a promoted server takes writes. Once the file was seen missing, the
 *       replaced key is forgotten.
 * </ol>
 *
 * @param failed how many failed in a row
 * @param lastNanos when the last one failed (monotonic)
 * @param why the last one failed
 * @param replaced the sync key by which this member was elected, or that it has replaced since;
 *     empty if its server may have taken writes since then
 */
public record PromotionTries(int failed, long lastNanos, String why, Optional<SyncState> replaced) {

    static final PromotionTries NONE = new PromotionTries(0, 0, "", Optional.empty());

    /** A single failure may be transient, and this member may have the most WAL. */
    private static final int MANY = 2;

    /** Older failures don't count, because their cause may have been fixed. */
    private static final Duration COUNTS_FOR = Duration.ofMinutes(10);

    PromotionTries failedOnce(String reason, long nowNanos) {
        return new PromotionTries(failed + 1, nowNanos, reason, replaced);
    }

    private PromotionTries replacing(Optional<SyncState> key) {
        return key.equals(replaced) ? this : new PromotionTries(failed, lastNanos, why, key);
    }

    /** What this turn shows. */
    static PromotionTries refresh(Situation s) {
        PromotionTries known = s.memory().leader().promotions();
        if (s.server().primary()) {
            return NONE;
        }
        PromotionTries recent =
                known.failed > 0 && s.since(known.lastNanos).compareTo(COUNTS_FOR) > 0
                        ? NONE.replacing(known.replaced)
                        : known;
        boolean mayHaveWritten =
                !s.server().control().filter(LocalServer.ControlData::standbySignal).isPresent();
        boolean setBack = s.memory().history().storeTrust().doubt().isPresent();
        return mayHaveWritten || setBack ? recent.replacing(Optional.empty()) : recent;
    }

    /**
     * Remembers the key that this member will replace, unless it is its own from an earlier try.
     */
    PromotionTries electedBy(Situation s) {
        SyncState sync = s.cluster().sync();
        return SyncTakeover.onlyMine(s, sync) ? this : replacing(Optional.of(sync));
    }

    /** Whether the key to be replaced isn't the one that is remembered. */
    static boolean remembersAnother(Situation s) {
        SyncState sync = s.cluster().sync();
        return s.synchronousMode() != SynchronousMode.OFF
                && !SyncTakeover.onlyMine(s, sync)
                && s.memory()
                        .leader()
                        .promotions()
                        .replaced
                        .filter(key -> key.modRevision() != sync.modRevision())
                        .isPresent();
    }

    /** Puts the replaced key back; empty if there is none, or it isn't replaced. */
    static Optional<Action> putsKeyBack(Situation s) {
        SyncState sync = s.cluster().sync();
        if (!SyncTakeover.onlyMine(s, sync)) {
            return Optional.empty();
        }
        return s.memory()
                .leader()
                .promotions()
                .replaced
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
        return tries.failed < MANY
                ? Optional.empty()
                : Optional.of(
                        tries.failed + " of its promotions failed, the last with: " + tries.why);
    }
}
