package io.kumki.agent.chaos;

import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Applies each {@link TableFault} to a cluster of its layout, and prints the table of
 * docs/bench.md. Kumki gets several samples in one cluster, and Patroni one sample in a new
 * cluster.
 */
final class FaultTable {

    private record Row(TableFault fault, String clients) {}

    private final Options options;
    private final Random random;
    private final GeneratedUrls urls;
    private final Map<Row, List<TableTrial.Sample>> kumki = new LinkedHashMap<>();
    private final Map<Row, List<TableTrial.Sample>> patroni = new LinkedHashMap<>();

    FaultTable(Options options) throws IOException {
        this.options = options;
        this.random = new Random(options.seed());
        this.urls = GeneratedUrls.of(options);
    }

    void run() throws SQLException, IOException {
        Options.Table table = options.table().orElseThrow();
        for (ChaosLayout layout : ChaosLayout.values()) {
            List<TableFault> faults =
                    table.faults().stream().filter(fault -> fault.layout == layout).toList();
            if (table.samples() > 0 && !faults.isEmpty()) {
                measure(
                        options.with(layout.name(), Optional.empty(), faults),
                        table.samples(),
                        kumki);
            }
        }
        for (TableFault fault : table.faults()) {
            if (options.patroni().isPresent() && fault.appliesToPatroni()) {
                measure(
                        options.with("patroni-" + fault.name(), options.patroni(), List.of(fault)),
                        1,
                        patroni);
            }
        }
        print();
        if (kumki.values().stream()
                .flatMap(List::stream)
                .anyMatch(sample -> sample.lostRows() > 0)) {
            throw new IllegalStateException("acknowledged rows are lost");
        }
        if (kumki.values().stream()
                .flatMap(List::stream)
                .anyMatch(sample -> sample.staleAnswers().orElse(0) > 0)) {
            throw new IllegalStateException("a replaced primary answered queries");
        }
    }

    private void measure(Options with, int samples, Map<Row, List<TableTrial.Sample>> results)
            throws SQLException, IOException {
        ChaosCluster cluster = new ChaosCluster(with);
        try {
            cluster.startForClients();
            for (TableFault fault : with.table().orElseThrow().faults()) {
                for (int i = 0; i < samples; i++) {
                    String began = ChaosCluster.clock();
                    System.out.printf("%s %s begins%n", began, fault);
                    for (TableTrial.Sample sample : trial(cluster, fault)) {
                        results.computeIfAbsent(
                                        new Row(fault, sample.clients()), _ -> new ArrayList<>())
                                .add(sample);
                        System.out.printf(
                                "%s %s, %s: %s; load %s%n",
                                began, with.product(), fault, sample, ChaosCluster.load());
                    }
                }
            }
        } finally {
            cluster.nodes.forEach(ChaosNode::saveLog);
        }
        cluster.sites.clear();
    }

    private List<TableTrial.Sample> trial(ChaosCluster cluster, TableFault fault)
            throws SQLException, IOException {
        cluster.awaitComplete()
                .configure("\"synchronous_mode_strict\": " + (fault == TableFault.OTHER_AHEAD));
        if (!cluster.nodes.getFirst().runsPatroni()) {
            cluster.sites.prepare();
        }
        TableFault.Cast cast = TableFault.Cast.of(cluster);
        fault.dying(cast).ifPresent(cluster::moveEtcdLeaderTo);
        return new TableTrial(fault, cast, urls).run(random);
    }

    private void print() {
        System.out.println(
                "| Fault | Kumki: no writes, s | `/primary` wrong, s | verdict wrong, s | lost rows | stale answers | Patroni: no writes, s | `/primary` wrong, s | lost rows |");
        System.out.println("|---|---|---|---|---|---|---|---|---|");
        for (Row row : (kumki.isEmpty() ? patroni : kumki).keySet()) {
            List<TableTrial.Sample> ours = kumki.getOrDefault(row, List.of());
            List<TableTrial.Sample> theirs = patroni.getOrDefault(row, List.of());
            boolean direct = row.clients().isEmpty();
            System.out.println(
                    Stream.of(
                                    direct ? row.fault().title : "the same, with " + row.clients(),
                                    median(ours, TableTrial.Sample::withoutWrites) + range(ours),
                                    direct ? median(ours, TableTrial.Sample::primaryWrong) : "",
                                    direct ? median(ours, TableTrial.Sample::verdictWrong) : "",
                                    lost(ours),
                                    direct
                                            ? sum(
                                                    ours.stream()
                                                            .map(TableTrial.Sample::staleAnswers))
                                            : "",
                                    median(theirs, TableTrial.Sample::withoutWrites),
                                    direct ? median(theirs, TableTrial.Sample::primaryWrong) : "",
                                    lost(theirs))
                            .collect(Collectors.joining(" | ", "| ", " |")));
        }
    }

    private static String median(
            List<TableTrial.Sample> samples, Function<TableTrial.Sample, Duration> figure) {
        return samples.isEmpty()
                ? ""
                : seconds(samples.stream().map(figure).sorted().toList().get(samples.size() / 2));
    }

    private static String range(List<TableTrial.Sample> samples) {
        List<Duration> times =
                samples.stream().map(TableTrial.Sample::withoutWrites).sorted().toList();
        return times.size() < 2
                ? ""
                : " (" + seconds(times.getFirst()) + " to " + seconds(times.getLast()) + ")";
    }

    private static String seconds(Duration time) {
        // the last answer comes a moment before the end
        return time.plusSeconds(2).compareTo(TableTrial.CUT_OFF_AT) > 0
                ? "over " + TableTrial.CUT_OFF_AT.toSeconds()
                : String.format(Locale.ROOT, "%.1f", time.toMillis() / 1e3);
    }

    /** Empty if no sample has a count. */
    static String sum(Stream<OptionalInt> counts) {
        int[] known = counts.flatMapToInt(OptionalInt::stream).toArray();
        return known.length == 0 ? "" : String.valueOf(Arrays.stream(known).sum());
    }

    private static String lost(List<TableTrial.Sample> samples) {
        return samples.isEmpty()
                ? ""
                : String.valueOf(samples.stream().mapToLong(TableTrial.Sample::lostRows).sum());
    }
}
