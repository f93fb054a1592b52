package io.kumki.agent.node;

import io.kumki.dcs.cluster.Leadership;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;

/**
 * Lets an idle follower reuse its last view instead of reading etcd. Idle members would otherwise
 * cause most of etcd's load.
 *
 * <ol>
 *   <li>Only while another member leads.
 *   <li>Only until a key changes, the loop is woken, or a turn acts.
 *   <li>Only for a third of the {@code ttl}, in case the watch is silently broken.
 * </ol>
 *
 * <p>No action is based on a reused view: the loop reads first and decides again. Loop's context
 * only.
 */
final class QuietView {

    private OptionalLong askedNanos = OptionalLong.empty();
    private OptionalLong readNanos = OptionalLong.empty();

    /** A read of the store begins. */
    void asks(long nanos) {
        askedNanos = OptionalLong.of(nanos);
        readNanos = OptionalLong.empty();
    }

    /**
     * etcd has answered the read. The answer doesn't count if something has happened meanwhile,
     * because it may lack that change.
     */
    void answered() {
        readNanos = askedNanos;
    }

    /** Something happened, or may have: the next turn reads. */
    void disturbed() {
        askedNanos = OptionalLong.empty();
        readNanos = OptionalLong.empty();
    }

    /** After a turn: what it did may have changed keys, or calls for another look. */
    void turnDid(List<Action> upkeep) {
        for (Action action : upkeep) {
            if (!(action instanceof Action.RefreshLease)) {
                disturbed();
            }
        }
    }

    /** Whether this turn may reuse the last view. */
    boolean serves(Situation s) {
        Duration limit = s.settings().timing().ttl().dividedBy(3);
        return readNanos.isPresent()
                && s.since(readNanos.getAsLong()).compareTo(limit) < 0
                && s.cluster().leadership() instanceof Leadership.Held
                && !s.iHoldKey()
                && !s.server().primary()
                && s.ongoing().isEmpty();
    }

    /** Whether a decision changes nothing. */
    static boolean isIdle(Decision decision) {
        return decision.actions().isEmpty()
                && decision.questions().isEmpty()
                && decision.next() instanceof Decision.Next.LoopWait;
    }
}
