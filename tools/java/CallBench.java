import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.DoubleStream;

/**
 * Times the commands of kumkictl and the routes of the REST API: first on three members, then on
 * the leader that {@link SizeBench} takes to all limits. It leaves out what needs further machines,
 * a backup repository or Citus.
 */
final class CallBench {

    /** For each command on three members. At the limits, each runs once. */
    private static final int ROUNDS =
            Integer.parseInt(System.getenv().getOrDefault("BENCH_ROUNDS", "3"));

    /** A route is called for this long, because the kernel counts CPU time in steps of 10 ms. */
    private static final Duration ROUTE_TIME = Duration.ofSeconds(1);

    /** patronictl has these too. A new number replaces each {@code #}. */
    private static final List<String> COMMON_COMMANDS =
            List.of(
                    "version",
                    "list",
                    "list --format json",
                    "topology",
                    "history",
                    "dsn",
                    "show-config",
                    "edit-config --force --set primary_start_timeout=30#",
                    "query --username postgres --command SELECT(1)",
                    "flush demo switchover --force",
                    "reload demo n1 --force");

    private static final List<String> OWN_COMMANDS =
            List.of(
                    "help",
                    "why",
                    "doctor",
                    "rehearse",
                    "events --recent n1",
                    "wait --for leader --timeout 60");

    /** Each runs once, because a repetition would be refused. */
    private static final List<String> PAUSES = List.of("pause", "resume");

    private static final List<String> READS =
            List.of(
                    "primary",
                    "replica?lag=1GB",
                    "liveness",
                    "readiness",
                    "patroni",
                    "patroni?fresh=true",
                    "cluster",
                    "history",
                    "config",
                    "decisions",
                    "metrics",
                    "openapi.yaml",
                    "verdict",
                    "facts",
                    "transactions",
                    "backup",
                    "dumps",
                    "procedure",
                    "restore",
                    "restorepoints",
                    "failsafe");

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final LocalCluster cluster;
    private final int rounds;
    private final List<Path> clients = new ArrayList<>();

    private CallBench(LocalCluster cluster, int rounds) {
        this.rounds = rounds;
        this.cluster = cluster;
        clients.add(cluster.distribution.resolve("bin/kumkictl"));
        String patroni = System.getenv().getOrDefault("BENCH_PATRONI", "");
        if (!patroni.isEmpty()) {
            clients.add(Path.of(patroni, "bin/patronictl").toAbsolutePath());
        }
    }

    /** Arguments: distribution, directory for data, command prefix that drops root. */
    public static void main(String[] args) throws Exception {
        List<String> prefix = args[2].isBlank() ? List.of() : List.of(args[2].split(" "));
        try (LocalCluster cluster =
                new LocalCluster(Path.of(args[0]), Path.of(args[1], "small"), prefix)) {
            Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
            cluster.start();
            CallBench bench = new CallBench(cluster, ROUNDS);
            bench.measure("three members");
            bench.commands(
                    List.of("restart demo --role replica --force", "switchover --force"),
                    bench.clients);
        }
        try (LocalCluster cluster =
                new LocalCluster(Path.of(args[0]), Path.of(args[1], "limits"), prefix)) {
            Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
            cluster.start(1);
            new SizeBench(cluster).growToLimits();
            new CallBench(cluster, 1).measure("all limits");
        }
    }

    private void measure(String title) throws Exception {
        System.out.println("== " + title);
        for (String path : READS) {
            route("GET", path, "");
        }
        route("PATCH", "config", "{\"primary_start_timeout\": 40#}");
        route("DELETE", "switchover", "");
        route("DELETE", "restart", "");
        route("POST", "reload", "");
        commands(COMMON_COMMANDS, clients);
        commands(OWN_COMMANDS, clients.subList(0, 1));
        for (Path client : clients) {
            for (String command : PAUSES) {
                report(command, client, List.of(run(client, command)));
            }
        }
    }

    /** The first call isn't measured, because it loads classes. */
    private void route(String method, String path, String body) throws Exception {
        LocalCluster.Node leader = cluster.leader().orElseThrow();
        AgentUsage agent = new AgentUsage(leader);
        URI uri = URI.create(leader.rest() + "/" + path);
        HttpResponse<byte[]> answer = send(method, uri, body.replace("#", "0"));
        double cpu = agent.cpuSeconds();
        long start = System.nanoTime();
        int calls = 0;
        while (calls < rounds || System.nanoTime() - start < ROUTE_TIME.toNanos()) {
            answer = send(method, uri, body.replace("#", Integer.toString(++calls)));
        }
        System.out.printf(
                Locale.ROOT,
                "%-40s %d, %,9d bytes, %8.2f ms, agent's CPU %8.2f ms%n",
                method + " /" + path,
                answer.statusCode(),
                answer.body().length,
                (System.nanoTime() - start) / 1e6 / calls,
                (agent.cpuSeconds() - cpu) * 1000 / calls);
    }

    private HttpResponse<byte[]> send(String method, URI uri, String body) throws Exception {
        return http.send(
                HttpRequest.newBuilder(uri)
                        .timeout(LocalCluster.HEALTHY_LIMIT)
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofByteArray());
    }

    private record Run(int exitCode, double seconds, double cpuSeconds) {}

    /** The clients take turns, so that a change of the machine's load affects both. */
    private void commands(List<String> commands, List<Path> programs) throws Exception {
        int number = 0;
        for (String command : commands) {
            Map<Path, List<Run>> runs = new LinkedHashMap<>();
            for (int round = 0; round < rounds; round++) {
                for (Path client : programs) {
                    Run run = run(client, command.replace("#", Integer.toString(++number)));
                    runs.computeIfAbsent(client, _ -> new ArrayList<>()).add(run);
                }
            }
            runs.forEach((client, all) -> report(command, client, all));
        }
    }

    private Run run(Path client, String command) throws Exception {
        List<String> words =
                new ArrayList<>(
                        List.of(
                                "env",
                                "PGPASSWORD=" + LocalCluster.PASSWORD,
                                client.toString(),
                                "-c",
                                cluster.nodes.getFirst().config().toString()));
        words.addAll(List.of(command.split(" ")));
        if (cluster.nodes.size() > 1) {
            cluster.await("a healthy cluster", LocalCluster.HEALTHY_LIMIT, cluster::healthy);
        }
        if (command.startsWith("switchover")) {
            String leader = cluster.leader().orElseThrow().name();
            words.addAll(
                    List.of("--leader", leader, "--candidate", leader.equals("n1") ? "n2" : "n1"));
        }
        double cpu = AgentUsage.cpuSecondsOfChildren();
        long start = System.nanoTime();
        int exitCode = cluster.run(cluster.home.resolve("commands.log"), words).waitFor();
        return new Run(
                exitCode,
                (System.nanoTime() - start) / 1e9,
                AgentUsage.cpuSecondsOfChildren() - cpu);
    }

    private static void report(String command, Path client, List<Run> runs) {
        System.out.printf(
                Locale.ROOT,
                "%-10s %-52s exit %d, %6.2f s, CPU %6.2f s%n",
                client.getFileName(),
                command,
                runs.stream().mapToInt(Run::exitCode).max().orElseThrow(),
                median(runs.stream().mapToDouble(Run::seconds)),
                median(runs.stream().mapToDouble(Run::cpuSeconds)));
    }

    private static double median(DoubleStream values) {
        double[] sorted = values.sorted().toArray();
        return sorted[sorted.length / 2];
    }
}
