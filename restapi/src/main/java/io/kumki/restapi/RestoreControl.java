package io.kumki.restapi;

import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.GroupRestores;
import io.kumki.dcs.cluster.RestoreState;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.List;
import java.util.SortedMap;

/** What the API needs for restores. Calls and completions may happen on any thread. */
public interface RestoreControl {
    /** All Citus groups, or the cluster as group 0. */
    Future<GroupRestores> read();

    /** Writes the keys {@code restore} by compare-and-set. */
    Future<WriteOutcome> write(SortedMap<Integer, RestoreState> states);

    /**
     * The restore points of a Citus cluster, the oldest first. Fails with a {@code
     * ProcedureRefusedException}.
     */
    Future<List<Instant>> points();

    /** Fails like {@link #points}. */
    Future<Instant> createPoint();
}
