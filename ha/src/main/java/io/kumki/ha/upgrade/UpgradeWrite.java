package io.kumki.ha.upgrade;

import io.kumki.dcs.cluster.IdentityChange;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.ha.model.Situation;
import java.util.Optional;

/**
 * The next content of the key {@code procedure}, and the keys that change with it at a point of no
 * return.
 */
public record UpgradeWrite(ProcedureState state, Optional<IdentityChange> change) {
    static UpgradeWrite of(Situation s, ProcedureRun run) {
        return new UpgradeWrite(s.cluster().procedures().with(run), Optional.empty());
    }

    static UpgradeWrite failed(Situation s, ProcedureRun run, String why) {
        return of(s, run.in(ProcedureRun.Phase.FAILED, why));
    }
}
