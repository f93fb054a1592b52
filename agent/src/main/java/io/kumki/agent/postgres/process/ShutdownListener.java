package io.kumki.agent.postgres.process;

import io.kumki.ha.model.CleanShutdown;

/** Called during a clean stop. */
@FunctionalInterface
public interface ShutdownListener {
    /** No position is of interest. */
    ShutdownListener NONE = _ -> {};

    /** May be called on any thread. */
    void shutDown(CleanShutdown end);
}
