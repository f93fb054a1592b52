package io.kumki.agent.features.citus;

import java.util.Locale;

/** One call that changes {@code pg_dist_node}. */
sealed interface NodeChange {

    record Add(int group, NodeAddress address, NodeRow.Role role) implements NodeChange {}

    record Move(NodeRow row, NodeAddress to) implements NodeChange {}

    record Remove(NodeRow row) implements NodeChange {}

    default String text() {
        return switch (this) {
            case Add(_, var address, var role) -> "add " + name(role) + " " + address;
            case Move(var row, var to) ->
                    "move " + name(row.role()) + " node " + row.id() + " to " + to;
            case Remove(var row) -> "remove " + name(row.role()) + " " + row.address();
        };
    }

    private static String name(NodeRow.Role role) {
        return role.name().toLowerCase(Locale.ROOT);
    }
}
