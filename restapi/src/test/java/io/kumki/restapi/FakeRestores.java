package io.kumki.restapi;

import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.GroupRestores;
import io.kumki.dcs.cluster.ProcedureRefusedException;
import io.kumki.dcs.cluster.RestoreState;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The restores of an ordinary cluster, in the store of a {@link FakeNode}. */
record FakeRestores(FakeNode node) implements RestoreControl {
    @Override
    public Future<GroupRestores> read() {
        return node.readCluster().map(view -> new GroupRestores(new TreeMap<>(Map.of(0, view))));
    }

    @Override
    public Future<WriteOutcome> write(SortedMap<Integer, RestoreState> states) {
        node.store = node.store.map(view -> view.withRestore(states.firstEntry().getValue()));
        return Future.succeededFuture(node.writeOutcome);
    }

    @Override
    public Future<List<Instant>> points() {
        return Future.succeededFuture(List.of(Instant.EPOCH));
    }

    @Override
    public Future<Instant> createPoint() {
        return Future.failedFuture(new ProcedureRefusedException("not a coordinator"));
    }
}
