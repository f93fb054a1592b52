import static java.nio.charset.StandardCharsets.UTF_8;

import io.kumki.dcs.json.JsonText;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Measures how a leader's agent grows with its cluster. Slots, rules and timelines are real; the
 * other members are only keys in etcd.
 */
public class SizeBench {

    private static final int ROUNDS = 5;
    private static final int READERS = 5;
    private static final Duration LIMIT = Duration.ofMinutes(10);

    /**
     * @param localLines lines of {@code pg_ident} in the node's file
     */
    private record Size(
            String name,
            int members,
            int tags,
            int slots,
            int rules,
            int timelines,
            int localLines) {}

    private record Usage(
            double cpuMillis, double turnMillis, double heapMegabytes, double pssMegabytes) {}

    private static final Size USUAL = new Size("usual", 5, 3, 20, 50, 100, 20);
    private static final Size TENFOLD = new Size("tenfold", 50, 3, 200, 500, 1_000, 200);

    /**
     * The dynamic configuration and the node's file each come within 2 % of 1 MiB and of 40,000
     * values.
     */
    private static final Size LIMITS = new Size("limits", 256, 100, 10_000, 19_900, 10_000, 39_800);

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final LocalCluster cluster;
    private final LocalCluster.Node node;
    private final String yaml;

    SizeBench(LocalCluster cluster) throws Exception {
        this.cluster = cluster;
        this.node = cluster.nodes.getFirst();
        // local rules would replace the dynamic ones
        this.yaml = Files.readString(node.config()).replaceAll("  pg_hba:\n(    - .*\n)+", "");
    }

    /** Arguments: distribution, directory for data, command prefix that drops root. */
    public static void main(String[] args) throws Exception {
        List<String> prefix = args[2].isBlank() ? List.of() : List.of(args[2].split(" "));
        try (LocalCluster cluster = new LocalCluster(Path.of(args[0]), Path.of(args[1]), prefix)) {
            Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
            cluster.start(1);
            SizeBench bench = new SizeBench(cluster);
            Usage usual = bench.measure(USUAL);
            Usage tenfold = bench.measure(TENFOLD);
            print(
                    "tenfold / usual: CPU %.2f, loop iteration %.2f, live heap %.2f, PSS %.2f",
                    tenfold.cpuMillis / usual.cpuMillis,
                    tenfold.turnMillis / usual.turnMillis,
                    tenfold.heapMegabytes / usual.heapMegabytes,
                    tenfold.pssMegabytes / usual.pssMegabytes);
            bench.measure(LIMITS);
            bench.sendLargeBodies();
            bench.fillWithForeignKeys();
            bench.exceedLimits();
        }
    }

    void growToLimits() throws Exception {
        restartWith(LIMITS);
    }

    private Usage measure(Size size) throws Exception {
        restartWith(size);
        round(0); // loads the classes
        AgentUsage agent = new AgentUsage(node);
        double cpu = agent.cpuSeconds();
        double turns = metric("kumki_loop_turn_seconds_count");
        double seconds = metric("kumki_loop_turn_seconds_sum");
        for (int round = 1; round <= ROUNDS; round++) {
            round(round);
        }
        cpu = agent.cpuSeconds() - cpu;
        double turn =
                (metric("kumki_loop_turn_seconds_sum") - seconds)
                        / (metric("kumki_loop_turn_seconds_count") - turns);
        double pss = agent.megabytes("Pss");

        Usage usage =
                new Usage(cpu * 1000 / ROUNDS, turn * 1000, agent.liveHeapMegabytes(cluster), pss);
        print(
                "%s, configuration %,d bytes, file %,d bytes",
                size, config(size).length(), Files.size(node.config()));
        print(
                "  CPU %.0f ms a round, loop iteration %.0f ms, live heap %.1f MB, PSS %.0f MB",
                usage.cpuMillis, usage.turnMillis, usage.heapMegabytes, usage.pssMegabytes);
        return usage;
    }

    /** An operator changes a setting and reloads, while dashboards read. */
    private void round(int number) {
        List<CompletableFuture<String>> answers = new ArrayList<>();
        double turns = metric("kumki_loop_turns_total");
        for (int reader = 0; reader < READERS; reader++) {
            for (String path :
                    List.of(
                            "/cluster",
                            "/history",
                            "/config",
                            "/patroni",
                            "/metrics",
                            "/primary")) {
                answers.add(send("GET", node.rest() + path, "", 200));
            }
        }
        answers.add(
                send(
                        "PATCH",
                        node.rest() + "/config",
                        "{\"primary_start_timeout\":" + (300 + number) + "}",
                        200));
        answers.add(send("POST", node.rest() + "/reload", "", 202));
        answers.forEach(CompletableFuture::join);
        await("loop iterations", () -> metric("kumki_loop_turns_total") >= turns + 2);
    }

    private void restartWith(Size size) throws Exception {
        send("PUT", node.rest() + "/config", config(size), 200).join();
        node.agent().get().destroy();
        node.agent().get().waitFor();
        etcd("deleterange", Map.of("key", key("members/"), "range_end", key("members0")));
        String history =
                lines(
                        size.timelines - 1,
                        ",[%1$d,%1$d,\"no recovery target specified\",\"2026-07-01T10:00:00.123456+00:00\",\"n1\"]");
        etcd(
                "put",
                Map.of("key", key("history"), "value", base64("[" + history.substring(1) + "]")));
        moveToTimeline(size.timelines);
        Files.writeString(
                node.config(),
                yaml + "  pg_ident:\n" + lines(size.localLines, "  - map user%05d approle\n"));
        cluster.startAgent(node);
        await("primary", () -> cluster.leader().isPresent());
        addMembers(1, size.members, size.tags);
        await(
                "slots",
                () ->
                        node.data().resolve("pg_replslot").toFile().list().length
                                >= size.slots + size.members - 1);
        await(
                "history",
                () ->
                        cluster.get(node.rest() + "/history")
                                .filter(list -> list.size() == size.timelines)
                                .isPresent());
    }

    /** As if the stopped server had been promoted that often. */
    private void moveToTimeline(int timeline) throws Exception {
        run(
                "sh",
                "-c",
                "rm -rf \"$0\"/pg_replslot/*",
                node.data().toString()); // their WAL is about to go
        run(
                LocalCluster.binDir() + "/pg_resetwal",
                "-l",
                "%08X%016X".formatted(timeline, 1),
                node.data().toString());
        Path history = node.data().resolve("pg_wal/%08X.history".formatted(timeline));
        Files.writeString(
                history, lines(timeline - 1, "%1$d\t0/%1$X\tno recovery target specified\n"));
        Files.setOwner(history, Files.getOwner(node.data()));
        // pg_resetwal records wal_level=minimal, and a start corrects that
        run(
                "sh",
                "-c",
                "\"$0\" --single -D \"$1\" postgres </dev/null",
                LocalCluster.binDir() + "/postgres",
                node.data().toString());
    }

    /** The verdict is read first, because the agent keeps its facts in memory. */
    private void sendLargeBodies() {
        send("GET", node.rest() + "/verdict", "", 200).join();
        HttpRequest request =
                HttpRequest.newBuilder(URI.create(node.rest() + "/config"))
                        .timeout(LIMIT)
                        .PUT(HttpRequest.BodyPublishers.ofByteArray(config(LIMITS).getBytes(UTF_8)))
                        .build();
        List<CompletableFuture<HttpResponse<Void>>> answers =
                IntStream.range(0, 200)
                        .mapToObj(_ ->
                                http.sendAsync(request, HttpResponse.BodyHandlers.discarding()))
                        .toList();
        Map<Integer, Integer> statuses = new TreeMap<>();
        answers.forEach(answer -> statuses.merge(answer.join().statusCode(), 1, Integer::sum));
        round(0);
        print("200 simultaneous bodies of 1 MiB got the statuses %s", statuses);
    }

    /** With them, each read of the cluster has almost 16 MiB. */
    private void fillWithForeignKeys() {
        for (int i = 0; i < 12; i++) {
            etcd("put", Map.of("key", key("foreign/" + i), "value", base64("x".repeat(1 << 20))));
        }
        round(0);
        print("with 12 MiB of other programs' keys as well, the agent answered every request");
        etcd("deleterange", Map.of("key", key("foreign/"), "range_end", key("foreign0")));
    }

    private void exceedLimits() throws Exception {
        String tooMany = config(new Size("too many slots", 1, 0, LIMITS.slots + 1, 0, 1, 0));
        print("PUT /config: %s", send("PUT", node.rest() + "/config", tooMany, 413).join().strip());
        addMembers(LIMITS.members, 10 * LIMITS.members, 0);
        etcd("put", Map.of("key", key("config"), "value", base64(tooMany)));
        double turns = metric("kumki_loop_turns_total");
        await("loop iterations", () -> metric("kumki_loop_turns_total") >= turns + 3);
        send("GET", node.rest() + "/primary", "", 200).join();
        int members = cluster.members().size();
        // GET /config fails while the stored configuration is too large
        int slots =
                node.data()
                        .resolve("pg_replslot")
                        .toFile()
                        .list((_, name) -> name.startsWith("slot"))
                        .length;
        print(
                "with %,d members and %,d slots in etcd, the agent leads with %d members and %,d slots",
                10 * LIMITS.members, LIMITS.slots + 1, members, slots);
        if (members != LIMITS.members || slots != LIMITS.slots) {
            throw new IllegalStateException("the agent didn't keep what it had");
        }
    }

    private static String config(Size size) {
        Map<String, Object> slots = new TreeMap<>();
        IntStream.range(0, size.slots)
                .forEach(i -> slots.put("slot%05d".formatted(i), Map.of("type", "physical")));
        String rules =
                "host all all 127.0.0.1/32 md5\nhost replication all 127.0.0.1/32 md5\n"
                        + lines(size.rules, "host app user%05d 10.0.0.0/8 md5\n");
        Map<String, Object> parameters =
                Map.of("fsync", "off", "max_replication_slots", size.slots + size.members);
        return JsonText.write(
                Map.of(
                        "ttl",
                        30,
                        "loop_wait",
                        1,
                        "retry_timeout",
                        10,
                        "slots",
                        slots,
                        "postgresql",
                        Map.of("parameters", parameters, "pg_hba", rules.lines().toList())));
    }

    /** They have no address, so the agent calls none of them. */
    private void addMembers(int from, int to, int tagCount) {
        Map<String, String> tags = new TreeMap<>();
        IntStream.range(0, tagCount).forEach(i -> tags.put("tag%02d".formatted(i), "x".repeat(35)));
        String value =
                base64(
                        JsonText.write(
                                Map.of(
                                        "state", "running", "role", "replica", "version", "4.1.4",
                                        "tags", tags)));
        for (int first = from; first < to; first += 100) {
            etcd(
                    "txn",
                    Map.of(
                            "success",
                            IntStream.range(first, Math.min(first + 100, to))
                                    .mapToObj(i ->
                                            Map.of(
                                                    "request_put",
                                                    Map.of(
                                                            "key",
                                                            key("members/m" + i),
                                                            "value",
                                                            value)))
                                    .toList()));
        }
    }

    private void etcd(String method, Map<String, ?> request) {
        send(
                        "POST",
                        "http://127.0.0.1:" + cluster.etcdPort + "/v3/kv/" + method,
                        JsonText.write(request),
                        200)
                .join();
    }

    private double metric(String name) {
        return send("GET", node.rest() + "/metrics", "", 200)
                .join()
                .lines()
                .filter(line -> line.startsWith(name + "{"))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .reduce(Double::sum)
                .orElseThrow(() -> new IllegalStateException("no metric " + name));
    }

    private CompletableFuture<String> send(String method, String url, String body, int expected) {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create(url))
                        .timeout(LIMIT)
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build();
        return http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                .thenApply(answer -> {
                    if (answer.statusCode() != expected) {
                        throw new IllegalStateException(
                                "%s %s answered %d: %.300s"
                                        .formatted(
                                                method, url, answer.statusCode(), answer.body()));
                    }
                    return answer.body();
                });
    }

    private void await(String what, BooleanSupplier reached) {
        cluster.await(
                what,
                LIMIT,
                () -> {
                    if (!node.agent().get().isAlive()) {
                        throw new IllegalStateException(
                                "the agent ended; see " + node.dir().resolve("agent.log"));
                    }
                    LockSupport.parkNanos(
                            Duration.ofMillis(500).toNanos()); // polling costs the agent CPU
                    return reached.getAsBoolean();
                });
    }

    private void run(String... command) throws Exception {
        Path log = cluster.home.resolve("programs.log");
        if (cluster.run(log, List.of(command)).waitFor() != 0) {
            throw new IllegalStateException(command[0] + " failed; see " + log);
        }
    }

    private static String lines(int count, String format) {
        return IntStream.rangeClosed(1, count)
                .mapToObj(format::formatted)
                .collect(Collectors.joining());
    }

    private static String key(String name) {
        return base64("/service/demo/" + name);
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }

    @SuppressWarnings("AnnotateFormatMethod") // the distribution lacks that annotation
    private static void print(String format, Object... values) {
        System.out.println(String.format(Locale.ROOT, format, values));
    }
}
