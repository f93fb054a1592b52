import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * Events that interrupt writes. Each returns the longest time without an acknowledged write, in
 * milliseconds.
 */
final class Outages {

    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** Acknowledged writes before and after a switchover. */
    private static final int FEW_WRITES = 25;

    /**
     * A session outlives its killed postmaster for a moment, so a few writes wouldn't prove a
     * recovery.
     */
    private static final int MANY_WRITES = 100;

    private final LocalCluster cluster;
    private String candidateState = "replica streaming";

    Outages(LocalCluster cluster) {
        this.cluster = cluster;
    }

    void configure(String json) throws Exception {
        send(cluster.leader().orElseThrow(), "PATCH", "/config", json);
    }

    void becomeSynchronous() throws Exception {
        configure("{\"synchronous_mode\":true}");
        candidateState = "sync_standby streaming";
    }

    long switchover() throws Exception {
        LocalCluster.Node leader = cluster.leader().orElseThrow();
        cluster.await("candidate", LIMIT, () -> candidate(leader).isPresent());
        try (WriteProbe probe = new WriteProbe(cluster)) {
            return switchover(probe);
        }
    }

    long switchover(WriteProbe probe) throws Exception {
        LocalCluster.Node leader = cluster.leader().orElseThrow();
        String request =
                "{\"leader\":\"%s\",\"candidate\":\"%s\"}"
                        .formatted(leader.name(), candidate(leader).orElseThrow());
        awaitWrites(probe, FEW_WRITES);
        send(leader, "POST", "/switchover", request);
        awaitWrites(probe, FEW_WRITES);
        return probe.longestGapMs();
    }

    private Optional<String> candidate(LocalCluster.Node leader) {
        return cluster.members().entrySet().stream()
                .filter(member ->
                        !member.getKey().equals(leader.name())
                                && member.getValue().startsWith(candidateState))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    /**
     * Switches the detection of crash loops off, because it would turn every third round into a
     * failover.
     */
    long postmasterCrash() throws Exception {
        LocalCluster.Node leader = cluster.leader().orElseThrow();
        send(leader, "PATCH", "/config", "{\"crash_loop_limit\":0}");
        try (WriteProbe probe = new WriteProbe(cluster)) {
            awaitWrites(probe, MANY_WRITES);
            Processes.kill("-KILL", cluster.postmaster(leader).orElseThrow());
            awaitWrites(probe, MANY_WRITES);
            return probe.longestGapMs();
        }
    }

    long nodeDeath() throws Exception {
        LocalCluster.Node leader = cluster.leader().orElseThrow();
        try (WriteProbe probe = new WriteProbe(cluster)) {
            awaitWrites(probe, MANY_WRITES);
            cluster.killNode(leader);
            awaitWrites(probe, MANY_WRITES);
            long gap = probe.longestGapMs();
            cluster.startAgent(leader);
            return gap;
        }
    }

    void awaitHealthy() {
        cluster.await("healthy cluster", LIMIT, cluster::healthy);
    }

    private void awaitWrites(WriteProbe probe, int more) {
        int wanted = probe.acknowledged() + more;
        cluster.await("acknowledged writes", LIMIT, () -> probe.acknowledged() >= wanted);
    }

    static void send(LocalCluster.Node node, String method, String path, String body)
            throws Exception {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create(node.rest() + path))
                        .timeout(LIMIT)
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build();
        HttpResponse<String> answer = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
        if (answer.statusCode() != 200) {
            throw new IllegalStateException(
                    "%s %s answered %d: %s"
                            .formatted(method, path, answer.statusCode(), answer.body()));
        }
    }
}
