package io.kumki.agent.features.citus;

import io.kumki.dcs.GroupStore;
import io.kumki.dcs.cluster.ClusterView;
import io.vertx.core.Future;
import java.util.SortedMap;

/** A scope whose keys never change. */
record FixedGroups(SortedMap<Integer, ClusterView> groups, ClusterView ungrouped)
        implements GroupStore {

    @Override
    public Future<SortedMap<Integer, ClusterView>> readGroups() {
        return Future.succeededFuture(groups);
    }

    @Override
    public Future<SortedMap<Integer, ClusterView>> readGroupMembers() {
        return readGroups();
    }

    @Override
    public Future<ClusterView> readUngrouped() {
        return Future.succeededFuture(ungrouped);
    }
}
