package io.kumki.agent.sim;

import io.kumki.ha.Rules;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * One seed: the cluster comes up, faults happen, all of them end, and the cluster must become whole
 * again within a bound. The {@link Invariants} must hold all along.
 */
final class Simulation {

    /** Without faults a cluster is complete by then. */
    private static final long SETTLING = 120 * SimWorld.SECOND;

    /** So long the cluster must stay whole to count as whole. */
    private static final int WHOLE_SECONDS = 3;

    /** Five seconds of patience, and the steps by which another standby comes into duty. */
    private static final Duration MOVED_WITHIN = Duration.ofSeconds(8);

    /** The limit for a stall, a clean stop and an election. */
    private static final Duration SICKNESS_ENDS_WITHIN = Duration.ofSeconds(25);

    private Simulation() {}

    /**
     * How a seed ended.
     *
     * @param violation empty if all held
     * @param trace empty unless asked for
     */
    record Result(
            long seed,
            Optional<String> violation,
            List<String> trace,
            int events,
            double virtualSeconds,
            String summary) {}

    /** What the drawn scenarios of a run have in common. */
    enum Mode {
        PLAIN,
        /** The cluster now and then is a standby cluster. */
        REMOTE,
        FAILSAFE,
        /** Commits wait for standbys. */
        SYNC,
        /** Primaries remove log that standbys need. */
        GONE,
        /** Commits wait for standbys, and etcd is restored from backups. */
        RESTORED,
        /** Standbys fall silent, and nothing else happens: commits must flow. */
        SILENT,
        /** One member has a fault that never heals: the others must do without it. */
        LASTING,
        /** Maintenance mode begins and ends, and an operator works by hand meanwhile. */
        PAUSED,
        /** The archive has timelines of restored copies. */
        COPIES,
        /** No lease guard, and clocks that stand still: only the standbys protect commits. */
        UNFENCED,
        /** The leader is lost after a bulk load, and a standby must take over by itself. */
        BULK,
        /**
         * Standbys get new base backups, often without room for two, and with crashes at each step.
         */
        REINIT,
        /** Copies of the leader's machine start beside it. */
        NAMESAKE,
        /** The disk of a member that the key {@code sync} names is reverted to a snapshot. */
        SNAPSHOT,
        /** The whole cluster is stopped cleanly, and started again. */
        STOPS,
        /** etcd returns empty. */
        EMPTIED,
        /**
         * An operator restores the cluster to a point in time, and cancels, undoes or confirms
         * that.
         */
        PITR,
        /**
         * An operator upgrades the cluster to a new major version, and cancels, undoes or confirms
         * that.
         */
        UPGRADE,
        /** An operator requests and cancels rolling restarts. */
        ROLLING,
        /**
         * {@code fast_failover} with {@code synchronous_mode: on}, and keys that are freed at
         * random.
         */
        FAST,
        /** The same in quorum mode. */
        FAST_QUORUM,
        /** Machines that answer, but can't commit or have damaged WAL. */
        SICK,
        /** Slow checkpoints, slow replay and slow crash recovery. */
        BUSY,
        /** A checkpointer that doesn't run, and reloads that the server refuses. */
        RELOADS,
        /** Whole sites die or are cut off, with {@code synchronous_mode: on}. */
        SITES,
        /** The same in quorum mode. */
        SITES_QUORUM,
        /** The archive has restored copies' timelines, and dies in fast failovers. */
        LOST_ARCHIVE;

        private Scenario of(Scenario drawn, long seed) {
            return switch (this) {
                case PLAIN -> drawn;
                case SICK -> drawn.withSynchronous(SimFaults.Kind.MACHINE_SICK, seed);
                case BUSY -> drawn.withSynchronous(SimFaults.Kind.BUSY, seed);
                case RELOADS -> drawn.withLateReloads(seed);
                case SITES -> SiteFaults.scenario(drawn, "on", seed);
                case SITES_QUORUM -> SiteFaults.scenario(drawn, "quorum", seed);
                case FAST -> drawn.withFastFailover("on", seed);
                case FAST_QUORUM -> drawn.withFastFailover("quorum", seed);
                case PITR -> drawn.withProcedures(SimFaults.Kind.RESTORE_CANCELLED, seed);
                case UPGRADE -> drawn.withProcedures(SimFaults.Kind.UPGRADE_CANCELLED, seed);
                case ROLLING -> drawn.withProcedures(SimFaults.Kind.ROLLING_CANCELLED, seed);
                case STOPS -> drawn.withOrdinary(SimFaults.Kind.CLUSTER_STOPPED, seed);
                case EMPTIED -> drawn.withOrdinary(SimFaults.Kind.STORE_EMPTIED, seed);
                case SYNC -> drawn.withSync(seed);
                case RESTORED -> drawn.withRestoredStore(seed);
                case REMOTE -> drawn.withRemote();
                case FAILSAFE -> drawn.withFailsafe();
                case GONE -> drawn.withGoneLog();
                case SILENT -> drawn.withSilentStandbys();
                case LASTING -> drawn.withLastingFault(seed);
                case PAUSED -> drawn.withMaintenance(seed);
                case LOST_ARCHIVE ->
                        drawn.withFastFailover(seed % 2 == 0 ? "on" : "quorum", seed / 2)
                                .withPromotedCopies();
                case COPIES -> drawn.withPromotedCopies();
                case UNFENCED -> drawn.withoutFences(seed);
                case BULK -> drawn.withBulkLoad(seed);
                case REINIT ->
                        (seed % 3 == 0 ? drawn.withSync(seed / 3) : drawn)
                                .withGoneLog()
                                .withMore(SimFaults.Kind.REINITIALIZE);
                case SNAPSHOT ->
                        drawn.withSilentStandbys().withSync(seed).withOnly(SimFaults.Kind.REVERTED);
                case NAMESAKE ->
                        (seed % 3 == 0 ? drawn.withSync(seed / 3) : drawn)
                                .withOnly(SimFaults.Kind.NAMESAKE);
            };
        }
    }

    static Result run(long seed, boolean traced) {
        return run(seed, traced, Mode.PLAIN);
    }

    static Result run(long seed, boolean traced, Mode mode) {
        return run(seed, traced, mode, Rules::decide);
    }

    /**
     * @param rules the real ones, but in tests of the simulation itself
     */
    static Result run(long seed, boolean traced, Mode mode, Function<Situation, Decision> rules) {
        SimWorld world = new SimWorld(traced);
        Chance chance = new Chance(seed);
        Scenario scenario = mode.of(Scenario.draw(chance.fork()), seed);
        world.trace(() -> "seed " + seed + " " + scenario);
        Cluster cluster = new Cluster(world, scenario, chance.fork(), rules);
        Chance beginnings = chance.fork();
        SimFaults faults = new SimFaults(cluster, chance.fork());
        SimWriters writers = new SimWriters(cluster, chance.fork());
        try (DefectWatch _ = DefectWatch.of(world, mode)) {
            for (SimNode node : cluster.nodes()) {
                world.after(beginnings.millis(0, 2_000), node::startAgent);
            }
            awaitWhole(cluster, SETTLING, "at the beginning", () -> false);
            writers.begin();
            faults.begin();
            cluster.mishaps().endangerCopies(true);
            if (mode == Mode.SILENT) {
                cluster.invariants()
                        .flow()
                        .limitTo(
                                scenario.settings()
                                        .timing()
                                        .loopWait()
                                        .multipliedBy(2)
                                        .plus(MOVED_WITHIN));
            }
            if ((mode == Mode.SICK || mode == Mode.BUSY) && scenario.weights().size() == 1) {
                cluster.invariants().flow().limitTo(SICKNESS_ENDS_WITHIN);
            }
            if (SiteFaults.areTheOnlyFaults(scenario)) {
                cluster.invariants().flow().limitTo(SiteFaults.WRITES_RESUME_WITHIN);
            }
            world.runUntil(world.now() + scenario.faultPhase());
            if (world.violation().isEmpty()) {
                faults.end();
                cluster.mishaps().endangerCopies(false);
                if (mode == Mode.RESTORED || mode == Mode.COPIES || mode == Mode.LOST_ARCHIVE) {
                    faults.operatorLooksAfterVacancies();
                }
                if (cluster.invariants().hadDivergedStandbyLeader()
                        || cluster.invariants().hasUnfinishedChoice()) {
                    new Operator(cluster).begin();
                }
                BooleanSupplier hopeless =
                        mode == Mode.LASTING
                                ? faults.onlyLastingOnesAreLeft()::nobodyIsLeft
                                : () -> false;
                awaitWhole(cluster, scenario.recoveryBound(), "after the faults", hopeless);
                if (mode == Mode.PAUSED
                        || mode == Mode.UNFENCED
                        || mode == Mode.SICK
                        || mode == Mode.BUSY
                        || mode == Mode.RELOADS
                        || scenario.has(SimFaults.Kind.KEY_FREED)
                        || scenario.has(SimFaults.Kind.SITE_FAILS)
                        || mode == Mode.PITR
                        || mode == Mode.UPGRADE
                        || mode == Mode.ROLLING
                        || scenario.isOrdinaryDay()) {
                    cluster.invariants().leaderKeepsWhatWasAcknowledged();
                }
            }
        }
        return new Result(
                seed,
                world.violation(),
                world.lines(),
                world.events(),
                world.now() / 1e9,
                cluster.invariants().summary()
                        + cluster.restores().summary()
                        + cluster.upgrades().summary()
                        + cluster.rolling().summary());
    }

    /**
     * @param hopeless whether, at the end, nothing more could be expected
     */
    private static void awaitWhole(
            Cluster cluster, long bound, String when, BooleanSupplier hopeless) {
        SimWorld world = cluster.world();
        long end = world.now() + bound;
        int whole = 0;
        while (world.violation().isEmpty() && whole < WHOLE_SECONDS) {
            if (world.now() >= end && hopeless.getAsBoolean()) {
                return;
            }
            if (world.now() >= end) {
                world.violate(
                        "the cluster isn't whole "
                                + bound / SimWorld.SECOND
                                + " s "
                                + when
                                + ": "
                                + cluster.ailment()
                                        .or(cluster.restores()::unfinished)
                                        .or(cluster.upgrades()::unfinished)
                                        .orElse("it flaps"));
            }
            world.runUntil(world.now() + SimWorld.SECOND);
            whole =
                    cluster.ailment()
                                    .or(cluster.restores()::unfinished)
                                    .or(cluster.upgrades()::unfinished)
                                    .isEmpty()
                            ? whole + 1
                            : 0;
        }
    }
}
