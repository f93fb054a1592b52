package io.kumki.agent.sim;

import static java.util.Objects.requireNonNull;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.rolling.RollingSteps;
import java.time.Duration;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a seed draws before it begins: size and settings of the cluster, and its mix of faults.
 *
 * @param dynamic the dynamic configuration
 * @param tags by member name
 * @param sites by member name
 * @param supervisorPause nanoseconds until an agent that ended by itself is started again
 * @param faultPhase nanoseconds in which faults happen
 * @param faultPause mean nanoseconds between two faults
 * @param weights how often each fault happens compared with others
 */
record Scenario(
        List<String> nodes,
        Map<String, Object> dynamic,
        SortedMap<String, Tags> tags,
        SortedMap<String, Site> sites,
        boolean canRewind,
        boolean cloneAfterFailedRewind,
        boolean cloneWhenDiverged,
        long supervisorPause,
        long faultPhase,
        long faultPause,
        SortedMap<SimFaults.Kind, Double> weights) {

    static Scenario draw(Chance chance) {
        int size = chance.oneOf(List.of(2, 3, 3, 3, 3, 4));
        List<String> nodes = List.of("n1", "n2", "n3", "n4").subList(0, size);
        SortedMap<String, Tags> tags = new TreeMap<>();
        for (String node : nodes) {
            tags.put(node, Tags.NONE);
        }
        if (size > 2 && chance.happens(0.15)) {
            tags.put("n3", Tags.of(Map.of("nofailover", true)));
        }
        if (chance.happens(0.15)) {
            tags.put("n2", Tags.of(Map.of("failover_priority", 5)));
        }
        SortedMap<SimFaults.Kind, Double> weights = new TreeMap<>();
        for (SimFaults.Kind kind :
                EnumSet.complementOf(
                        EnumSet.of(
                                SimFaults.Kind.REMOTE,
                                SimFaults.Kind.LOG_REMOVED,
                                SimFaults.Kind.STORE_RESTORED,
                                SimFaults.Kind.STANDBY_SILENT,
                                SimFaults.Kind.MAINTENANCE,
                                SimFaults.Kind.MACHINE_LOST,
                                SimFaults.Kind.PROMOTIONS_FAIL,
                                SimFaults.Kind.SERVER_HANGS,
                                SimFaults.Kind.CLOCKS_STOP,
                                SimFaults.Kind.BULK_LOAD,
                                SimFaults.Kind.REINITIALIZE,
                                SimFaults.Kind.NAMESAKE,
                                SimFaults.Kind.REVERTED,
                                SimFaults.Kind.CLUSTER_STOPPED,
                                SimFaults.Kind.STORE_EMPTIED,
                                SimFaults.Kind.RESTORE_CANCELLED,
                                SimFaults.Kind.UPGRADE_CANCELLED,
                                SimFaults.Kind.ROLLING_CANCELLED,
                                SimFaults.Kind.MACHINE_SICK,
                                SimFaults.Kind.BUSY,
                                SimFaults.Kind.RELOAD_LATE,
                                SimFaults.Kind.KEY_FREED,
                                SimFaults.Kind.BEATS_LOST,
                                SimFaults.Kind.SITE_FAILS,
                                SimFaults.Kind.COPY_PROMOTED))) {
            weights.put(kind, chance.happens(0.3) ? 0.0 : chance.between(0.1, 1.0));
        }
        boolean rewinds = chance.happens(0.75);
        boolean mayClone = chance.happens(0.9);
        return new Scenario(
                nodes,
                dynamic(chance),
                tags,
                new TreeMap<>(),
                rewinds,
                mayClone && chance.happens(0.8),
                mayClone,
                chance.millis(500, 4_000),
                chance.millis(60_000, 150_000),
                chance.millis(3_000, 15_000),
                weights);
    }

    /** The same, and now and then the cluster follows a remote. */
    Scenario withRemote() {
        return withMore(SimFaults.Kind.REMOTE);
    }

    /** The same, and now and then a primary has no log any more that a standby needs. */
    Scenario withGoneLog() {
        return withMore(SimFaults.Kind.LOG_REMOVED);
    }

    /** The same, mostly with synchronous replication, and etcd is restored from backups. */
    Scenario withRestoredStore(long seed) {
        Scenario mostly = seed % 4 == 3 ? this : withSync(seed);
        return mostly.withMore(SimFaults.Kind.STORE_RESTORED);
    }

    /** The same, in each mode of replication, and one member has a fault that never heals. */
    Scenario withLastingFault(long seed) {
        Scenario base = seed % 3 == 0 ? this : withSync(seed);
        return base.withMore(List.copyOf(Lasting.KINDS).get((int) (seed / 3 % 3)));
    }

    /** The same, mostly with synchronous replication, and an operator works in maintenance mode. */
    Scenario withMaintenance(long seed) {
        Scenario mostly = seed % 4 == 3 ? this : withSync(seed);
        return mostly.withMore(SimFaults.Kind.MAINTENANCE);
    }

    /**
     * The same with an archive, to which restored copies write. Nobody fails over to them by hand.
     */
    Scenario withPromotedCopies() {
        Scenario more = withMore(SimFaults.Kind.COPY_PROMOTED);
        SortedMap<SimFaults.Kind, Double> weights = new TreeMap<>(more.weights);
        weights.put(SimFaults.Kind.FAILOVER, 0.0);
        return more.withWeights(weights);
    }

    /**
     * An event of an operator's day in each mode of replication: with other faults, alone, or with
     * stops of the whole cluster.
     */
    Scenario withOrdinary(SimFaults.Kind kind, long seed) {
        Scenario base = seed % 2 == 0 ? this : withSync(seed / 6);
        return switch (Math.floorMod(seed, 3)) {
            case 0 -> base.withMore(kind);
            case 1 -> base.withOnly(kind);
            default ->
                    base.withOnly(kind)
                            .withMore(SimFaults.Kind.CLUSTER_STOPPED)
                            .withMore(SimFaults.Kind.SWITCHOVER);
        };
    }

    /** Whether no member fails. Then no commit may be lost in any mode, and no operator helps. */
    boolean isOrdinaryDay() {
        return EnumSet.of(
                        SimFaults.Kind.CLUSTER_STOPPED,
                        SimFaults.Kind.STORE_EMPTIED,
                        SimFaults.Kind.RESTORE_CANCELLED,
                        SimFaults.Kind.UPGRADE_CANCELLED,
                        SimFaults.Kind.ROLLING_CANCELLED,
                        SimFaults.Kind.SWITCHOVER)
                .containsAll(weights.keySet());
    }

    /**
     * Procedures in each mode of replication. In every fifth seed, a cancellation is the only
     * fault.
     */
    Scenario withProcedures(SimFaults.Kind cancellation, long seed) {
        Scenario base = seed % 2 == 0 ? this : withSync(seed / 2);
        return seed % 5 == 0 ? base.withOnly(cancellation) : base.withMore(cancellation);
    }

    boolean rolls() {
        return has(SimFaults.Kind.ROLLING_CANCELLED);
    }

    boolean upgrades() {
        return has(SimFaults.Kind.UPGRADE_CANCELLED);
    }

    boolean restoresData() {
        return has(SimFaults.Kind.RESTORE_CANCELLED);
    }

    boolean has(SimFaults.Kind kind) {
        return weights.containsKey(kind);
    }

    /** Whether the machines have neither a lease guard nor a watchdog. */
    boolean unfenced() {
        return has(SimFaults.Kind.CLOCKS_STOP);
    }

    /** Synchronous replication, and a primary may outlive its lease. */
    Scenario withoutFences(long seed) {
        return withSync(seed)
                .withMore(SimFaults.Kind.CLOCKS_STOP)
                .withMore(SimFaults.Kind.AGENT_HANGS);
    }

    /** Three members with synchronous replication, and no fault but a bulk load. */
    Scenario withBulkLoad(long seed) {
        return withSilentStandbys().withSync(seed).withOnly(SimFaults.Kind.BULK_LOAD);
    }

    Scenario withOnly(SimFaults.Kind kind) {
        return withWeights(new TreeMap<>(Map.of(kind, 1.0)));
    }

    Scenario withMore(SimFaults.Kind kind) {
        SortedMap<SimFaults.Kind, Double> more = new TreeMap<>(weights);
        more.put(kind, 1.0);
        return withWeights(more);
    }

    private Scenario withWeights(SortedMap<SimFaults.Kind, Double> more) {
        return new Scenario(
                nodes,
                dynamic,
                tags,
                sites,
                canRewind,
                cloneAfterFailedRewind,
                cloneWhenDiverged,
                supervisorPause,
                faultPhase,
                faultPause,
                more);
    }

    /**
     * The same with synchronous replication of a kind that the seed tells. A failover by hand may
     * lose something, so nobody asks for one.
     */
    Scenario withSync(long seed) {
        Map<String, Object> settings = new LinkedHashMap<>(dynamic);
        settings.put("synchronous_mode", seed % 2 == 0 ? (Object) true : "quorum");
        settings.put("synchronous_mode_strict", seed % 3 == 0);
        settings.put("synchronous_node_count", seed % 5 == 0 ? 2 : 1);
        settings.put("failsafe_mode", seed % 7 < 4);
        settings.put("fast_failover", seed % 11 > 2);
        SortedMap<SimFaults.Kind, Double> fewer = new TreeMap<>(weights);
        fewer.put(SimFaults.Kind.FAILOVER, 0.0);
        if (seed % 7 == 0) {
            fewer.put(SimFaults.Kind.STANDBY_SILENT, 1.0);
        }
        return new Scenario(
                nodes,
                settings,
                tags,
                sites,
                canRewind,
                cloneAfterFailedRewind,
                cloneWhenDiverged,
                supervisorPause,
                faultPhase,
                faultPause,
                fewer);
    }

    /**
     * Three members, commits wait for one of two standbys, and nothing happens but that one falls
     * silent now and then.
     */
    Scenario withSilentStandbys() {
        Map<String, Object> settings = new LinkedHashMap<>(dynamic);
        settings.put("synchronous_mode", true);
        SortedMap<String, Tags> plain = new TreeMap<>();
        List<String> three = List.of("n1", "n2", "n3");
        three.forEach(name -> plain.put(name, Tags.NONE));
        return new Scenario(
                three,
                settings,
                plain,
                sites,
                canRewind,
                cloneAfterFailedRewind,
                cloneWhenDiverged,
                supervisorPause,
                faultPhase,
                faultPause,
                new TreeMap<>(Map.of(SimFaults.Kind.STANDBY_SILENT, 1.0)));
    }

    /** The same with fast failovers. The leader key is also freed at random, and beats are lost. */
    Scenario withFastFailover(String synchronousMode, long seed) {
        Scenario base =
                withSync(seed)
                        .withMore(SimFaults.Kind.KEY_FREED)
                        .withMore(SimFaults.Kind.BEATS_LOST)
                        .withMore(SimFaults.Kind.ISOLATED);
        Map<String, Object> more = new LinkedHashMap<>(base.dynamic);
        more.put("synchronous_mode", synchronousMode);
        more.put("fast_failover", true);
        return new Scenario(
                nodes,
                more,
                tags,
                sites,
                canRewind,
                cloneAfterFailedRewind,
                cloneWhenDiverged,
                supervisorPause,
                faultPhase,
                faultPause,
                base.weights);
    }

    /**
     * A kind of fault in a synchronous mode: alone with {@code fast_failover}, or among other
     * faults with or without it.
     */
    Scenario withSynchronous(SimFaults.Kind kind, long seed) {
        String mode = seed % 2 == 0 ? "on" : "quorum";
        return switch (Math.floorMod(seed, 3)) {
            case 0 -> withSilentStandbys().withFastFailover(mode, seed / 3).withOnly(kind);
            case 1 -> withFastFailover(mode, seed / 3).withMore(kind);
            default -> withSync(seed / 3).withMore(kind);
        };
    }

    /** Synchronous replication with reloads that come late: alone, or among other faults. */
    Scenario withLateReloads(long seed) {
        Scenario base = withSync(seed / 2);
        SimFaults.Kind kind = SimFaults.Kind.RELOAD_LATE;
        return seed % 2 == 0 ? base.withOnly(kind) : base.withMore(kind);
    }

    /** The same in sites that fail, with other settings. */
    Scenario inSites(SortedMap<String, Site> layout, Map<String, Object> settings) {
        Map<String, Object> more = new LinkedHashMap<>(dynamic);
        more.putAll(settings);
        return new Scenario(
                        nodes,
                        more,
                        tags,
                        layout,
                        canRewind,
                        cloneAfterFailedRewind,
                        cloneWhenDiverged,
                        supervisorPause,
                        faultPhase,
                        faultPause,
                        weights)
                .withMore(SimFaults.Kind.SITE_FAILS);
    }

    /** The same in failsafe mode. */
    Scenario withFailsafe() {
        Map<String, Object> more = new LinkedHashMap<>(dynamic);
        more.put("failsafe_mode", true);
        return new Scenario(
                nodes,
                more,
                tags,
                sites,
                canRewind,
                cloneAfterFailedRewind,
                cloneWhenDiverged,
                supervisorPause,
                faultPhase,
                faultPause,
                weights);
    }

    private static Map<String, Object> dynamic(Chance chance) {
        Map<String, Object> dynamic = new LinkedHashMap<>();
        List<Integer> times =
                chance.oneOf(
                        List.of(
                                List.of(30, 10, 10),
                                List.of(20, 2, 5),
                                List.of(10, 2, 3),
                                List.of(10, 2, 4),
                                List.of(8, 1, 3)));
        dynamic.put("synchronous_mode", false);
        dynamic.put("failsafe_mode", false);
        dynamic.put("ttl", times.get(0));
        dynamic.put("loop_wait", times.get(1));
        dynamic.put("retry_timeout", times.get(2));
        dynamic.put("primary_start_timeout", chance.oneOf(List.of(0, 5, 20, 300)));
        dynamic.put("maximum_lag_on_failover", chance.oneOf(List.of(1_048_576, 1_048_576, 5_000)));
        dynamic.put("check_timeline", chance.happens(0.3));
        dynamic.put("crash_loop_limit", chance.oneOf(List.of(0, 2, 3, 3)));
        dynamic.put("crash_loop_window", chance.oneOf(List.of(20, 60, 600)));
        return dynamic;
    }

    ClusterSettings settings() {
        return ClusterSettings.of(dynamic);
    }

    Duration ttl() {
        return Duration.ofSeconds((Integer) requireNonNull(dynamic.get("ttl")));
    }

    /** A server that hangs, and one member whose promotion is tried twice in vain. */
    private static Duration untilGivenUp(ClusterSettings settings) {
        Duration promotion = Duration.ofSeconds(60).plus(settings.timing().ttl());
        return settings.primaryStartTimeout().plus(promotion.multipliedBy(2));
    }

    /**
     * How long the cluster may need to be whole again after the last fault: a lease and its
     * renewal, a start that is waited for, and a way back with its pauses (30 s at most, and 30 s
     * until a stalled standby is restarted; 75 s and as many pauses until one is copied anew whose
     * log is gone).
     */
    long recoveryBound() {
        ClusterSettings settings = settings();
        return settings.timing().ttl().multipliedBy(2).toNanos()
                + settings.timing().loopWait().multipliedBy(6).toNanos()
                + Duration.ofSeconds(150).toNanos()
                + (rolls() ? RollingSteps.STEP_LIMIT.toNanos() : 0)
                + (weights.containsKey(SimFaults.Kind.LOG_REMOVED)
                        ? Duration.ofSeconds(105).toNanos()
                        : 0)
                + (weights.keySet().stream().anyMatch(Lasting.KINDS::contains)
                        ? untilGivenUp(settings).toNanos()
                        : 0);
    }
}
