package io.kumki.agent.sim;

import io.kumki.ha.model.LocalServer.SyncSetting.Checkpointer;

/**
 * What makes one server slow: a checkpoint, its replay, or its crash recovery. As in PostgreSQL, a
 * busy checkpointer doesn't read whether {@code synchronous_standby_names} is empty.
 */
final class Workload {

    private static final long SLOW_BYTES_PER_SECOND = 100;
    private static final long LONGEST_REPLAY = 40 * SimWorld.SECOND;

    private final SimWorld world;
    private final SimServer server;
    private boolean commitsWait;
    private long checkpointEnd;
    private boolean starved;
    private boolean slowReplay;
    private long recovery;
    private long redoBytes;

    Workload(SimWorld world, SimServer server) {
        this.world = world;
        this.server = server;
    }

    void serverStarts() {
        checkpointEnd = 0;
        starved = false;
        reload();
    }

    Checkpointer checkpointer() {
        if (!checkpointerIdle()) {
            return Checkpointer.BUSY;
        }
        return starved ? Checkpointer.IDLE : Checkpointer.HAS_READ;
    }

    private boolean checkpointerIdle() {
        return world.now() >= checkpointEnd;
    }

    /** A checkpointer that doesn't run keeps its wait event, and reads nothing. */
    void starveCheckpointer(boolean now) {
        world.trace(() -> server.name() + "'s checkpointer " + (now ? "doesn't run" : "runs"));
        starved = now;
        reload();
        server.node().commits().confirm();
    }

    void reload() {
        if (checkpointerIdle() && !starved) {
            commitsWait = !server.syncNames().isEmpty();
        }
    }

    /** What the checkpointer has told the sessions. */
    boolean commitsWait() {
        return commitsWait;
    }

    /** Returns the nanoseconds until it ends. */
    long checkpoint(long nanos) {
        checkpointEnd = Math.max(checkpointEnd, world.now() + nanos);
        world.trace(
                () -> server.name() + " writes a checkpoint for " + nanos / SimWorld.SECOND + " s");
        server.later(
                nanos,
                () -> {
                    reload();
                    server.node().commits().confirm();
                });
        return checkpointEnd - world.now();
    }

    void slowReplay(boolean now) {
        world.trace(() -> server.name() + (now ? " replays slowly" : " replays at its usual pace"));
        slowReplay = now;
    }

    /** Of a step of about 100 ms. */
    long replayBytes(long usual) {
        return slowReplay ? SLOW_BYTES_PER_SECOND / 10 : usual;
    }

    /** Nanoseconds of replay before a promotion can end. */
    long replayTime() {
        long bytes = slowReplay ? server.end() - server.replayed() : 0;
        return Math.min(LONGEST_REPLAY, bytes * SimWorld.SECOND / SLOW_BYTES_PER_SECOND);
    }

    /**
     * @param bytes what the agent measures, which needn't explain the time
     */
    void slowRecovery(long nanos, long bytes) {
        recovery = nanos;
        redoBytes = bytes;
    }

    /** Nanoseconds that a start as a primary takes longer now. */
    long recoveryTime() {
        return server.state().unclean() ? recovery : 0;
    }

    long redoBytes() {
        return server.state().unclean() ? redoBytes : 0;
    }
}
