package io.kumki.dcs.cluster;

import java.util.Optional;

/** How many members a cluster may have. */
public final class ClusterSize {
    public static final int MAX_MEMBERS = 200;

    private ClusterSize() {}

    /** Why a node without data must not join; empty if it may. */
    public static Optional<String> refusal(ClusterView cluster, MemberName node) {
        return cluster.members().size() < MAX_MEMBERS || cluster.member(node).isPresent()
                ? Optional.empty()
                : Optional.of(
                        "%s can't join, because the cluster has reached its limit of %d members. Remove a member, or use a standby cluster"
                                .formatted(node, MAX_MEMBERS));
    }
}
