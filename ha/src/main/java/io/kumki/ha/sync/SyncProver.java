package io.kumki.ha.sync;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.SyncSetting;
import io.kumki.ha.model.LocalServer.SyncSetting.Checkpointer;
import io.kumki.ha.model.SyncProof;
import java.util.Optional;

/** Advances a {@link SyncProof} by one observation. */
final class SyncProver {

    private SyncProver() {}

    static SyncProof look(Optional<SyncProof> before, SyncDemand demand, Answer.Primary primary) {
        SyncSetting setting = primary.info().sync();
        String inForce = setting.inForce();
        String server = primary.info().postmasterStartTime();
        SyncProof last = before.orElse(null);
        if (last == null
                || !last.inForce().equals(inForce)
                || !last.server().equals(server)
                || !setting.isAsWritten()) {
            boolean carried =
                    last != null
                            && last.server().equals(server)
                            && last.checkpointerKnows()
                            && !inForce.isEmpty()
                            && !setting.written().isEmpty();
            return new SyncProof(inForce, server, carried, Optional.empty(), false);
        }
        if (last.settled()) {
            return last;
        }
        Optional<Lsn> baseline = last.baseline();
        boolean known =
                last.checkpointerKnows()
                        || !inForce.isEmpty() && setting.checkpointer() == Checkpointer.HAS_READ;
        boolean everywhere = known && SyncStandbys.knownToSenders(demand, primary);
        if (baseline.isEmpty() && everywhere) {
            baseline = Optional.of(primary.flushedLsn());
        }
        boolean settled =
                demand.count() > 0
                        && baseline.isPresent()
                        && SyncStandbys.having(demand, baseline.get(), primary) >= demand.count();
        return new SyncProof(inForce, server, known, baseline, settled);
    }
}
