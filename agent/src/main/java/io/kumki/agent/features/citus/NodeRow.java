package io.kumki.agent.features.citus;

import java.util.List;
import java.util.Optional;

/**
 * A row of {@code pg_dist_node}.
 *
 * @param shards of hash-distributed tables that the coordinator has placed in its group
 * @param active false if an operator disabled it
 */
record NodeRow(
        int id,
        int group,
        NodeAddress address,
        Role role,
        Metadata metadata,
        long shards,
        boolean active) {

    enum Role {
        PRIMARY,
        SECONDARY
    }

    /** The node's copy of the Citus metadata. */
    enum Metadata {
        /**
         * The node gets no metadata: it is a secondary, or an operator disabled it or its metadata.
         */
        NONE,
        /** Citus has yet to send it the last change. */
        BEHIND,
        CURRENT
    }

    static Optional<NodeRow> primaryOf(int group, List<NodeRow> rows) {
        return rows.stream()
                .filter(row -> row.group == group && row.role == Role.PRIMARY)
                .findFirst();
    }
}
