package io.kumki.ctl.session;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The Citus groups that a command is about, by number. An ordinary cluster is a single group. */
public record Groups(SortedMap<Integer, ClusterView> views) {

    public Groups {
        views = Collections.unmodifiableSortedMap(new TreeMap<>(views));
    }

    public static Groups of(int group, ClusterView view) {
        return new Groups(new TreeMap<>(Map.of(group, view)));
    }

    /** Empty if the group has no keys. */
    public ClusterView view(int group) {
        return views.getOrDefault(group, ClusterView.EMPTY);
    }

    /** The group that a member belongs to. */
    public ClusterView viewOf(Member member) {
        return views.values().stream()
                .filter(view -> view.members().containsValue(member))
                .findFirst()
                .orElse(ClusterView.EMPTY);
    }

    /** Sorted by group, then by name. */
    public List<Member> members() {
        return views.values().stream().flatMap(view -> view.members().values().stream()).toList();
    }

    public boolean hasMember(String name) {
        return members().stream().anyMatch(member -> member.name().value().equals(name));
    }

    /** Whether etcd has anything about the cluster. */
    public boolean exists() {
        return views.values().stream()
                .anyMatch(view ->
                        view.initialize().isPresent()
                                || view.config().isPresent()
                                || !view.members().isEmpty());
    }

    /** The defaults if the group has no dynamic configuration. */
    public static ClusterSettings settings(ClusterView view) {
        return view.settings();
    }
}
