package io.kumki.dcs.cluster;

import java.util.List;
import java.util.Optional;

/**
 * Which members may take over without losing a commit that synchronous mode acknowledged.
 *
 * @param leader the primary that maintains this state; empty: synchronous replication isn't active
 * @param syncQuorum quorum mode: how many other voters must confirm before a voter may promote
 * @param standbys sorted by name
 * @param modRevision the key's revision, 0 if it has none
 */
public record SyncState(
        Optional<MemberName> leader, int syncQuorum, List<MemberName> standbys, long modRevision) {

    public static final SyncState NONE = new SyncState(Optional.empty(), 0, List.of(), 0);

    /** A placeholder for the leader that matches no member's name. */
    private static final MemberName UNREADABLE = new MemberName("(unreadable)");

    public SyncState {
        standbys = standbys.stream().sorted().toList();
    }

    /**
     * A key that is there and can't be read. It may have named the members that have every
     * acknowledged commit, so it counts as active and lets no member take over.
     */
    public static SyncState unreadable(long modRevision) {
        return new SyncState(Optional.of(UNREADABLE), 0, List.of(), modRevision);
    }

    public boolean isUnreadable() {
        return leader.filter(UNREADABLE::equals).isPresent();
    }

    public boolean active() {
        return leader.isPresent();
    }

    /**
     * Whether {@code name} is the leader or a standby of this state. Like Patroni, it ignores case.
     */
    public boolean names(MemberName name) {
        return leader.filter(other -> same(other, name)).isPresent() || namesStandby(name);
    }

    public boolean namesStandby(MemberName name) {
        for (MemberName standby : standbys) {
            if (same(standby, name)) {
                return true;
            }
        }
        return false;
    }

    private static boolean same(MemberName a, MemberName b) {
        return a.value().equalsIgnoreCase(b.value());
    }

    /** The start of the text that replaces the leader's name after a rollback of etcd. */
    public static final String ROLLBACK_MARK = "(etcd was set back; members before: ";

    /** Whether agents found that etcd was rolled back, so that this key proves nothing. */
    public boolean marksRollback() {
        return leader.filter(name -> name.value().startsWith(ROLLBACK_MARK)).isPresent();
    }
}
