package io.kumki.dcs;

import io.kumki.dcs.cluster.IdentityChange;
import io.kumki.dcs.cluster.ProcedureState;
import io.vertx.core.Future;
import java.util.Optional;

/** Writes the key {@code procedure}, if it still has the revision that it was read at. */
@FunctionalInterface
public interface ProcedureStore {
    /**
     * @param change applied in the same transaction
     */
    Future<WriteOutcome> putProcedure(ProcedureState state, Optional<IdentityChange> change);

    default Future<WriteOutcome> putProcedure(ProcedureState state) {
        return putProcedure(state, Optional.empty());
    }
}
