import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Measures what idle agents use. All clusters are measured at the same time. */
final class IdleBench {

    /** Only in synchronous mode do the guards exchange packets. */
    static final String DEFAULTS =
            "{\"ttl\":30,\"loop_wait\":10,\"retry_timeout\":10,\"synchronous_mode\":true}";

    private IdleBench() {}

    /** With the default timing, in synchronous mode. The first half of the time is the warm-up. */
    static void measure(Map<String, LocalCluster> clusters, int seconds, Figures figures)
            throws Exception {
        configure(clusters, DEFAULTS);
        TimeUnit.SECONDS.sleep(seconds / 2);
        sample(clusters, Math.ceilDiv(seconds, 2), figures);
        configure(
                clusters,
                "{\"ttl\":20,\"loop_wait\":2,\"retry_timeout\":5,\"synchronous_mode\":false}");
    }

    private static void configure(Map<String, LocalCluster> clusters, String json)
            throws Exception {
        for (LocalCluster cluster : clusters.values()) {
            new Outages(cluster).configure(json);
        }
    }

    private static void sample(Map<String, LocalCluster> clusters, int seconds, Figures figures)
            throws Exception {
        Map<String, Map<String, Double>> before = new HashMap<>();
        for (String product : clusters.keySet()) {
            before.put(product, counters(clusters.get(product)));
        }
        TimeUnit.SECONDS.sleep(seconds);
        for (String product : clusters.keySet()) {
            LocalCluster cluster = clusters.get(product);
            counters(cluster)
                    .forEach((row, total) ->
                            figures.add(
                                    product,
                                    row,
                                    (total - before.get(product).get(row))
                                            / cluster.nodes.size()
                                            * 60
                                            / seconds));
            for (LocalCluster.Node node : cluster.nodes) {
                AgentUsage usage = new AgentUsage(node);

                figures.add(
                        product, "idle agent: anonymous memory, MB", usage.megabytes("Anonymous"));
                figures.add(product, "idle agent: resident memory, MB", usage.megabytes("Rss"));
                figures.add(product, "idle agent: threads", (double) usage.threads());
            }
        }
    }

    /** Sums over the cluster, by the name of their row. */
    private static Map<String, Double> counters(LocalCluster cluster) throws IOException {
        Map<String, Double> counters = new LinkedHashMap<>();
        for (LocalCluster.Node node : cluster.nodes) {
            counters.merge(
                    "idle agent and guard: CPU time per minute, ms",
                    1000 * new AgentUsage(node).cpuSecondsWithGuard(),
                    Double::sum);
        }
        try (var in =
                URI.create("http://127.0.0.1:" + cluster.etcdPort + "/metrics")
                        .toURL()
                        .openStream()) {
            String metrics = new String(in.readAllBytes(), StandardCharsets.UTF_8);
            counters.put(
                    "idle agent: bytes from etcd per minute",
                    sum(metrics, "etcd_network_client_grpc_sent_bytes_total"));
            counters.put(
                    "idle agent: requests to etcd per minute",
                    sum(metrics, "grpc_server_msg_received_total"));
        }
        return counters;
    }

    private static double sum(String metrics, String name) {
        return metrics.lines()
                .filter(line -> line.startsWith(name))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .reduce(Double::sum)
                .orElseThrow(() -> new IllegalStateException("etcd has no metric " + name));
    }
}
