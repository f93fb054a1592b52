package io.kumki.agent.ha.keys;

import io.kumki.agent.ha.model.Situation;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.SyncState;

/** Whether the key {@code sync} decides an election, and how. */
public final class SyncKey {

    private SyncKey() {}

    /** Whether synchronous replication is switched on and some primary maintains its state. */
    public static boolean syncActive(Situation s) {
        SyncState sync = s.cluster().sync();
        return s.settings().synchronousMode() != ClusterSettings.SynchronousMode.OFF
                && sync.active()
                && !(s.followsRemote() && RollbackMark.is(sync));
    }

    /**
     * Whether the sync key requires votes. A key from quorum mode does until it is rewritten, even
     * if the mode has changed.
     */
    public static boolean votesCount(Situation s) {
        boolean quorum =
                s.synchronousMode() == ClusterSettings.SynchronousMode.QUORUM
                        || s.cluster().sync().syncQuorum() > 0;
        return quorum
                && syncActive(s)
                && !s.cluster().sync().leader().filter(s.me()::equals).isPresent();
    }
}
