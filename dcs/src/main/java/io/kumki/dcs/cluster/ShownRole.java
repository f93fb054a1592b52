package io.kumki.dcs.cluster;

import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;

/** A member's role in the member table and in {@code GET /cluster}. */
public enum ShownRole {
    LEADER("Leader"),
    STANDBY_LEADER("Standby Leader"),
    SYNC_STANDBY("Sync Standby"),
    QUORUM_STANDBY("Quorum Standby"),
    REPLICA("Replica");

    private final String text;

    ShownRole(String text) {
        this.text = text;
    }

    public String text() {
        return text;
    }

    /** The role follows from the leader key, the sync key and the dynamic configuration. */
    public static ShownRole of(Member member, ClusterView view, ClusterSettings settings) {
        if (view.leadership().heldBy(member.name())) {
            return settings.standbyCluster().isPresent() ? STANDBY_LEADER : LEADER;
        }
        if (settings.synchronousMode() == SynchronousMode.OFF
                || !view.sync().namesStandby(member.name())) {
            return REPLICA;
        }
        return settings.synchronousMode() == SynchronousMode.QUORUM ? QUORUM_STANDBY : SYNC_STANDBY;
    }

    /** The state that is shown beside this role. For a standby, that is how it gets its WAL. */
    public String stateOf(Member member) {
        return member.wal()
                .replicationState()
                .filter(_ -> this != LEADER)
                .map(ReplicationState::text)
                .orElse(member.status().state().text());
    }
}
