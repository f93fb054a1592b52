package io.kumki.ha.keys;

import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Situation;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Marks a rollback of etcd ({@code StoreTrust}) in the sync key, for agents that started later or
 * were suspended. The key's leader isn't a member's name, so no member takes over by it, even with
 * Patroni. That text lists the members from before the rollback.
 */
public final class RollbackMark {

    private static final String BEGIN = SyncState.ROLLBACK_MARK;
    private static final String END = ")";

    private RollbackMark() {}

    public static boolean is(SyncState sync) {
        return sync.marksRollback();
    }

    /** The names in a sync key: its leader, its standbys, or the members from before a rollback. */
    public static SortedSet<MemberName> voters(SyncState sync) {
        SortedSet<MemberName> names = new TreeSet<>(sync.standbys());
        sync.leader()
                .ifPresent(leader -> {
                    if (is(sync)) {
                        String list = leader.value().substring(BEGIN.length());
                        Stream.of(
                                        list.substring(
                                                        0,
                                                        list.length()
                                                                - (list.endsWith(END) ? 1 : 0))
                                                .split(","))
                                .filter(name -> !name.isBlank())
                                .forEach(name -> names.add(new MemberName(name)));
                    } else {
                        names.add(leader);
                    }
                });
        return names;
    }

    public static SyncState of(SortedSet<MemberName> members) {
        String list = members.stream().map(MemberName::value).collect(Collectors.joining(","));
        return new SyncState(Optional.of(new MemberName(BEGIN + list + END)), 0, List.of(), 0);
    }

    /**
     * Writes the mark, or adds missing members. Empty if it is complete, or if a leader will
     * replace or delete the key.
     */
    public static Optional<Action> due(Situation s) {
        boolean led =
                s.iHoldKey() && s.server().primary()
                        || s.synchronousMode() == SynchronousMode.OFF && !s.vacant();
        if (led
                || s.memory().history().storeTrust().doubt().isEmpty()
                || !EtcdRollback.commitsInDoubt(s)) {
            return Optional.empty();
        }
        SyncState sync = s.cluster().sync();
        SortedSet<MemberName> members =
                new TreeSet<>(s.memory().history().storeTrust().doubt().get().known().keySet());
        members.add(s.me());
        if (is(sync)) {
            SortedSet<MemberName> written = voters(sync);
            if (written.containsAll(members)) {
                return Optional.empty();
            }
            members.addAll(written);
        }
        return Optional.of(new Action.WriteSync(of(members), sync.modRevision()));
    }
}
