package io.kumki.agent.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Measures the time without writes when the primary's machine dies with etcd's leader. See
 * docs/dev/chaos.md.
 */
final class DeathBench {

    private static final int SERVER_PORT = 5432;
    private static final int POOLER_PORT = 6432;

    /** The most deaths for Patroni, and the most cuts. */
    private static final int FEW = 3;

    private static final Duration LIMIT = Duration.ofSeconds(120);
    private static final Duration PROBE = Duration.ofSeconds(2);

    private final ChaosCluster cluster;
    private final Random random;
    private final boolean pools;
    private final Set<Long> acknowledged = ConcurrentHashMap.newKeySet();
    private final List<Duration> direct = new ArrayList<>();
    private final List<Duration> pooled = new ArrayList<>();
    private final List<Duration> overlaps = new ArrayList<>();

    private DeathBench(Options options) {
        cluster = new ChaosCluster(options);
        random = new Random(options.seed());
        pools = options.patroni().isEmpty();
    }

    static void run(Options options) throws SQLException, IOException {
        int few = Math.min(FEW, options.deaths());
        DeathBench kumki = new DeathBench(options.with(options.home(), Optional.empty()));
        kumki.measure(options.deaths(), options.mode().isFast() ? few : 0);
        report("Kumki, direct", kumki.direct);
        report("Kumki, pooled", kumki.pooled);
        report("Kumki, two members answer 200 on /primary", kumki.overlaps);
        if (options.patroni().isPresent()) {
            Path home = Files.createDirectories(options.home().resolve("patroni"));
            Path logs = Files.createDirectories(options.home().resolve("logs/patroni"));
            Files.createSymbolicLink(home.resolve("logs"), logs);
            DeathBench patroni = new DeathBench(options.with(home, options.patroni()));
            Hosts.giveToPostgres(logs);
            patroni.measure(few, 0);
            report("Patroni, direct", patroni.direct);
            double base = seconds(patroni.direct, 0.5);
            System.out.printf(
                    "median and 95th percentile, divided by Patroni's median: direct %.3f and %.3f, pooled %.3f and %.3f%n",
                    seconds(kumki.direct, 0.5) / base,
                    seconds(kumki.direct, 0.95) / base,
                    seconds(kumki.pooled, 0.5) / base,
                    seconds(kumki.pooled, 0.95) / base);
        }
    }

    private void measure(int deaths, int cuts) throws SQLException, IOException {
        cluster.start();
        ChaosCluster.execute(
                cluster.awaitComplete(),
                "CREATE TABLE chaos (id bigint, server text, mark text); CREATE ROLE app LOGIN PASSWORD '"
                        + ChaosNode.PASSWORD
                        + "'; GRANT ALL ON chaos TO app");
        for (int i = 0; i < cuts; i++) {
            cutOff(primaryWithEtcdLeader());
        }
        for (int i = 0; i < deaths; i++) {
            death(primaryWithEtcdLeader());
        }
        ChaosNode leader = cluster.leader().orElseThrow();
        if (!ChaosCluster.table(leader).rows().keySet().containsAll(acknowledged)) {
            throw new IllegalStateException("acknowledged rows are lost");
        }
        System.out.println("none of " + acknowledged.size() + " acknowledged rows was lost");
        cluster.nodes.forEach(node -> cluster.hosts.powerOff(node.name));
    }

    private ChaosNode primaryWithEtcdLeader() {
        cluster.etcd.forEach(ChaosEtcd::start);
        cluster.nodes.forEach(ChaosNode::start);
        ChaosNode primary = cluster.awaitComplete();
        ChaosEtcd local = cluster.etcd.get(cluster.nodes.indexOf(primary));
        ChaosCluster.require(
                "etcd's leader on " + primary.name,
                LIMIT,
                () -> {
                    cluster.etcd.stream()
                            .filter(member -> member != local && member.leads())
                            .forEach(member -> member.handOverTo(local));
                    return local.leads() && cluster.etcd.stream().allMatch(ChaosEtcd::hasLeader);
                });
        return primary;
    }

    private void death(ChaosNode primary) throws IOException {
        List<PortWriter> toServers = writers(cluster.nodes, SERVER_PORT);
        List<PortWriter> toPoolers =
                writers(pools ? cluster.others(primary) : List.of(), POOLER_PORT);
        long begunNanos = System.nanoTime();
        awaitWrites(toServers, 1, begunNanos);
        awaitWrites(toPoolers, toPoolers.size(), begunNanos);
        ChaosCluster.pause(Duration.ofMillis(1_000 + random.nextInt(1_000)));
        long beforeNanos = System.nanoTime();
        LocalTime time = LocalTime.now(ZoneId.systemDefault());
        cluster.hosts.unplug(primary.name);
        long deadNanos = System.nanoTime();
        cluster.hosts.powerOff(primary.name);
        direct.add(awaitWrites(toServers, 1, deadNanos).plusNanos(deadNanos - beforeNanos));
        if (pools) {
            pooled.add(
                    awaitWrites(toPoolers, toPoolers.size(), deadNanos)
                            .plusNanos(deadNanos - beforeNanos));
        }
        System.out.printf(
                "%tT.%<tL %s died: direct %d ms%s; load %s%n",
                time,
                primary.name,
                direct.getLast().toMillis(),
                pools ? ", pooled " + pooled.getLast().toMillis() + " ms" : "",
                load());
        toServers.forEach(PortWriter::stop);
        toPoolers.forEach(PortWriter::stop);
        cluster.hosts.plug(primary.name);
    }

    /** The primary loses the other hosts, but not its clients. */
    private void cutOff(ChaosNode primary) {
        List<ChaosNode> others = cluster.others(primary);
        List<String> names = others.stream().map(node -> node.name).toList();
        PortWriter client = new PortWriter(primary, POOLER_PORT, acknowledged);
        awaitWrites(List.of(client), 1, System.nanoTime());
        ChaosCluster.pause(Duration.ofMillis(1_000 + random.nextInt(1_000)));
        cluster.hosts.cut(primary.name, names, Hosts.Direction.BOTH);
        CompletableFuture<Duration> refuses =
                timeUntil(() -> primary.status("/primary", PROBE) == 503);
        CompletableFuture<Duration> closed =
                timeUntil(() -> cluster.hosts.processes(primary.name, "pgbouncer").isEmpty());
        Duration replaced =
                timeUntil(() ->
                                others.stream()
                                        .anyMatch(node -> node.status("/primary", PROBE) == 200))
                        .join();
        Duration overlap = refuses.join().minus(replaced);
        overlaps.add(overlap.isNegative() ? Duration.ZERO : overlap);
        System.out.printf(
                "%s was cut off: it answers 503 after %d ms, its pooler is closed after %d ms, and its successor answers 200 after %d ms%n",
                primary.name,
                refuses.join().toMillis(),
                closed.join().toMillis(),
                replaced.toMillis());
        if (primary.status("/health", PROBE) != 200
                || !primary.body("/patroni").contains("\"location\"")) {
            throw new IllegalStateException(
                    "only the end of its lease turned the clients of " + primary.name + " away");
        }
        client.stop();
        cluster.hosts.heal(primary.name, names, Hosts.Direction.BOTH);
    }

    private static CompletableFuture<Duration> timeUntil(BooleanSupplier condition) {
        long begunNanos = System.nanoTime();
        return CompletableFuture.supplyAsync(
                () -> {
                    ChaosCluster.require("the reaction to a cut", LIMIT, condition);
                    return Duration.ofNanos(System.nanoTime() - begunNanos);
                },
                Thread.ofPlatform().daemon()::start);
    }

    private List<PortWriter> writers(List<ChaosNode> nodes, int port) {
        return nodes.stream().map(node -> new PortWriter(node, port, acknowledged)).toList();
    }

    /** The time until that many of the clients have written. */
    private static Duration awaitWrites(List<PortWriter> writers, int count, long sinceNanos) {
        Supplier<List<Duration>> times =
                () ->
                        writers.stream()
                                .flatMap(writer -> writer.firstWriteAfter(sinceNanos).stream())
                                .sorted()
                                .toList();
        ChaosCluster.require("a write", LIMIT, () -> times.get().size() >= count);
        return count == 0 ? Duration.ZERO : times.get().get(count - 1);
    }

    private static void report(String title, List<Duration> times) {
        if (!times.isEmpty()) {
            System.out.printf(
                    "%s: median %.2f s, 95th percentile %.2f s, longest %.2f s, of %d%n",
                    title,
                    seconds(times, 0.5),
                    seconds(times, 0.95),
                    seconds(times, 1),
                    times.size());
        }
    }

    /** A percentile by the nearest rank. */
    private static double seconds(List<Duration> times, double share) {
        return times.stream()
                        .sorted()
                        .toList()
                        .get((int) Math.ceil(share * times.size()) - 1)
                        .toMillis()
                / 1e3;
    }

    static String load() throws IOException {
        return Files.readString(Path.of("/proc/loadavg")).split(" ", -1)[0];
    }
}
