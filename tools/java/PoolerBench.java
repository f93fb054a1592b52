import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Compares poolers with a direct connection. Each member's pooler has another reset, and all lead
 * to the same primary.
 */
public class PoolerBench {

    private static final int ROUNDS = Bench.count("BENCH_ROUNDS", 3);
    private static final String DIRECT = "direct";

    /** What DISCARD ALL does, except to plans and to the statements that PgBouncer prepares. */
    private static final String KEEPS_PLANS =
            "CLOSE ALL; SET SESSION AUTHORIZATION DEFAULT; RESET ALL; UNLISTEN *; DISCARD TEMP; DISCARD SEQUENCES;"
                    + " SELECT pg_advisory_unlock_all(); DO $$DECLARE n text; BEGIN FOR n IN SELECT name FROM pg_prepared_statements WHERE from_sql"
                    + " LOOP EXECUTE format('DEALLOCATE %I', n); END LOOP; END$$";

    private record Choice(String name, String settings) {}

    private static final List<Choice> RESETS =
            List.of(
                    new Choice("pooler without a reset", "server_reset_query_always: 0"),
                    new Choice("`RESET ALL`", "server_reset_query: RESET ALL"),
                    new Choice("`DISCARD ALL` (default)", ""),
                    new Choice(
                            "a full reset that keeps plans",
                            "server_reset_query: \"" + KEEPS_PLANS + "\""));

    private static final List<Choice> LOADS =
            List.of(
                    new Choice("One `SELECT`", "-S -M extended"),
                    new Choice("The same, prepared", "-S -M prepared"),
                    new Choice("Writing transaction, prepared", "-N -M prepared"));

    private final Map<String, Integer> ports = new LinkedHashMap<>();
    private final List<ProcessHandle> poolers = new CopyOnWriteArrayList<>();

    /**
     * Arguments: distribution, directory for data, command prefix that drops root, and PgBouncer
     * 1.22 or newer.
     */
    public static void main(String[] args) throws Exception {
        LocalCluster cluster =
                new LocalCluster(
                        Path.of(args[0]),
                        Path.of(args[1]),
                        args[2].isBlank() ? List.of() : List.of(args[2].split(" ")));
        PoolerBench bench = new PoolerBench();
        Runtime.getRuntime()
                .addShutdownHook(
                        new Thread(() -> {
                            cluster.close();
                            bench.poolers.forEach(ProcessHandle::destroyForcibly);
                        }));
        bench.start(cluster, args[3]);
        bench.measure();
        System.exit(0);
    }

    private void start(LocalCluster cluster, String program) throws Exception {
        cluster.start(RESETS.size());
        new Outages(cluster).awaitHealthy();
        ports.put(DIRECT, cluster.leader().orElseThrow().pgPort());
        for (int i = 0; i < RESETS.size(); i++) {
            LocalCluster.Node node = cluster.nodes.get(i);
            Choice reset = RESETS.get(i);
            try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                ports.put(reset.name(), free.getLocalPort());
            }
            Files.writeString(
                    node.config(),
                    "\npgbouncer: {enabled: true, pool_mode: transaction, listen: '127.0.0.1:%d', program: '%s', parameters: {%s}}\n"
                            .formatted(ports.get(reset.name()), program, reset.settings()),
                    StandardOpenOption.APPEND);
            Processes.kill("-HUP", node.agent().get().pid());
            cluster.await(
                    "pooler of " + node.name(),
                    LocalCluster.HEALTHY_LIMIT,
                    () -> runs(cluster, node));
            poolers.addAll(processes(cluster));
        }
        run(
                DIRECT,
                "psql",
                "-XUpostgres",
                "-c",
                "CREATE ROLE app LOGIN PASSWORD '"
                        + LocalCluster.PASSWORD
                        + "'; GRANT ALL ON SCHEMA public TO app");
        // so that neither the disk nor the standbys count
        run(DIRECT, "pgbench", "-iq", "--unlogged-tables");
    }

    private static List<ProcessHandle> processes(LocalCluster cluster) {
        return cluster.nodes.stream()
                .flatMap(node -> node.agent().get().children())
                .filter(child -> child.info().commandLine().orElse("").endsWith("pgbouncer.ini"))
                .toList();
    }

    private static boolean runs(LocalCluster cluster, LocalCluster.Node node) {
        return cluster.get(node.rest() + "/patroni")
                .filter(status -> status.at("/pooler/primary/state").asText().equals("running"))
                .isPresent();
    }

    private void measure() throws Exception {
        Map<String, String> rows = new LinkedHashMap<>();
        List<String> order = new ArrayList<>(ports.keySet());
        for (Choice load : LOADS) {
            Map<String, List<Double>> samples = new LinkedHashMap<>();
            for (int round = 0; round < ROUNDS; round++) {
                Map<String, Double> rates = new LinkedHashMap<>();
                for (String way : order) {
                    String output =
                            run(way, "pgbench", ("-n -c 4 -T 1 " + load.settings()).split(" "));
                    rates.put(
                            way,
                            Double.valueOf(output.replaceFirst("(?s).*tps = ([0-9.]+).*", "$1")));
                }
                rates.forEach((way, rate) ->
                        samples.computeIfAbsent(way, _ -> new ArrayList<>())
                                .add(way.equals(DIRECT) ? rate : rate / rates.get(DIRECT)));
                Collections.rotate(order, 1);
            }
            ports.keySet()
                    .forEach(way ->
                            rows.merge(
                                    way,
                                    " " + Figures.cell(samples.get(way)) + " |",
                                    String::concat));
        }
        System.out.println(
                "\n| Connection | "
                        + String.join(" | ", LOADS.stream().map(Choice::name).toList())
                        + " |\n|---|---|---|---|");
        rows.forEach((way, cells) ->
                System.out.println(
                        "| "
                                + (way.equals(DIRECT) ? "direct, transactions per second" : way)
                                + " |"
                                + cells));
    }

    private String run(String way, String program, String... arguments)
            throws IOException, InterruptedException {
        ProcessBuilder builder =
                new ProcessBuilder(LocalCluster.binDir().resolve(program).toString())
                        .redirectErrorStream(true);
        builder.command().addAll(List.of(arguments));
        builder.environment()
                .putAll(
                        Map.of(
                                "PGHOST",
                                "127.0.0.1",
                                "PGPORT",
                                "" + ports.get(way),
                                "PGUSER",
                                "app",
                                "PGDATABASE",
                                "postgres",
                                "PGPASSWORD",
                                LocalCluster.PASSWORD,
                                "LC_ALL",
                                "C"));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(program + " failed (" + way + "): " + output);
        }
        return output;
    }
}
