package io.kumki.restapi.http;

import io.vertx.core.Context;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes work from the agent's threads to a listener's thread, which may have ended. */
public final class ListenerThread {

    private static final Logger LOG = LoggerFactory.getLogger(ListenerThread.class);

    private ListenerThread() {}

    /** Schedules the task, or drops it if the listener has ended. Neither blocks nor throws. */
    public static void run(Context listener, Runnable task) {
        try {
            listener.runOnContext(_ -> task.run());
        } catch (RejectedExecutionException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.toString())
                    .log("ignoring a message to a listener that has ended");
        }
    }
}
