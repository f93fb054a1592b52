import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Measures a cluster of the distribution on this machine ({@code ttl: 20, loop_wait: 2, retry_timeout: 5}) and prints one line per figure, with the goal beside it.
 */
public class Bench {

    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final int IDLE_SECONDS = 60;
    private static final int ROUNDS =
            Integer.parseInt(System.getenv().getOrDefault("BENCH_ROUNDS", "3"));
    private static final Pattern REQUESTS = Pattern.compile("Requests/sec:\\s+([0-9.]+)");
    private static final Pattern P99 = Pattern.compile("99%\\s+([0-9]\\S+)");
    private static final Pattern TOTAL = Pattern.compile("([0-9]+) requests in");

    private final LocalCluster cluster;

    private Bench(LocalCluster cluster) {
        this.cluster = cluster;
    }

    public static void main(String[] args) throws Exception {
        List<String> prefix = args[2].isBlank() ? List.of() : List.of(args[2].split(" "));
        LocalCluster cluster = new LocalCluster(Path.of(args[0]), Path.of(args[1]), prefix);
        Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
        boolean restOnly = List.of(args).subList(3, args.length).contains("--rest");
        new Bench(cluster).run(restOnly);
        System.exit(0);
    }

    /**
     * @param restOnly nothing but the throughput of the REST API
     */
    private void run(boolean restOnly) throws Exception {
        long begun = System.nanoTime();
        cluster.start();
        print("cold start until all three are healthy", millis(System.nanoTime() - begun) + " ms", "<= 3500 ms");
        if (restOnly) {
            throughput();
            return;
        }
        cluster.execute(cluster.leader().orElseThrow(), "CREATE TABLE probe (id bigint)");
        idle();
        throughput();
        rounds("switchover: longest time without an acknowledged write", "median < 1000 ms", this::switchover);
        rounds("postmaster of the primary killed: until writable", "<= 1000 ms", this::postmasterCrash);
        rounds("whole node killed (ttl 20): until writable elsewhere", "<= 20500 ms", this::nodeDeath);
    }

    private void rounds(String what, String goal, Callable<Long> round) throws Exception {
        List<Long> gaps = new ArrayList<>();
        for (int i = 0; i < ROUNDS; i++) {
            healthy();
            gaps.add(round.call());
        }
        List<Long> sorted = new ArrayList<>(gaps);
        Collections.sort(sorted);
        print(
                what,
                "median " + sorted.get(sorted.size() / 2) + " ms (" + sorted.getFirst() + "-" + sorted.getLast() + ", " + ROUNDS + " rounds)",
                goal);
    }

    private long switchover() throws Exception {
        try (WriteProbe probe = new WriteProbe(cluster)) {
            acknowledged(probe, 100);
            LocalCluster.Node leader = cluster.leader().orElseThrow();
            String answer = post(leader, "/switchover", "{\"leader\":\"" + leader.name() + "\"}");
            if (!answer.startsWith("Successfully")) {
                throw new IllegalStateException("switchover: " + answer);
            }
            acknowledged(probe, probe.acknowledged() + 100);
            probe.close();
            return probe.longestGapMs();
        }
    }

    private long postmasterCrash() throws Exception {
        try (WriteProbe probe = new WriteProbe(cluster)) {
            acknowledged(probe, 100);
            LocalCluster.Node leader = cluster.leader().orElseThrow();
            LocalCluster.kill("-KILL", LocalCluster.postmaster(leader).orElseThrow());
            acknowledged(probe, probe.acknowledged() + 100);
            probe.close();
            return probe.longestGapMs();
        }
    }

    private long nodeDeath() throws Exception {
        try (WriteProbe probe = new WriteProbe(cluster)) {
            acknowledged(probe, 100);
            LocalCluster.Node leader = cluster.leader().orElseThrow();
            cluster.killNode(leader);
            acknowledged(probe, probe.acknowledged() + 100);
            probe.close();
            cluster.startAgent(leader);
            return probe.longestGapMs();
        }
    }

    private void acknowledged(WriteProbe probe, int writes) {
        cluster.await("acknowledged writes", LIMIT, () -> probe.acknowledged() >= writes);
    }

    private void healthy() {
        cluster.await("healthy cluster", LIMIT, cluster::healthy);
    }

    // ---- at idle -------------------------------------------------------------------------------------------------------

    private void idle() throws Exception {
        healthy();
        TimeUnit.SECONDS.sleep(10); // start-up is over then
        double requests = etcdMessages();
        List<Double> cpu = new ArrayList<>();
        for (LocalCluster.Node node : cluster.nodes) {
            cpu.add(cpuSeconds(node));
        }
        TimeUnit.SECONDS.sleep(IDLE_SECONDS);
        double perMemberAndMinute = (etcdMessages() - requests) / cluster.nodes.size() / (IDLE_SECONDS / 60.0);
        print("etcd requests a member and minute at idle", format(perMemberAndMinute), "<= 32.7");
        for (int i = 0; i < cluster.nodes.size(); i++) {
            LocalCluster.Node node = cluster.nodes.get(i);
            print(
                    "agent " + node.name() + " at idle",
                    "PSS " + memory(node, "Pss") + " MB, anonymous " + memory(node, "Anonymous") + " MB, "
                            + threads(node) + " threads, " + format((cpuSeconds(node) - cpu.get(i)) * 60 / IDLE_SECONDS) + " s CPU a minute",
                    "PSS <= 72, anonymous <= 40, threads <= 25, CPU <= 0.10");
        }
    }

    /** Messages that etcd's gRPC server received, its own peers' excluded. */
    private double etcdMessages() throws Exception {
        double sum = 0;
        for (String line : get("http://127.0.0.1:" + cluster.etcdPort + "/metrics").split("\n")) {
            if (line.startsWith("grpc_server_msg_received_total")) {
                sum += Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1));
            }
        }
        return sum;
    }

    private static String memory(LocalCluster.Node node, String field) throws IOException {
        for (String line : Files.readAllLines(proc(node, "smaps_rollup"))) {
            if (line.startsWith(field + ":")) {
                return Long.toString(Long.parseLong(line.replaceAll("[^0-9]", "")) / 1024);
            }
        }
        return "unknown";
    }

    private static int threads(LocalCluster.Node node) throws IOException {
        try (var tasks = Files.list(proc(node, "task"))) {
            return (int) tasks.count();
        }
    }

    private static double cpuSeconds(LocalCluster.Node node) throws IOException {
        String stat = Files.readString(proc(node, "stat"));
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
        return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) / 100.0;
    }

    private static Path proc(LocalCluster.Node node, String file) {
        return Path.of("/proc/" + node.agent()[0].pid() + "/" + file);
    }

    // ---- REST ----------------------------------------------------------------------------------------------------------

    private void throughput() throws Exception {
        healthy();
        LocalCluster.Node leader = cluster.leader().orElseThrow();
        LocalCluster.Node replica = cluster.nodes.stream().filter(node -> node != leader).findFirst().orElseThrow();
        for (String path : List.of("/primary", "/replica", "/patroni", "/metrics")) {
            LocalCluster.Node node = path.equals("/replica") ? replica : leader;
            wrk(node, path, 3);
            double cpu = cpuSeconds(node);
            String output = wrk(node, path, 7);
            double microsEach = (cpuSeconds(node) - cpu) * 1e6 / Long.parseLong(find(TOTAL, output));
            print(
                    "GET " + path + ", 64 connections, load " + load(),
                    find(REQUESTS, output) + " requests/s, p99 " + find(P99, output) + ", " + format(microsEach) + " us CPU each",
                    ">= 20000/s, p99 <= 10 ms, CPU <= 27 us (410 / 15)");
        }
    }

    /** The load of the last minute. On a busy machine, only the CPU time per request is meaningful. */
    private static String load() throws IOException {
        return Files.readString(Path.of("/proc/loadavg")).split(" ")[0];
    }

    private static String wrk(LocalCluster.Node node, String path, int seconds) throws Exception {
        Process wrk = new ProcessBuilder("wrk", "-t1", "-c64", "-d" + seconds + "s", "--latency", node.rest() + path)
                .redirectErrorStream(true).start();
        String output = new String(wrk.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        wrk.waitFor(30, TimeUnit.SECONDS);
        return output;
    }

    private static String find(Pattern pattern, String text) {
        Matcher matcher = pattern.matcher(text);
        return matcher.find() ? matcher.group(1) : "unknown (" + text.strip() + ")";
    }

    private static String post(LocalCluster.Node node, String path, String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(node.rest() + path)).timeout(LIMIT)
                .POST(HttpRequest.BodyPublishers.ofString(body)).build();
        return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString()).body();
    }

    private static String get(String url) throws Exception {
        return HttpClient.newHttpClient().send(HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.ofString()).body();
    }

    private static long millis(long nanos) {
        return nanos / 1_000_000;
    }

    private static String format(double number) {
        return String.format(Locale.ROOT, "%.2f", number);
    }

    private static void print(String what, String figure, String goal) {
        System.out.printf("%-60s %-60s goal %s%n", what, figure, goal);
    }
}
