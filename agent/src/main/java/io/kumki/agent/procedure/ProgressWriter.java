package io.kumki.agent.procedure;

import io.kumki.dcs.ProcedureStore;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.IdentityChange;
import io.kumki.dcs.cluster.ProcedureState;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends one write of the key {@code procedure} at a time. After a failure, a later turn decides
 * again. On the loop's context.
 */
public final class ProgressWriter {
    private static final Logger LOG = LoggerFactory.getLogger(ProgressWriter.class);
    private final ProcedureStore store;
    private final Runnable wake;
    private boolean writing;
    private boolean skipped;

    public ProgressWriter(ProcedureStore store, Runnable wake) {
        this.store = store;
        this.wake = wake;
    }

    public void write(ProcedureState next, Optional<IdentityChange> change) {
        skipped = writing;
        if (writing) {
            return;
        }
        writing = true;
        store.putProcedure(next, change)
                .onComplete(outcome -> {
                    writing = false;
                    if (outcome.failed() || outcome.result() instanceof WriteOutcome.Unknown) {
                        LOG.atWarn()
                                .addKeyValue(
                                        "error",
                                        outcome.failed() ? outcome.cause() : outcome.result())
                                .log(
                                        "can't write the progress of the procedure to etcd; trying again");
                    } else if (skipped || outcome.result().applied()) {
                        wake.run();
                    }
                });
    }
}
