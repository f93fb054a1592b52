package io.kumki.ha.model;

import io.kumki.dcs.cluster.SyncState;
import java.util.Optional;

/**
 * What came of this member's last promotions.
 *
 * <p>Before a promotion the member replaces the sync key with one that names only itself ({@code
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

    public static final PromotionTries NONE = new PromotionTries(0, 0, "", Optional.empty());

    public PromotionTries failedOnce(String reason, long nowNanos) {
        return new PromotionTries(failed + 1, nowNanos, reason, replaced);
    }

    public PromotionTries replacing(Optional<SyncState> key) {
        return key.equals(replaced) ? this : new PromotionTries(failed, lastNanos, why, key);
    }
}
