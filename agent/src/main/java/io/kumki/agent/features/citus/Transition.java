package io.kumki.agent.features.citus;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The calls that bring a group's rows of {@code pg_dist_node} to a layout, in order. Pure.
 *
 * <p>Citus sets three rules. A group's primary row keeps its id. An address must leave its old row
 * before another row takes it. Rows can be added and removed only while all primaries answer, so a
 * change of primary uses moves alone.
 */
final class Transition {

    private Transition() {}

    /** The calls for a primary that is about to stop. */
    static List<NodeChange> demote(NodeRow primary) {
        NodeAddress demoted = primary.address().demoted();
        return primary.address().equals(demoted)
                ? List.of()
                : List.of(new NodeChange.Move(primary, demoted));
    }

    /** The calls that point the primary row to the layout's primary. */
    static List<NodeChange> movePrimary(List<NodeRow> rows, NodeRow primary, GroupLayout wanted) {
        if (primary.address().equals(wanted.primary())) {
            return List.of();
        }
        List<NodeChange> changes = new ArrayList<>();
        Optional<NodeRow> inTheWay = rowAt(wanted.primary(), rows);
        if (inTheWay.isPresent()) {
            // always first: only for a primary row does Citus lock the shards
            changes.addAll(demote(primary));
            changes.add(
                    new NodeChange.Move(
                            inTheWay.get(), nextAddress(inTheWay.get(), rows, primary, wanted)));
        }
        changes.add(new NodeChange.Move(primary, wanted.primary()));
        return List.copyOf(changes);
    }

    /** Another address for the row that has the new primary's address. */
    private static NodeAddress nextAddress(
            NodeRow row, List<NodeRow> rows, NodeRow primary, GroupLayout wanted) {
        NodeAddress former = primary.address().real();
        boolean formerIsTaken =
                rowAt(former, rows).filter(other -> other.id() != primary.id()).isPresent();
        if (row.group() != wanted.group() || formerIsTaken) {
            // machines have exchanged addresses; the row is corrected when its group is next
            return row.address().demoted();
        }
        List<NodeAddress> added = withoutRow(wanted, rows);
        return wanted.secondaries().contains(former) || added.isEmpty() ? former : added.getFirst();
    }

    /**
     * The calls that correct the secondary rows, once the primary row is right. Moves come last,
     * because after a move Citus refuses to add or remove rows until it has updated all workers.
     */
    static List<NodeChange> secondaries(List<NodeRow> rows, GroupLayout wanted) {
        List<NodeRow> gone =
                rows.stream()
                        .filter(row ->
                                row.group() == wanted.group()
                                        && row.role() == NodeRow.Role.SECONDARY
                                        && !wanted.secondaries().contains(row.address()))
                        .toList();
        List<NodeAddress> added = withoutRow(wanted, rows);
        int reused = Math.min(gone.size(), added.size());
        List<NodeChange> changes = new ArrayList<>();
        gone.stream().skip(reused).forEach(row -> changes.add(new NodeChange.Remove(row)));
        added.stream()
                .skip(reused)
                .forEach(address ->
                        changes.add(
                                new NodeChange.Add(
                                        wanted.group(), address, NodeRow.Role.SECONDARY)));
        for (int i = 0; i < reused; i++) {
            changes.add(new NodeChange.Move(gone.get(i), added.get(i)));
        }
        return changes;
    }

    static Optional<NodeRow> rowAt(NodeAddress address, List<NodeRow> rows) {
        return rows.stream().filter(row -> row.address().equals(address)).findFirst();
    }

    private static List<NodeAddress> withoutRow(GroupLayout wanted, List<NodeRow> rows) {
        return wanted.secondaries().stream()
                .filter(address -> rowAt(address, rows).isEmpty())
                .toList();
    }
}
