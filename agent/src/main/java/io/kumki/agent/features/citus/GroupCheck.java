package io.kumki.agent.features.citus;

import io.kumki.agent.config.CitusSettings;
import io.kumki.dcs.GroupStore;
import io.kumki.dcs.cluster.ClusterView;
import io.vertx.core.Future;
import java.util.Optional;
import java.util.SortedMap;

/**
 * Keeps existing data from founding a second cluster in its scope.
 *
 * <p>The {@code citus} section decides where a node's keys are in etcd. If it is changed, added or
 * lost, the node finds no leader there and would become a second primary of the same data.
 */
public final class GroupCheck {

    private GroupCheck() {}

    /**
     * Why the agent must not start.
     *
     * @param identifier the system identifier of the local data
     */
    public static Future<Optional<String>> refusal(
            GroupStore store, Optional<CitusSettings> citus, String identifier) {
        return store.readGroupMembers()
                .compose(groups ->
                        store.readUngrouped()
                                .map(ungrouped ->
                                        refusal(
                                                citus.map(CitusSettings::group),
                                                identifier,
                                                groups,
                                                ungrouped)));
    }

    private static Optional<String> refusal(
            Optional<Integer> own,
            String identifier,
            SortedMap<Integer, ClusterView> groups,
            ClusterView ungrouped) {
        String setting =
                own.map(group -> "citus.group = " + group)
                        .orElse("citus.group or citus.database is missing");
        for (var group : groups.entrySet()) {
            if (!own.equals(Optional.of(group.getKey()))
                    && group.getValue().systemIdentifier().equals(Optional.of(identifier))) {
                return Optional.of(
                        setting
                                + ", but the data directory belongs to Citus group "
                                + group.getKey()
                                + ". Set citus.group: "
                                + group.getKey()
                                + ", or give this node an empty data directory");
            }
        }
        boolean stillRuns = ungrouped.leader().isPresent() || !ungrouped.members().isEmpty();
        if (own.isPresent()
                && stillRuns
                && ungrouped.systemIdentifier().equals(Optional.of(identifier))) {
            return Optional.of(
                    setting
                            + ", but this data's cluster still has members without a citus section. Stop all of them, wait one ttl, then start the former leader first");
        }
        return Optional.empty();
    }
}
