package io.kumki.agent.sim;

import static org.awaitility.Awaitility.await;

import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.etcd.ClusterPath;
import io.kumki.dcs.etcd.EtcdClusterStore;
import io.kumki.dcs.etcd.EtcdProcess;
import io.kumki.ha.Rules;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Measures many clusters on one real etcd. Each member has the real loop and its own connection.
 * The servers are simulated in real time, on the one thread that also runs all loops.
 */
public final class GrowthBench {

    private static final Duration SETTLING = Duration.ofSeconds(4);
    private static final Duration IDLE = Duration.ofSeconds(10);
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final long TICK_MILLIS = 5;
    private static final long START_INTERVAL = 30 * SimWorld.MILLI;
    private static final List<String> COUNTERS =
            List.of(
                    "grpc_server_msg_received_total",
                    "etcd_network_client_grpc_sent_bytes_total",
                    "process_cpu_seconds_total");
    private static final Scenario SCENARIO =
            new Scenario(
                    List.of("n1", "n2", "n3"),
                    Map.of("ttl", 20, "loop_wait", 2, "retry_timeout", 5),
                    new TreeMap<>(),
                    new TreeMap<>(),
                    true,
                    true,
                    true,
                    0,
                    0,
                    0,
                    new TreeMap<>());

    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
    private final Context context = vertx.getOrCreateContext();
    private final List<Cluster> clusters = new ArrayList<>();
    private final Map<SimNode, ClusterStore> stores = new HashMap<>();
    private final EtcdProcess etcd;

    private GrowthBench(EtcdProcess etcd) {
        this.etcd = etcd;
    }

    /** The arguments are numbers of clusters. */
    public static void main(String[] args) throws InterruptedException {
        List<String> counts = args.length == 0 ? List.of("20", "200") : List.of(args);
        if (!counts.stream().allMatch(count -> count.matches("[1-9][0-9]{0,3}"))) {
            System.err.println("growth: " + counts + " must be numbers of clusters from 1 to 9999");
            System.exit(2);
        }
        Logger.getLogger("").setLevel(Level.SEVERE);
        System.out.println(
                "| Clusters | Requests per second | Bytes from etcd per second | etcd's CPU, percent of a core | Failover, s |");
        System.out.println("|---|---|---|---|---|");
        for (String count : counts) {
            try (EtcdProcess etcd = EtcdProcess.single()) {
                GrowthBench bench = new GrowthBench(etcd);
                try {
                    bench.measure(Integer.parseInt(count));
                } finally {
                    bench.close();
                }
            }
        }
    }

    private void measure(int count) throws InterruptedException {
        run(() -> start(count));
        awaitOnLoop("healthy clusters", () -> clusters.stream().allMatch(GrowthBench::healthy));
        Thread.sleep(SETTLING);
        List<Double> rates = idleRates();
        List<Double> failovers = failoverSeconds();
        System.out.printf(
                Locale.ROOT,
                "| %d | %,.0f | %,.0f | %.1f | %.1f (%.1f to %.1f) |%n",
                count,
                rates.get(0),
                rates.get(1),
                100 * rates.get(2),
                failovers.get(count / 2),
                failovers.getFirst(),
                failovers.getLast());
    }

    private void start(int count) {
        for (int i = 0; i < count; i++) {
            Cluster cluster =
                    new Cluster(new SimWorld(false), SCENARIO, new Chance(i), Rules::decide);
            clusters.add(cluster);
            for (SimNode node : cluster.nodes()) {
                ClusterPath path = ClusterPath.of("/service/", "cluster" + i);
                cluster.world().after(i * START_INTERVAL, () -> startAgent(node, path));
            }
        }
        long begun = System.nanoTime();
        vertx.setPeriodic(
                TICK_MILLIS,
                _ ->
                        clusters.forEach(
                                cluster -> cluster.world().runUntil(System.nanoTime() - begun)));
    }

    private void startAgent(SimNode node, ClusterPath path) {
        ClusterStore store =
                EtcdClusterStore.open(
                        vertx, etcd.config(), path, () -> node.rate().at(node.world().now()));
        stores.put(node, store);
        node.startAgentOn(Optional.of(store));
    }

    private List<Double> idleRates() throws InterruptedException {
        List<Double> before = COUNTERS.stream().map(name -> etcd.metric(0, name)).toList();
        Thread.sleep(IDLE);
        return COUNTERS.stream()
                .map(name ->
                        (etcd.metric(0, name) - before.get(COUNTERS.indexOf(name)))
                                / IDLE.toSeconds())
                .toList();
    }

    /** All primaries' machines die at once. The result is sorted. */
    private List<Double> failoverSeconds() {
        run(() ->
                clusters.forEach(cluster -> {
                    SimNode node = primary(cluster).orElseThrow();
                    node.crash();
                    Objects.requireNonNull(stores.remove(node)).close();
                }));
        long killed = System.nanoTime();
        Map<Cluster, Double> seconds = new HashMap<>();
        awaitOnLoop(
                "new primaries",
                () -> {
                    clusters.stream()
                            .filter(cluster -> primary(cluster).isPresent())
                            .forEach(cluster ->
                                    seconds.putIfAbsent(
                                            cluster, (System.nanoTime() - killed) / 1e9));
                    return seconds.size() == clusters.size();
                });
        return seconds.values().stream().sorted().toList();
    }

    private static Optional<SimNode> primary(Cluster cluster) {
        cluster.world()
                .violation()
                .ifPresent(violation -> {
                    throw new IllegalStateException(violation);
                });
        return cluster.nodes().stream().filter(node -> node.server().writable()).findFirst();
    }

    private static boolean healthy(Cluster cluster) {
        return primary(cluster)
                .filter(primary ->
                        cluster.nodes().stream()
                                .allMatch(node ->
                                        node.equals(primary)
                                                || node.replication().streamsFrom(primary.name())))
                .isPresent();
    }

    private void close() {
        run(() -> stores.keySet().forEach(SimNode::crash));
        stores.values()
                .forEach(store -> store.close().toCompletionStage().toCompletableFuture().join());
        vertx.close().toCompletionStage().toCompletableFuture().join();
    }

    private void awaitOnLoop(String what, Supplier<Boolean> reached) {
        await(what)
                .atMost(LIMIT)
                .until(() -> CompletableFuture.supplyAsync(reached, this::submit).join());
    }

    private void run(Runnable task) {
        CompletableFuture.runAsync(task, this::submit).join();
    }

    private void submit(Runnable task) {
        context.runOnContext(_ -> task.run());
    }
}
