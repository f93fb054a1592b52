package io.kumki.ctl.citus;

import io.kumki.ctl.citus.Coordinator.Node;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.cluster.Amounts;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.Volumes;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Moves shards to a new group, or away from an old one. Both can be run again after an
 * interruption.
 */
public record ShardMoves(Formation formation, int group, TransferMode mode) {

    /** Citus's ways to move a shard. {@code auto} requires a replica identity on every table. */
    public enum TransferMode {
        auto,
        force_logical,
        block_writes
    }

    private static final String PLAN =
            """
            SELECT shardid, groupid FROM get_rebalance_table_shards_plan(drain_only => true)
            JOIN pg_dist_node ON (nodename, nodeport) = (targetname, targetport)
            """;

    /**
     * Waits until the coordinator's agent has registered the group, then gives the group its share.
     */
    public void add(Duration limit) {
        formation.await(
                limit,
                () ->
                        unavailable(
                                group,
                                formation.groups(),
                                ask(coordinator -> coordinator.primary(group))));
        formation.print("Group " + group + " is registered.");
        follow(Rebalance::running);
        follow(coordinator -> {
            coordinator.setTakesShards(registered(coordinator), true);
            return Rebalance.start(coordinator, /* drainOnly= */ false, mode);
        });
        formation.print(
                "Success: group "
                        + group
                        + " has "
                        + Amounts.count(ask(this::registered).shards(), "shard"));
    }

    /**
     * @param confirm asks the operator a question, and throws if the answer is no
     */
    public void drain(Consumer<String> confirm) {
        follow(Rebalance::running);
        follow(coordinator -> startDrain(coordinator, confirm));
        reportDrained(ask(this::registered).shards());
    }

    private Optional<Rebalance> startDrain(Coordinator coordinator, Consumer<String> confirm) {
        Node source = registered(coordinator);
        Groups groups = formation.groups();
        requireTargets(coordinator.nodes(), groups);
        confirm.accept(
                "Move "
                        + Amounts.count(source.shards(), "shard")
                        + " from group "
                        + group
                        + " to the other groups?");
        Map<Long, Long> sizes = new HashMap<>();
        coordinator
                .rows(
                        row -> Map.entry(row.getLong(1), row.getLong(2)),
                        "SELECT shardid, shard_size FROM citus_shards")
                .forEach(shard -> sizes.put(shard.getKey(), shard.getValue()));
        // Citus plans only for a marked node. A refusal must leave it unmarked.
        return coordinator.inTransaction(() -> {
            coordinator.setTakesShards(source, false);
            SortedMap<Integer, Long> incoming = new TreeMap<>();
            coordinator
                    .rows(
                            row -> Map.entry(row.getInt(2), sizes.getOrDefault(row.getLong(1), 0L)),
                            PLAN)
                    .forEach(move -> incoming.merge(move.getKey(), move.getValue(), Long::sum));
            incoming.forEach((target, bytes) -> requireRoom(groups.view(target), bytes));
            return Rebalance.start(coordinator, /* drainOnly= */ true, mode);
        });
    }

    private void follow(Function<Coordinator, Optional<Rebalance>> job) {
        ask(job).ifPresent(found -> found.follow(formation));
    }

    /** Each step connects again, because the coordinator's primary may change during a move. */
    private <T> T ask(Function<Coordinator, T> step) {
        try (Coordinator coordinator = connect()) {
            return step.apply(coordinator);
        }
    }

    private void reportDrained(long shardsLeft) {
        if (shardsLeft > 0) {
            throw new CtlException(
                    "group "
                            + group
                            + " still has "
                            + Amounts.count(shardsLeft, "shard")
                            + " that Citus didn't move. The view citus_shards lists them");
        }
        formation.print(
                "Success: group "
                        + group
                        + " has no shards"
                        + (group == 0
                                ? ""
                                : ". To remove it, stop its agents and run: kumkictl citus remove "
                                        + formation.cluster().name()
                                        + " "
                                        + group));
    }

    private Coordinator connect() {
        Coordinator coordinator = formation.coordinator();
        if (!Rebalance.supported(coordinator)) {
            coordinator.close();
            throw new CtlException(
                    "moving shards requires Citus 11.1 or later in the database "
                            + formation.database());
        }
        return coordinator;
    }

    private Node registered(Coordinator coordinator) {
        return coordinator
                .primary(group)
                .orElseThrow(() ->
                        new CtlException(
                                "group "
                                        + group
                                        + " isn't in pg_dist_node. kumkictl citus status shows the groups"));
    }

    private static Optional<String> unavailable(int number, Groups groups, Optional<Node> primary) {
        ClusterView view = groups.view(number);
        if (view.members().isEmpty()) {
            return Optional.of(
                    "group "
                            + number
                            + " has no members. Start an agent with citus.group: "
                            + number);
        }
        Optional<Member> leader = view.leaderMember().filter(member -> member.status().running());
        if (leader.isEmpty()) {
            return Optional.of(
                    "group "
                            + number
                            + " has no running primary. See kumkictl why --group "
                            + number);
        }
        return primary.filter(node -> node.active() && node.is(leader.get())).isPresent()
                ? Optional.empty()
                : Optional.of(
                        leader.get().name()
                                + " isn't the active primary of group "
                                + number
                                + " in pg_dist_node. See the log of the coordinator's leader");
    }

    private void requireTargets(List<Node> nodes, Groups groups) {
        List<Node> involved =
                nodes.stream()
                        .filter(node ->
                                node.primary()
                                        && (node.group() == group
                                                || node.active() && node.takesShards()))
                        .toList();
        if (involved.size() < 2) {
            throw refusal("no other worker group takes shards. Add one with kumkictl citus add");
        }
        for (Node node : involved) {
            unavailable(node.group(), groups, Optional.of(node))
                    .ifPresent(reason -> {
                        throw refusal(reason);
                    });
        }
    }

    /** The standbys of a group store the shards too. A fifth is added for the WAL of the copy. */
    private void requireRoom(ClusterView target, long shardBytes) {
        long needed = shardBytes + shardBytes / 5;
        for (Member member : target.members().values()) {
            Optional<Long> free = member.volumes().data().map(Volumes.Volume::freeBytes);
            if (free.isEmpty()) {
                formation
                        .session()
                        .console()
                        .printError(
                                "Warning: "
                                        + member.name()
                                        + " doesn't report its free space. It needs "
                                        + Amounts.bytes(needed));
            } else if (free.get() < needed) {
                throw refusal(
                        member.name()
                                + " needs "
                                + Amounts.bytes(needed)
                                + " for its share and has about "
                                + Amounts.bytes(free.get())
                                + " free. Enlarge its volume, or add a group");
            }
        }
    }

    private CtlException refusal(String reason) {
        return new CtlException("group " + group + " can't be drained: " + reason);
    }
}
