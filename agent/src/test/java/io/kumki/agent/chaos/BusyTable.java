package io.kumki.agent.chaos;

import io.kumki.agent.chaos.BusyTrial.Extra;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;

/**
 * Applies each {@link BusyFault} to a busy cluster, prints the table of docs/bench.md, and draws
 * its chart. With Patroni, the same run also measures that product.
 */
final class BusyTable {

    private static final Duration LIMIT = Duration.ofMinutes(6);

    private record Row(BusyFault fault, String product) {}

    private final Options options;
    private final Options.Busy busy;
    private final Map<Row, List<BusyTrial.Sample>> results = new LinkedHashMap<>();
    private final SequencedMap<String, List<Integer>> commits = new LinkedHashMap<>();

    BusyTable(Options options) {
        this.options = options;
        this.busy = options.busy().orElseThrow();
    }

    void run() throws SQLException, IOException {
        measure(options.with("kumki", Optional.empty(), List.of()));
        if (options.patroni().isPresent()) {
            measure(options.with("patroni", options.patroni(), List.of()));
        }
        print();
        if (!commits.isEmpty()) {
            Files.writeString(
                    options.home().resolve("logs/failover.svg"), CommitChart.draw(commits));
        }
        if (results.values().stream().flatMap(List::stream).anyMatch(one -> one.lostRows() > 0)) {
            throw new IllegalStateException("acknowledged rows are lost");
        }
        if (results.values().stream()
                .flatMap(List::stream)
                .anyMatch(one -> one.staleAnswers().orElse(0) > 0)) {
            throw new IllegalStateException("a replaced primary answered queries");
        }
    }

    private void measure(Options own) throws SQLException, IOException {
        String product = own.product();
        ChaosCluster cluster = new ChaosCluster(own);
        cluster.startForClients();
        ChaosNode first = cluster.awaitComplete();
        if (first.runsPatroni()) {
            BusyRepository.of(own).createStanza(first);
        }
        BusyLoad.createTables(first);
        Queue<Extra> extras = new ArrayDeque<>(List.of(Extra.CHART));
        if (busy.restores() && !first.runsPatroni()) {
            extras.add(Extra.RESTORE);
        }
        for (BusyFault fault : busy.faults()) {
            for (int i = 0; i < busy.samples(); i++) {
                TableFault.Cast cast = settle(cluster, fault);
                String began = ChaosCluster.clock();
                Extra extra =
                        fault.killsMachine() && !extras.isEmpty() ? extras.remove() : Extra.NOTHING;
                BusyTrial.Sample sample = new BusyTrial(fault, cast, own).run(extra);
                results.computeIfAbsent(new Row(fault, product), _ -> new ArrayList<>())
                        .add(sample);
                if (extra == Extra.CHART) {
                    commits.put(product, sample.commits());
                }
                System.out.printf(
                        "%s %s, %s: %s; load %s%n",
                        began, product, fault, sample, ChaosCluster.load());
            }
        }
        cluster.sites.clear();
        Hosts.run("rm", "-rf", own.home().toString());
    }

    /** Each trial begins after a checkpoint, and without any backlog or backup. */
    private static TableFault.Cast settle(ChaosCluster cluster, BusyFault fault)
            throws SQLException {
        ChaosNode primary = cluster.awaitComplete();
        BusyTrial.awaitArchiver(primary);
        ChaosCluster.require(
                "the end of the backup",
                LIMIT,
                () -> !primary.body("/backup").contains("running_since"));
        checkpoint(primary);
        String end = ChaosCluster.query(primary, "SELECT pg_current_wal_flush_lsn()");
        for (ChaosNode standby : cluster.others(primary)) {
            ChaosCluster.require(
                    "the replay of " + standby.name, LIMIT, () -> hasReplayed(standby, end));
            checkpoint(standby);
        }
        if (fault.losesMachine()) {
            cluster.moveEtcdLeaderTo(primary.name);
        }
        return TableFault.Cast.of(cluster);
    }

    private static void checkpoint(ChaosNode node) throws SQLException {
        try (Connection connection = node.connect();
                Statement statement = connection.createStatement()) {
            connection.setNetworkTimeout(Runnable::run, (int) LIMIT.toMillis());
            statement.execute("CHECKPOINT");
        }
    }

    private static boolean hasReplayed(ChaosNode standby, String lsn) {
        try {
            return ChaosCluster.query(standby, "SELECT pg_last_wal_replay_lsn() >= '" + lsn + "'")
                    .equals("t");
        } catch (SQLException _) {
            return false; // it is still starting
        }
    }

    private void print() {
        System.out.println(
                "| Event | Product | No writes, s | Estimate, s | Protected again, s | Rejoined, s | Missing segments | Lost rows | Stale answers | WAL, MB/s | Archive, MB/s |");
        System.out.println("|---|---|---|---|---|---|---|---|---|---|---|");
        results.forEach((row, samples) ->
                System.out.printf(
                        "| %s | %s | %s | %s | %s | %s | %d | %d | %s | %s | %s |%n",
                        row.fault().title,
                        row.product(),
                        figure(samples, one -> seconds(one.withoutWrites())),
                        figure(samples.stream().flatMapToDouble(one -> one.estimate().stream())),
                        figure(samples, one -> seconds(one.unprotected())),
                        figure(samples, one -> seconds(one.rejoined())),
                        samples.stream().mapToLong(BusyTrial.Sample::missing).max().orElseThrow(),
                        samples.stream().mapToLong(BusyTrial.Sample::lostRows).sum(),
                        FaultTable.sum(samples.stream().map(BusyTrial.Sample::staleAnswers)),
                        figure(samples, BusyTrial.Sample::walRate),
                        figure(samples, BusyTrial.Sample::archiveRate)));
    }

    private static double seconds(Duration time) {
        return time.toMillis() / 1e3;
    }

    private static String figure(
            List<BusyTrial.Sample> samples, ToDoubleFunction<BusyTrial.Sample> value) {
        return figure(samples.stream().mapToDouble(value));
    }

    /** The median and the range. */
    private static String figure(DoubleStream values) {
        double[] sorted = values.sorted().toArray();
        return switch (sorted.length) {
            case 0 -> "";
            case 1 -> String.format(Locale.ROOT, "%.1f", sorted[0]);
            default ->
                    String.format(
                            Locale.ROOT,
                            "%.1f (%.1f to %.1f)",
                            sorted[sorted.length / 2],
                            sorted[0],
                            sorted[sorted.length - 1]);
        };
    }
}
