import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Measures idle memory and REST throughput of a distribution, and optionally of an earlier one
 * before it.
 */
public class RestBench {

    /**
     * A query string sends a request through the router. The others are answered below the HTTP
     * layer.
     */
    static final List<String> PATHS =
            List.of("/primary", "/replica?lag=1GB", "/patroni", "/metrics");

    /** Longer than the interval at which the JVM returns freed memory. */
    private static final int IDLE_SECONDS = 15;

    private static final String RATE = "Requests/sec:\\s+([0-9]+)";

    private record Memory(double rss, double pss, double anonymous) {}

    /**
     * Arguments: distribution, directory for data, command prefix that drops root, and optionally
     * the earlier distribution.
     */
    public static void main(String[] args) throws Exception {
        List<String> prefix = args[2].isBlank() ? List.of() : List.of(args[2].split(" ", -1));
        Memory before =
                args.length > 3
                        ? measure(Path.of(args[3]), Path.of(args[1], "before"), prefix)
                        : null;
        Memory now = measure(Path.of(args[0]), Path.of(args[1], "now"), prefix);
        if (before != null) {
            print(
                    "change of idle memory: RSS %+.1f MB, PSS %+.1f MB, anonymous %+.1f MB",
                    now.rss() - before.rss(),
                    now.pss() - before.pss(),
                    now.anonymous() - before.anonymous());
        }
        System.exit(0);
    }

    private static Memory measure(Path distribution, Path home, List<String> prefix)
            throws Exception {
        print("%s: %s", home.getFileName(), distribution);
        try (LocalCluster cluster = new LocalCluster(distribution, home, prefix)) {
            Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
            cluster.start();
            Memory memory = idleMemory(cluster);
            print(
                    "idle agent, mean of three: RSS %.1f MB, PSS %.1f MB, anonymous %.1f MB",
                    memory.rss(), memory.pss(), memory.anonymous());
            throughput(cluster);
            return memory;
        }
    }

    /** Each path is requested once first, as load balancers and Prometheus would. */
    private static Memory idleMemory(LocalCluster cluster) throws Exception {
        cluster.nodes.forEach(node -> PATHS.forEach(path -> cluster.status(node.rest() + path)));
        TimeUnit.SECONDS.sleep(IDLE_SECONDS);
        return new Memory(mean(cluster, "Rss"), mean(cluster, "Pss"), mean(cluster, "Anonymous"));
    }

    private static double mean(LocalCluster cluster, String field) throws Exception {
        double sum = 0;
        for (LocalCluster.Node node : cluster.nodes) {
            sum += new AgentUsage(node).megabytes(field);
        }
        return sum / cluster.nodes.size();
    }

    /**
     * On a busy machine only the CPU time per request is meaningful, so each line shows the load.
     */
    private static void throughput(LocalCluster cluster) throws Exception {
        for (String path : PATHS) {
            LocalCluster.Node node = nodeFor(cluster, path);
            AgentUsage usage = new AgentUsage(node);
            wrk(node, path, 3);
            double cpu = usage.cpuSeconds();
            String output = wrk(node, path, 5);
            double microsEach =
                    (usage.cpuSeconds() - cpu)
                            * 1e6
                            / Long.parseLong(find("([0-9]+) requests in", output));
            print(
                    "GET %-16s %6s requests/s, p99 %8s, %5.1f us CPU each, load %s%s",
                    path,
                    find(RATE, output),
                    find("99%\\s+([0-9]\\S+)", output),
                    microsEach,
                    Files.readString(Path.of("/proc/loadavg")).split(" ", -1)[0],
                    path.equals("/primary") ? "   goal >= 20000/s, p99 < 10 ms" : "");
        }
    }

    static void throughput(LocalCluster cluster, String product, Figures figures) throws Exception {
        for (String path : PATHS) {
            LocalCluster.Node node = nodeFor(cluster, path);
            wrk(node, path, 2);
            String output = wrk(node, path, 3);
            figures.add(
                    product,
                    "`GET " + path + "`: requests per second",
                    Double.parseDouble(find(RATE, output)));
            double unitMillis =
                    switch (find("99%\\s+[0-9.]+([a-z]+)", output)) {
                        case "us" -> 0.001;
                        case "ms" -> 1;
                        default -> 1000;
                    };
            figures.add(
                    product,
                    "`GET " + path + "`: 99th percentile, ms",
                    unitMillis * Double.parseDouble(find("99%\\s+([0-9.]+)[a-z]", output)));
        }
    }

    static double requestsPerSecond(LocalCluster cluster, String path) throws Exception {
        return Double.parseDouble(find(RATE, wrk(nodeFor(cluster, path), path, 2)));
    }

    private static LocalCluster.Node nodeFor(LocalCluster cluster, String path) {
        LocalCluster.Node leader = cluster.leader().orElseThrow();
        return path.startsWith("/replica")
                ? cluster.nodes.stream()
                        .filter(node -> !node.equals(leader))
                        .findFirst()
                        .orElseThrow()
                : leader;
    }

    private static String wrk(LocalCluster.Node node, String path, int seconds) throws Exception {
        Process wrk =
                new ProcessBuilder(
                                "wrk",
                                "-t1",
                                "-c64",
                                "-d" + seconds + "s",
                                "--latency",
                                node.rest() + path)
                        .redirectErrorStream(true)
                        .start();
        String output = new String(wrk.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (wrk.waitFor() != 0 || output.contains("Non-2xx")) {
            throw new IllegalStateException("requests for " + path + " failed: " + output);
        }
        return output;
    }

    private static String find(String pattern, String output) {
        Matcher matcher = Pattern.compile(pattern).matcher(output);
        if (!matcher.find()) {
            throw new IllegalStateException("unexpected output of wrk: " + output);
        }
        return matcher.group(1);
    }

    private static void print(String format, Object... values) {
        System.out.printf(Locale.ROOT, format + "%n", values);
    }
}
