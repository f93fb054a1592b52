import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/**
 * Measures a cluster of the distribution on this machine ({@code ttl: 20, loop_wait: 2, retry_timeout: 5}) and prints one line per figure, with the goal beside it.
 */
public class Bench {

    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final int IDLE_SECONDS = 60;
    private static final int ROUNDS =
            Integer.parseInt(System.getenv().getOrDefault("BENCH_ROUNDS", "3"));

    private final LocalCluster cluster;

    Bench(LocalCluster cluster) {
        this.cluster = cluster;
    }

    public static void main(String[] args) throws Exception {
        List<String> prefix = args[2].isBlank() ? List.of() : List.of(args[2].split(" "));
        LocalCluster cluster = new LocalCluster(Path.of(args[0]), Path.of(args[1]), prefix);
        Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
        new Bench(cluster).run();
        System.exit(0);
    }

    private void run() throws Exception {
        long begun = System.nanoTime();
        cluster.start();
        print("cold start until all three are healthy", millis(System.nanoTime() - begun) + " ms", "<= 3500 ms");
        WriteProbe.createTable(cluster);
        idle();
        RestBench.throughput(cluster);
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

    long switchover() throws Exception {
        try (WriteProbe probe = new WriteProbe(cluster)) {
            acknowledged(probe, 100);
            LocalCluster.Node leader = cluster.leader().orElseThrow();
            String answer = send(leader, "POST", "/switchover", "{\"leader\":\"" + leader.name() + "\"}");
            if (!answer.startsWith("Successfully")) {
                throw new IllegalStateException("switchover: " + answer);
            }
            acknowledged(probe, probe.acknowledged() + 100);
            probe.close();
            return probe.longestGapMs();
        }
    }

    /** Switches the detection of crash loops off, because it would turn every third round into a failover. */
    long postmasterCrash() throws Exception {
        send(cluster.leader().orElseThrow(), "PATCH", "/config", "{\"crash_loop_limit\":0}");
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
            cpu.add(new AgentUsage(node).cpuSeconds());
        }
        TimeUnit.SECONDS.sleep(IDLE_SECONDS);
        double perMemberAndMinute = (etcdMessages() - requests) / cluster.nodes.size() / (IDLE_SECONDS / 60.0);
        print("etcd requests a member and minute at idle", format(perMemberAndMinute), "<= 32.7");
        for (int i = 0; i < cluster.nodes.size(); i++) {
            LocalCluster.Node node = cluster.nodes.get(i);
            AgentUsage usage = new AgentUsage(node);
            print(
                    "agent " + node.name() + " at idle",
                    "PSS " + (long) usage.megabytes("Pss") + " MB, anonymous " + (long) usage.megabytes("Anonymous") + " MB, "
                            + usage.threads() + " threads, " + format((usage.cpuSeconds() - cpu.get(i)) * 60 / IDLE_SECONDS) + " s CPU a minute",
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

    private static String send(LocalCluster.Node node, String method, String path, String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(node.rest() + path)).timeout(LIMIT)
                .method(method, HttpRequest.BodyPublishers.ofString(body)).build();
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
