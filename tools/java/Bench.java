import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/**
 * Measures Kumki and Patroni in one run, and prints one table. Each has a cluster and an etcd,
 * which idle while the other is measured.
 */
public class Bench {

    private static final int ROUNDS = count("BENCH_ROUNDS", 3);
    private static final int SWITCHOVERS = count("BENCH_SWITCHOVERS", 40);
    private static final int NODE_DEATHS = count("BENCH_NODE_DEATHS", ROUNDS);
    private static final int IDLE_SECONDS = count("BENCH_IDLE_SECONDS", 600);

    private final Figures figures = new Figures();
    private final Map<String, LocalCluster> clusters = new LinkedHashMap<>();
    private final Path home;
    private final List<String> asUser;
    private final List<String> parts;

    private Bench(Path home, List<String> asUser, List<String> parts) {
        this.home = home;
        this.asUser = asUser;
        this.parts = parts;
    }

    /**
     * Arguments: distribution, directory for data, command prefix that drops root, parts with
     * commas, and optionally Patroni's directory.
     */
    public static void main(String[] args) throws Exception {
        List<String> prefix = args[2].isBlank() ? List.of() : List.of(args[2].split(" "));
        Bench bench = new Bench(Path.of(args[1]), prefix, List.of(args[3].split(",")));
        // a run that fails or is interrupted still prints what it has measured
        Runtime.getRuntime().addShutdownHook(new Thread(bench.figures::print));
        bench.start(Figures.KUMKI, Path.of(args[0]), "bin/kumki");
        if (args.length > 4) {
            bench.start(Figures.PATRONI, Path.of(args[4]), "bin/patroni");
        }
        bench.run();
        System.exit(0);
    }

    static int count(String variable, int standard) {
        String value = System.getenv().getOrDefault(variable, "" + standard);
        if (!value.matches("[1-9][0-9]{0,5}")) {
            System.err.println(
                    "bench: "
                            + variable
                            + " is '"
                            + value
                            + "'; set it to a positive whole number");
            System.exit(2);
        }
        return Integer.parseInt(value);
    }

    /** The last cluster stays for the other parts. */
    private void start(String product, Path distribution, String program) throws Exception {
        boolean measured = parts.contains("start");
        for (int round = 1; round <= (measured ? ROUNDS : 1); round++) {
            LocalCluster cluster =
                    new LocalCluster(distribution, home.resolve(product + "-" + round), asUser);
            LocalCluster previous = clusters.put(product, cluster);
            if (previous != null) {
                previous.close();
            }
            Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
            cluster.program = program;
            cluster.startEtcd();
            long begun = System.nanoTime();
            cluster.startNodes(3);
            cluster.await(
                    "answer of a REST API",
                    LocalCluster.HEALTHY_LIMIT,
                    () ->
                            cluster.nodes.stream()
                                    .anyMatch(node ->
                                            cluster.status(node.rest() + "/liveness") != 0));
            double answers = secondsSince(begun);
            cluster.await(
                    "writable server",
                    LocalCluster.HEALTHY_LIMIT,
                    () -> WriteProbe.createsTable(cluster));
            double writable = secondsSince(begun);
            new Outages(cluster).awaitHealthy();
            if (measured) {
                figures.add(product, "cold start: until the REST API answers, s", answers);
                figures.add(product, "cold start: until writable, s", writable);
                figures.add(
                        product,
                        "cold start: until all members are healthy, s",
                        secondsSince(begun));
            }
        }
    }

    private void run() throws Exception {
        if (parts.contains("idle")) {
            IdleBench.measure(clusters, IDLE_SECONDS, figures);
        }
        for (String part : List.of("switchover", "rest", "crash", "node", "sync", "load")) {
            if (parts.contains(part)) {
                for (String product : clusters.keySet()) {
                    measure(part, product);
                }
            }
        }
    }

    private void measure(String part, String product) throws Exception {
        Outages outages = new Outages(clusters.get(product));
        switch (part) {
            case "switchover" -> switchovers(product, "switchover", outages);
            case "rest" -> RestBench.throughput(clusters.get(product), product, figures);
            case "crash" -> gaps(product, "postmaster killed", ROUNDS, outages::postmasterCrash);
            case "node" -> gaps(product, "node killed", NODE_DEATHS, outages::nodeDeath);
            case "sync" -> {
                outages.becomeSynchronous();
                switchovers(product, "synchronous switchover", outages);
            }
            case "load" -> {
                LoadBench load = new LoadBench(clusters.get(product));
                outages.becomeSynchronous();
                load.prepare();
                gaps(
                        product,
                        "synchronous switchover under load",
                        ROUNDS,
                        () -> load.switchover(outages));
            }
            default -> throw new IllegalArgumentException(part);
        }
    }

    private void switchovers(String product, String event, Outages outages) throws Exception {
        List<Double> gaps =
                gaps(
                        product,
                        event,
                        product.equals(Figures.KUMKI) ? SWITCHOVERS : ROUNDS,
                        outages::switchover);
        figures.add(
                product, event + ": the same, 95th percentile, s", Figures.percentile(gaps, 95));
    }

    private List<Double> gaps(String product, String event, int rounds, Callable<Long> gapMillis)
            throws Exception {
        List<Double> gaps = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            gaps.add(gapMillis.call() / 1000.0);
            figures.add(product, event + ": time without writes, s", gaps.getLast());
            new Outages(clusters.get(product)).awaitHealthy();
        }
        return gaps;
    }

    private static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }
}
