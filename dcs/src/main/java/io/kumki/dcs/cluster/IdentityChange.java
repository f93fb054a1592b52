package io.kumki.dcs.cluster;

import java.util.Optional;

/**
 * The keys that change together when the cluster gets data with another system identifier.
 *
 * @param leaderTerm the create revision that the leader key must have; 0 if it must be absent
 * @param history an unknown one deletes the key
 * @param sync empty leaves the key as it is
 */
public record IdentityChange(
        long leaderTerm,
        String systemIdentifier,
        TimelineHistory history,
        ClusterStatus status,
        Optional<SyncState> sync) {}
