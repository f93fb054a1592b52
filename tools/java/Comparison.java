import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/**
 * Compares two distributions. Their clusters run side by side and are measured alternately, so that
 * both meet the same noise.
 */
public class Comparison {

    private static final int ROUNDS =
            Integer.parseInt(System.getenv().getOrDefault("BENCH_ROUNDS", "7"));
    private static final String ONLY = System.getenv().getOrDefault("BENCH_ONLY", "");
    private static final int RESAMPLES = 2_000;

    private final LocalCluster before;
    private final LocalCluster now;

    private interface Measurement {
        double of(LocalCluster cluster) throws Exception;
    }

    private Comparison(LocalCluster before, LocalCluster now) {
        this.before = before;
        this.now = now;
    }

    /**
     * Arguments: distribution, directory for data, command prefix that drops root, the earlier
     * distribution.
     */
    public static void main(String[] args) throws Exception {
        List<String> prefix = args[2].isBlank() ? List.of() : List.of(args[2].split(" "));
        new Comparison(
                        start(args[3], Path.of(args[1], "before"), prefix),
                        start(args[0], Path.of(args[1], "now"), prefix))
                .run();
        System.exit(0);
    }

    private static LocalCluster start(String distribution, Path home, List<String> prefix)
            throws Exception {
        LocalCluster cluster = new LocalCluster(Path.of(distribution), home, prefix);
        Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
        cluster.start();
        WriteProbe.createTable(cluster);
        return cluster;
    }

    private void run() throws Exception {
        System.out.printf(
                "%-34s %-24s %-24s %s%n",
                "median (range) of " + ROUNDS + " rounds",
                "before",
                "now",
                "now / before (95 % interval)");
        for (String path : RestBench.PATHS) {
            Measurement rate = cluster -> RestBench.requestsPerSecond(cluster, path);
            compare(path + ", requests/s", rate);
        }
        compare("switchover gap, ms", cluster -> new Outages(cluster).switchover());
        compare("crash gap, ms", cluster -> new Outages(cluster).postmasterCrash());
    }

    private void compare(String what, Measurement measurement) throws Exception {
        if (!what.startsWith(ONLY)) {
            return;
        }
        measure(before, measurement); // warm-up
        measure(now, measurement);
        List<Double> earlier = new ArrayList<>();
        List<Double> later = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            earlier.add(measure(before, measurement));
            later.add(measure(now, measurement));
        }
        String interval = interval(earlier, later);
        earlier.sort(null);
        later.sort(null);
        System.out.printf(
                Locale.ROOT,
                "%-34s %-24s %-24s %.2f (%s)%n",
                what,
                summary(earlier),
                summary(later),
                median(later) / median(earlier),
                interval);
    }

    /**
     * A bootstrap interval for the ratio of the medians. Rounds are drawn as pairs, because
     * neighbours share the machine's noise.
     */
    private static String interval(List<Double> earlier, List<Double> later) {
        Random random = new Random(1);
        double[] ratios = new double[RESAMPLES];
        for (int i = 0; i < RESAMPLES; i++) {
            List<Integer> rounds = random.ints(ROUNDS, 0, ROUNDS).boxed().toList();
            ratios[i] =
                    median(rounds.stream().map(later::get).sorted().toList())
                            / median(rounds.stream().map(earlier::get).sorted().toList());
        }
        Arrays.sort(ratios);
        int tail = RESAMPLES / 40;
        return String.format(Locale.ROOT, "%.2f-%.2f", ratios[tail], ratios[RESAMPLES - 1 - tail]);
    }

    /** Waits until the cluster has recovered, because recovery would slow the next measurement. */
    private static double measure(LocalCluster cluster, Measurement measurement) throws Exception {
        double result = measurement.of(cluster);
        cluster.await("a healthy cluster", LocalCluster.HEALTHY_LIMIT, cluster::healthy);
        return result;
    }

    private static String summary(List<Double> sorted) {
        return String.format(
                Locale.ROOT,
                "%.0f (%.0f-%.0f)",
                median(sorted),
                sorted.getFirst(),
                sorted.getLast());
    }

    private static double median(List<Double> sorted) {
        return sorted.get(sorted.size() / 2);
    }
}
