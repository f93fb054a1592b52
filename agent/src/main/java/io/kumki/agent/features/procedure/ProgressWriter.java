package io.kumki.agent.features.procedure;

import io.kumki.dcs.WriteOutcome;
import io.vertx.core.Future;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends one write of a procedure's key at a time. After a failure, a later turn decides again. On
 * the loop's context.
 */
public final class ProgressWriter {
    private static final Logger LOG = LoggerFactory.getLogger(ProgressWriter.class);

    private final Runnable wake;
    private boolean writing;
    private boolean skipped;

    public ProgressWriter(Runnable wake) {

        this.wake = wake;
    }

    public void write(Supplier<Future<WriteOutcome>> write) {
        skipped = writing;
        if (writing) {
            return;
        }
        writing = true;
        write.get()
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
