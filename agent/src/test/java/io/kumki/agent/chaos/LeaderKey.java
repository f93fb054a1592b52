package io.kumki.agent.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Reads and frees the leader key behind the agents' backs. */
final class LeaderKey {

    private static final Duration LOOK = Duration.ofMillis(200);
    private static final double CHANCE = 0.015;
    private static final double CHANCE_AFTER_SYNC_CHANGE = 0.3;

    private final ChaosCluster cluster;

    LeaderKey(ChaosCluster cluster) {
        this.cluster = cluster;
    }

    /** Waits for the key, and returns its create revision. */
    String awaitTerm() {
        List<String> terms = new ArrayList<>();
        ChaosCluster.require(
                "a leader key",
                Duration.ofSeconds(90),
                () ->
                        cluster.etcd.stream()
                                .flatMap(member -> read(member, "leader").stream())
                                .anyMatch(key -> terms.add(key.path("create_revision").asText())));
        return terms.getFirst();
    }

    /** The value of the key {@code sync}. Empty if it is missing, or etcd doesn't answer. */
    static Optional<JsonNode> sync(ChaosEtcd member) {
        return read(member, "sync").map(sync -> ChaosEtcd.parse(value(sync)));
    }

    private static String value(JsonNode key) {
        return new String(
                Base64.getDecoder().decode(key.path("value").asText()), StandardCharsets.UTF_8);
    }

    /**
     * Frees the key as a standby would if the fence failed, most often while {@code sync} changes.
     *
     * @param freed takes the leader's name
     */
    void freeAtRandom(Random random, BooleanSupplier allowed, Consumer<String> freed) {
        Thread.ofPlatform()
                .daemon()
                .start(() -> {
                    String before = "";
                    while (true) {
                        ChaosCluster.pause(LOOK);
                        ChaosEtcd member = cluster.etcd.get(random.nextInt(cluster.etcd.size()));
                        JsonNode sync = read(member, "sync").orElse(null);
                        if (sync == null) {
                            continue;
                        }
                        boolean changed = !before.equals(sync.path("value").asText());
                        before = sync.path("value").asText();
                        if (allowed.getAsBoolean()
                                && random.nextDouble()
                                        < (changed ? CHANCE_AFTER_SYNC_CHANGE : CHANCE)
                                && free(member, sync)) {
                            freed.accept(leader(sync));
                        }
                    }
                });
    }

    private static String leader(JsonNode sync) {
        return ChaosEtcd.parse(value(sync)).path("leader").asText();
    }

    private static boolean free(ChaosEtcd member, JsonNode sync) {
        String request =
                """
                {"compare": [{"key": "%1$s", "target": "MOD", "mod_revision": %2$s},
                             {"key": "%3$s", "target": "VALUE", "value": "%4$s"}],
                 "success": [{"request_delete_range": {"key": "%3$s"}},
                             {"request_put": {"key": "%1$s", "ignore_value": true}}]}
                """
                        .formatted(
                                key("sync"),
                                sync.path("mod_revision"),
                                key("leader"),
                                encoded(leader(sync)));
        return member.call("kv/txn", request)
                .filter(answer -> answer.path("succeeded").asBoolean())
                .isPresent();
    }

    private static Optional<JsonNode> read(ChaosEtcd member, String name) {
        return member.call("kv/range", "{\"key\": \"" + key(name) + "\"}")
                .map(answer -> answer.path("kvs").get(0));
    }

    private static String key(String name) {
        return encoded("/service/chaos/" + name);
    }

    private static String encoded(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }
}
