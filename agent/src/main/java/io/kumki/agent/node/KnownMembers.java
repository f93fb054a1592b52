package io.kumki.agent.node;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The members whose requests the REST API admits. They stay known while etcd doesn't answer. In
 * failsafe mode they also outlast their keys, because a leader that is cut off from etcd loses its
 * key, and must still be confirmed.
 */
final class KnownMembers {

    private volatile SortedMap<MemberName, Member> members = new TreeMap<>();

    /**
     * Called on the loop's context.
     *
     * @param self counts before its key is written or read back
     * @param view the last one that etcd gave
     */
    void update(Member self, ClusterView view) {
        SortedMap<MemberName, Member> before = members;
        SortedMap<MemberName, Member> next = new TreeMap<>(view.members());
        if (view.failsafe().isPresent() && view.settings().failsafeMode()) {
            view.failsafe()
                    .get()
                    .forEach((name, url) ->
                            next.putIfAbsent(
                                    name, before.getOrDefault(name, Member.reachedBy(name, url))));
        }
        next.put(self.name(), self);
        members = next;
    }

    /** On any thread. */
    List<Member> all() {
        return List.copyOf(members.values());
    }
}
