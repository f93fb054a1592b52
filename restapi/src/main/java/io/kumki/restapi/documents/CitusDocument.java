package io.kumki.restapi.documents;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.restapi.CitusStatus;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The health and the body of {@code GET /citus}. */
public final class CitusDocument {

    private CitusDocument() {}

    public static boolean healthy(CitusStatus citus) {
        return !citus.groups().isEmpty()
                && citus.problems().isEmpty()
                && groupsWithoutPrimary(citus) == 0
                && unregisteredGroups(citus) == 0;
    }

    public static long groupsWithoutPrimary(CitusStatus citus) {
        return citus.groups().values().stream()
                .filter(group -> CitusStatus.primaryOf(group).isEmpty())
                .count();
    }

    /** Zero on every node but the coordinator's leader, which alone reads {@code pg_dist_node}. */
    public static long unregisteredGroups(CitusStatus citus) {
        Set<Integer> groups = citus.groups().keySet();
        Set<Integer> registered =
                citus.registration().map(CitusStatus.Registration::registered).orElse(groups);
        return groups.stream().filter(group -> !registered.contains(group)).count();
    }

    /** The field {@code citus} of the status document. */
    static Map<String, Object> summary(CitusStatus citus) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("group", citus.group());
        fields.put("role", citus.group() == 0 ? "coordinator" : "worker");
        fields.put("database", citus.database());
        if (!citus.problems().isEmpty()) {
            fields.put("problems", citus.problems());
        }
        return fields;
    }

    /**
     * @param fallback the settings for a group that has no dynamic configuration yet
     */
    public static Map<String, Object> of(CitusStatus citus, ClusterSettings fallback) {
        List<Object> groups = new ArrayList<>();
        citus.groups().forEach((id, view) -> groups.add(group(citus, id, view, fallback)));
        Map<String, Object> fields = summary(citus);
        fields.put("problems", citus.problems());
        fields.put("groups", groups);
        return fields;
    }

    private static Map<String, @Nullable Object> group(
            CitusStatus citus, int id, ClusterView view, ClusterSettings fallback) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("group", id);
        fields.put("leader", view.leader().map(MemberName::value).orElse(null));
        citus.registration()
                .ifPresent(known -> {
                    fields.put("registered", known.registered().contains(id));
                    fields.put("held_back", known.heldBack().equals(OptionalInt.of(id)));
                });
        ClusterSettings settings = view.config().map(ClusterSettings::of).orElse(fallback);
        fields.put("members", ClusterDocument.members(view, settings, Optional.of(id)));
        return fields;
    }
}
