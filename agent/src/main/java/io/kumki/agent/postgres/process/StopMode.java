package io.kumki.agent.postgres.process;

/** How a server is stopped. */
public enum StopMode {
    /** Checkpoint first, then SIGINT: clean, standbys get everything. */
    FAST,
    /** SIGINT without a checkpoint before: clean, and shorter when time is short. */
    FAST_NO_CHECKPOINT,
    /** SIGQUIT: nothing is flushed, the next start recovers. */
    IMMEDIATE
}
