import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * Compares two distributions. Their clusters run side by side and are measured alternately, so that
 * both meet the same noise.
 */
public class Comparison {

    private static final int ROUNDS =
            Integer.parseInt(System.getenv().getOrDefault("BENCH_ROUNDS", "7"));
    private static final String ONLY = System.getenv().getOrDefault("BENCH_ONLY", "");
    private static final int RESAMPLES = 2_000;
    private static final int COLD_STARTS = 3;
    private static final int IDLE_SECONDS = Bench.count("BENCH_IDLE_SECONDS", 120);
    private static final int IDLE_SAMPLES = 3;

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
     * distribution, and {@code --compare} or {@code --cost}.
     */
    public static void main(String[] args) throws Exception {
        System.out.printf(
                "%-34s %-24s %-24s %s%n",
                "median (range)", "before", "now", "now / before (95 % interval)");
        if (args[4].equals("--cost")) {
            Comparison last = coldStarts(args);
            last.compare("kumkictl list, CPU ms", Comparison::list);
            last.idle();
        } else {
            new Comparison(start(args, args[3], "before"), start(args, args[0], "now")).speed();
        }
        System.exit(0);
    }

    private static LocalCluster start(String[] args, String distribution, String name)
            throws Exception {
        List<String> prefix = args[2].isBlank() ? List.of() : List.of(args[2].split(" "));
        LocalCluster cluster =
                new LocalCluster(Path.of(distribution), Path.of(args[1], name), prefix);
        Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
        cluster.start();
        WriteProbe.createTable(cluster);
        return cluster;
    }

    /** The last two clusters keep running. */
    private static Comparison coldStarts(String[] args) throws Exception {
        List<Double> earlier = new ArrayList<>();
        List<Double> later = new ArrayList<>();
        for (int round = 1; ; round++) {
            LocalCluster before = start(args, args[3], "before-" + round);
            earlier.add(cpuMillis(before));
            new Outages(before).configure(IdleBench.DEFAULTS);
            LocalCluster now = start(args, args[0], "now-" + round);
            later.add(cpuMillis(now));
            new Outages(now).configure(IdleBench.DEFAULTS);
            if (round == COLD_STARTS) {
                print("cold start, CPU ms of an agent", earlier, later);
                return new Comparison(before, now);
            }
            Thread closing = Thread.startVirtualThread(before::close);
            now.close();
            closing.join();
        }
    }

    private static double list(LocalCluster cluster) throws Exception {
        double used = AgentUsage.cpuSecondsOfChildren();
        cluster.kumkictl("list");
        return 1000 * (AgentUsage.cpuSecondsOfChildren() - used);
    }

    /** Both at the same time. The first half of the time is the warm-up. */
    private void idle() throws Exception {
        TimeUnit.SECONDS.sleep(IDLE_SECONDS / 2);
        int seconds = Math.ceilDiv(IDLE_SECONDS, 2 * IDLE_SAMPLES);
        List<Double> earlier = new ArrayList<>();
        List<Double> later = new ArrayList<>();
        for (int sample = 0; sample < IDLE_SAMPLES; sample++) {
            double usedBefore = cpuMillis(before);
            double usedNow = cpuMillis(now);
            TimeUnit.SECONDS.sleep(seconds);
            earlier.add((cpuMillis(before) - usedBefore) * 60 / seconds);
            later.add((cpuMillis(now) - usedNow) * 60 / seconds);
        }
        print("idle agent and guard, CPU ms/min", earlier, later);
    }

    /** What the average agent and its guard have used since their start. */
    private static double cpuMillis(LocalCluster cluster) throws Exception {
        double seconds = 0;
        for (LocalCluster.Node node : cluster.nodes) {
            seconds += new AgentUsage(node).cpuSecondsWithGuard();
        }
        return 1000 * seconds / cluster.nodes.size();
    }

    private void speed() throws Exception {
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
        print(what, earlier, later);
    }

    private static void print(String what, List<Double> earlier, List<Double> later) {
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
            List<Integer> rounds = random.ints(later.size(), 0, later.size()).boxed().toList();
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
