package io.kumki.dcs;

import io.kumki.dcs.cluster.ClusterView;
import io.vertx.core.Future;
import java.util.SortedMap;

/**
 * Reads all Citus groups of a scope at one moment. Results are by group number, and a group without
 * keys is absent. Calls fail with {@link StoreUnavailableException}.
 */
public interface GroupStore {

    /** Reads all keys of every group. */
    Future<SortedMap<Integer, ClusterView>> readGroups();

    /**
     * Like {@link #readGroups}, without the two keys that can be large: configuration and history.
     */
    Future<SortedMap<Integer, ClusterView>> readGroupMembers();

    /**
     * Reads the keys that the scope has as a cluster without Citus, again without the large ones.
     */
    Future<ClusterView> readUngrouped();
}
