package io.kumki.agent.features.image;

import io.kumki.agent.postgres.PostgresServer;
import io.kumki.agent.postgres.process.ServerStopper;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.OperationResult;
import io.vertx.core.Future;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shuts down a server that the agent would leave running, as in maintenance mode. The container
 * ends with the agent, which would kill that server.
 */
public final class LastStop {

    private static final Logger LOG = LoggerFactory.getLogger(LastStop.class);

    private LastStop() {}

    /** Never fails; a failed stop is logged. */
    public static Future<Void> of(PostgresServer server) {
        // the lease is no longer renewed, so writes must not continue during a checkpoint
        return server.stop(StopMode.FAST_NO_CHECKPOINT, Optional.empty(), ShutdownListener.NONE)
                .otherwise(failure -> new OperationResult.Failed(failure.toString()))
                .andThen(stop -> report(stop.result()))
                .mapEmpty();
    }

    private static void report(OperationResult result) {
        if (result instanceof OperationResult.Failed(String reason)) {
            LOG.atError()
                    .addKeyValue("error", reason)
                    .log(
                            "can't stop the server before the container ends, so its next start needs a crash recovery");
        } else if (!result.equals(ServerStopper.NOT_RUNNING)) {
            LOG.info("stopped the server, because the container ends with the agent");
        }
    }
}
