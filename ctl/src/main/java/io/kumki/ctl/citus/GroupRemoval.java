package io.kumki.ctl.citus;

import io.kumki.ctl.citus.Coordinator.Node;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.Reports;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.Amounts;
import io.kumki.health.Report;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.Consumer;

/**
 * Removes a drained and stopped worker group: first its rows in {@code pg_dist_node}, then its keys
 * in etcd. Data directories stay. It can be run again after an interruption.
 */
public record GroupRemoval(Formation formation, int group) {

    /** How much later than its ttl etcd may end a lease. */
    private static final Duration LEASE_SLACK = Duration.ofSeconds(5);

    /**
     * @param confirm asks the operator a question, and throws if the answer is no
     */
    public void run(Consumer<String> confirm) {
        if (group == 0) {
            throw refusal("it is the coordinator");
        }
        Groups groups = formation.groups();
        Duration keysExpire = Groups.settings(groups.view(group)).timing().ttl().plus(LEASE_SLACK);
        try (Coordinator coordinator = formation.coordinator()) {
            if (emptyNodes(coordinator).isEmpty() && !groups.views().containsKey(group)) {
                throw refusal("neither etcd nor pg_dist_node has it");
            }
            List<String> running =
                    Reports.of(formation.session(), groups.view(group).members().values()).stream()
                            .filter(report -> report.failure().isEmpty())
                            .map(Report::name)
                            .toList();
            if (!running.isEmpty()) {
                throw refusal(
                        "its agents still run on "
                                + String.join(", ", running)
                                + ". Stop them, or the coordinator registers the group again");
            }
            requireOtherGroups(coordinator.nodes(), groups);
            confirm.accept("Remove group " + group + " from pg_dist_node and etcd?");
            // an agent may be alive and only unreachable from here; its keys show that
            formation.await(
                    keysExpire,
                    () ->
                            formation
                                    .groups()
                                    .view(group)
                                    .leader()
                                    .map(leader ->
                                            leader
                                                    + " still holds the leader key of group "
                                                    + group));
            removeRows(coordinator);
        }
        formation.print("Group " + group + " is out of pg_dist_node.");
        formation.await(
                keysExpire,
                () ->
                        formation.groups().view(group).members().keySet().stream()
                                .findFirst()
                                .map(member -> "the member key of " + member + " hasn't expired"));
        try (ClusterAccess keys =
                formation.session().open(formation.cluster().name(), OptionalInt.of(group))) {
            if (keys.write(keys.store().deleteCluster())
                    instanceof WriteOutcome.Rejected(String reason, _)) {
                throw new CtlException(
                        "etcd refused to delete the keys of group " + group + ": " + reason);
            }
        }
        formation.print("Success: group " + group + " is removed");
    }

    /** The group's rows, if it has no shards and is getting none. */
    private List<Node> emptyNodes(Coordinator coordinator) {
        List<Node> nodes =
                coordinator.nodes().stream().filter(node -> node.group() == group).toList();
        if (!nodes.isEmpty() && nodes.getFirst().shards() > 0) {
            throw refusal(
                    "it has "
                            + Amounts.count(nodes.getFirst().shards(), "shard")
                            + ". Move them with: kumkictl citus drain "
                            + group);
        }
        if (Rebalance.running(coordinator).isPresent()) {
            throw refusal("Citus is moving shards. Wait until that has ended");
        }
        return nodes;
    }

    private void requireOtherGroups(List<Node> nodes, Groups groups) {
        boolean registered = nodes.stream().anyMatch(node -> node.group() == group);
        for (Node other : nodes) {
            if (registered
                    && other.group() != group
                    && other.primary()
                    && other.active()
                    && groups.view(other.group()).leader().isEmpty()) {
                throw refusal(
                        "Citus must reach every other group, and group "
                                + other.group()
                                + " has no leader. Start its agents, and remove one group at a time");
            }
        }
    }

    /** Citus sends each change to all active primaries, so the stopped one is disabled first. */
    private void removeRows(Coordinator coordinator) {
        List<Node> nodes = emptyNodes(coordinator);
        nodes.stream()
                .filter(node -> node.primary() && node.active())
                .forEach(node ->
                        coordinator.call(
                                "SELECT citus_disable_node(?, ?, synchronous => true)",
                                node.host(),
                                node.port()));
        nodes.reversed()
                .forEach(node ->
                        coordinator.call(
                                "SELECT citus_remove_node(?, ?)", node.host(), node.port()));
    }

    private CtlException refusal(String reason) {
        return new CtlException("group " + group + " can't be removed: " + reason);
    }
}
