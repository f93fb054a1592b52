package io.kumki.dcs;

import io.kumki.dcs.cluster.LeaderChanges;
import io.vertx.core.Future;

/** Keeps the reasons for changes of leader. Calls end as those of {@link ClusterStore} do. */
public interface LeaderChangeStore {

    Future<LeaderChanges> readLeaderChanges();

    /** Writes the entries if their key still has the revision that they were read at. */
    Future<WriteOutcome> putLeaderChanges(LeaderChanges changes);

    Future<WriteOutcome> putResignation(LeaderChanges.Resignation resignation);
}
