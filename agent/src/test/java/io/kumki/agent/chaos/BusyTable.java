package io.kumki.agent.chaos;

import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;

/**
 * Applies each {@link BusyFault} to one busy cluster, and prints the table of docs/bench.md. It
 * measures one product: Patroni if that is given, and else the distribution.
 */
final class BusyTable {

    private static final Duration LIMIT = Duration.ofMinutes(6);

    private final Options options;
    private final ChaosCluster cluster;
    private final Map<BusyFault, List<BusyTrial.Sample>> results = new LinkedHashMap<>();

    BusyTable(Options options) {
        this.options = options;
        this.cluster = new ChaosCluster(options);
    }

    void run() throws SQLException, IOException {
        Options.Busy busy = options.busy().orElseThrow();
        cluster.startForClients();
        ChaosNode first = cluster.awaitComplete();
        if (first.runsPatroni()) {
            BusyRepository.of(options).createStanza(first);
        }
        BusyLoad.createTables(first);
        for (BusyFault fault : busy.faults()) {
            for (int i = 0; i < busy.samples(); i++) {
                TableFault.Cast cast = settle(fault);
                String began = "%tT".formatted(LocalTime.now(ZoneId.systemDefault()));
                BusyTrial.Sample sample =
                        new BusyTrial(fault, cast, options)
                                .run(busy.restores() && fault.killsMachine() && results.isEmpty());
                results.computeIfAbsent(fault, _ -> new ArrayList<>()).add(sample);
                System.out.printf(
                        "%s %s: %s; load %s%n", began, fault, sample, ChaosCluster.load());
            }
        }
        print();
        if (results.values().stream().flatMap(List::stream).anyMatch(one -> one.lostRows() > 0)) {
            throw new IllegalStateException("acknowledged rows are lost");
        }
    }

    /** Each trial begins after a checkpoint, and without any backlog or backup. */
    private TableFault.Cast settle(BusyFault fault) throws SQLException {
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
        if (fault.killsMachine()) {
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
                "| Event | No writes, s | Estimate, s | Protected again, s | Rejoined, s | Missing segments | Lost rows | WAL, MB/s | Archive, MB/s |");
        System.out.println("|---|---|---|---|---|---|---|---|---|");
        results.forEach((fault, samples) ->
                System.out.printf(
                        "| %s | %s | %s | %s | %s | %d | %d | %s | %s |%n",
                        fault.title,
                        figure(samples, one -> seconds(one.withoutWrites())),
                        figure(samples.stream().flatMapToDouble(one -> one.estimate().stream())),
                        figure(samples, one -> seconds(one.unprotected())),
                        figure(samples, one -> seconds(one.rejoined())),
                        samples.stream().mapToLong(BusyTrial.Sample::missing).max().orElseThrow(),
                        samples.stream().mapToLong(BusyTrial.Sample::lostRows).sum(),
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
