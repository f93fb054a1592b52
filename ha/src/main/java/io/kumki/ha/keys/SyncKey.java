package io.kumki.ha.keys;

import io.kumki.dcs.cluster.Ranking;
import io.kumki.ha.model.Situation;

/** Whether the key {@code sync} decides an election, and how. */
public final class SyncKey {

    private SyncKey() {}

    /** Whether synchronous replication is switched on and some primary maintains its state. */
    public static boolean syncActive(Situation s) {
        return new Ranking(s.cluster(), s.settings()).syncKeyDecides();
    }

    /**
     * Whether the sync key requires votes. A key from quorum mode does until it is rewritten, even
     * if the mode has changed.
     */
    public static boolean votesCount(Situation s) {
        return new Ranking(s.cluster(), s.settings()).votesCount(s.me());
    }
}
