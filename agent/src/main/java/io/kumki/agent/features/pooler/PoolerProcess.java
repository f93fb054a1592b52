package io.kumki.agent.features.pooler;

import io.kumki.common.files.AtomicFiles;
import io.kumki.config.HostPort;
import java.io.IOException;
import java.nio.file.Path;

/** One PgBouncer and its timer ({@code guard/pooler-timer.c}). Calls block. */
interface PoolerProcess {
    Path ini();

    /** Also finds the process of an earlier agent. */
    boolean runs() throws IOException;

    void start(String program, HostPort listen) throws IOException, InterruptedException;

    void stop() throws IOException, InterruptedException;

    /** Returns when a timer watches these instants of the loop's clock. Zero means never. */
    void setTimer(long resumeNanos, long endNanos) throws IOException, InterruptedException;

    void pause() throws IOException;

    void resume() throws IOException;

    /** Lets the process run until the next agent adopts it, or its timer ends it. */
    void outliveAgent() throws IOException;

    default void writeDeadlines(long resumeNanos, long endNanos) throws IOException {
        AtomicFiles.replaceWithoutFlush(
                ini().resolveSibling("deadlines"), resumeNanos + " " + endNanos + "\n");
    }
}
