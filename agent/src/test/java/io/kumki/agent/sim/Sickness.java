package io.kumki.agent.sim;

import io.kumki.ha.model.Stall;
import java.time.Duration;
import java.util.Optional;

/**
 * What is wrong with one machine although its server answers, and what its agent has found of that.
 */
final class Sickness {

    /** As {@code StallWatch} reports it. */
    private static final Duration SHORTEST = Duration.ofSeconds(3);

    private final SimWorld world;
    private final SimServer server;
    private Optional<Stall.Cause> cause = Optional.empty();
    private long sinceNanos;
    private long damagedAt = Long.MAX_VALUE;

    Sickness(SimWorld world, SimServer server) {
        this.world = world;
        this.server = server;
    }

    void stall(Stall.Cause why) {
        world.trace(() -> server.name() + " stalls: " + why);
        cause = Optional.of(why);
        sinceNanos = world.now();
        wakeAgent();
    }

    private void wakeAgent() {
        world.after(
                SimWorld.SECOND,
                () -> {
                    server.tellListeners();
                    if (stalls()) {
                        wakeAgent();
                    }
                });
    }

    boolean stalls() {
        return cause.isPresent();
    }

    /** Then the server's processes outlast a kill. */
    boolean diskHangs() {
        return cause.equals(Optional.of(Stall.Cause.DISK_HANGS));
    }

    Optional<Stall> reported() {
        Duration age = Duration.ofNanos(world.now() - sinceNanos);
        return cause.filter(
                        _ -> server.runs(SimServer.Phase.RUNNING) && age.compareTo(SHORTEST) >= 0)
                .map(why -> new Stall(why, why.name(), age));
    }

    void damageWalAt(long position) {
        world.trace(() -> server.name() + " has damaged WAL at " + position);
        damagedAt = position;
    }

    /** Replay ends here, and so does the WAL after a promotion or a restart. */
    long readableUpTo() {
        return damagedAt;
    }

    /** A new server has new limits, and has forgotten the WAL beyond a damage. */
    void serverStarts() {
        if (diskHangs()) {
            world.violate("no server starts beside killed processes: " + server.name());
        }
        heal();
    }

    void heal() {
        cause = Optional.empty();
        damagedAt = Long.MAX_VALUE;
    }
}
