package io.kumki.agent.features.backup.restore;

import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.GroupRestores;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreState.Phase;
import io.vertx.core.Future;
import java.util.Optional;

/**
 * Keeps the restores of all Citus groups in step. A group only proposes its stop and its point of
 * no return, and one transaction then takes all groups there. So restored and replaced data never
 * take writes at the same time.
 */
public record GroupBarrier(OperatorStore store) implements Restorer.Key {
    @Override
    public Future<WriteOutcome> write(RestoreState seen, RestoreState next) {
        boolean stops =
                seen.requestIn(Phase.PREPARING).isPresent()
                        && next.requestIn(Phase.STOPPING).isPresent();
        boolean replaces = !generation(seen).equals(generation(next));
        if (!stops && !replaces) {
            return store.putRestore(next);
        }
        if (replaces
                && !generation(next)
                        .equals(seen.requestIn(Phase.STOPPING).map(RestoreState.Request::number))) {
            return waits("only the operator undoes a restore, in all groups at once");
        }
        if (!seen.proposal().equals(Optional.of(next))) {
            return store.putRestore(seen.proposing(next));
        }
        return store.readGroupMembers()
                .compose(groups ->
                        new GroupRestores(groups)
                                .agreement(seen.request().orElseThrow().number())
                                .map(store::putRestores)
                                .orElseGet(() -> waits("another group isn't ready")));
    }

    private static Optional<Long> generation(RestoreState state) {
        return state.current().map(RestoreState.Generation::number);
    }

    private static Future<WriteOutcome> waits(String why) {
        return Future.succeededFuture(new WriteOutcome.Rejected(why));
    }
}
