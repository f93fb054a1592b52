package io.kumki.restapi.routes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.restapi.CitusStatus;
import io.kumki.restapi.Nodes;
import io.kumki.restapi.RestConfig;
import io.kumki.restapi.server.Api;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

public class CitusRoutesTest {

    private static final String EVENT =
            "{\"type\": \"before_demote\", \"group\": 1, \"leader\": \"w1\"}";

    @AutoClose private final Api api = Api.start();

    public static Optional<CitusStatus> coordinator(Set<Integer> registered, String... problems) {
        return Optional.of(
                new CitusStatus(
                        0,
                        "shop",
                        new TreeMap<>(Map.of(0, Nodes.cluster(), 1, Nodes.cluster())),
                        Optional.of(new CitusStatus.Registration(registered, OptionalInt.empty())),
                        List.of(problems)));
    }

    private static Optional<CitusStatus> worker(Map<Integer, ClusterView> groups) {
        return Optional.of(
                new CitusStatus(1, "shop", new TreeMap<>(groups), Optional.empty(), List.of()));
    }

    static Stream<Arguments> states() {
        return Stream.of(
                Arguments.argumentSet("all registered", coordinator(Set.of(0, 1)), 200),
                Arguments.argumentSet("one unregistered", coordinator(Set.of(0)), 503),
                Arguments.argumentSet("a problem", coordinator(Set.of(0, 1), "no extension"), 503),
                Arguments.argumentSet("a worker", worker(Map.of(1, Nodes.cluster())), 200),
                Arguments.argumentSet(
                        "no primary",
                        worker(Map.of(1, Nodes.cluster().withLeadership(new Leadership.Vacant()))),
                        503),
                Arguments.argumentSet("etcd is unreachable", worker(Map.of()), 503),
                Arguments.argumentSet("no Citus", Optional.empty(), 503));
    }

    @ParameterizedTest
    @MethodSource("states")
    void theProbeNeedsARegisteredPrimaryInEveryGroup(Optional<CitusStatus> citus, int status) {
        api.node.citus = citus;
        for (String method : List.of("GET", "HEAD", "OPTIONS")) {
            assertThat(api.call(method, "/citus", null).status()).as(method).isEqualTo(status);
        }
    }

    @Test
    void documentsAndMetricsNameTheGroups() {
        assertThat(api.get("/patroni").body() + api.get("/metrics").body()).doesNotContain("citus");
        api.node.citus = coordinator(Set.of(0), "no extension");
        assertThat(api.get("/citus").body())
                .contains("{\"group\": 1, \"leader\": \"n1\", \"registered\": false");
        assertThat(api.get("/patroni").body())
                .contains("\"citus\": {\"group\": 0, \"role\": \"coordinator\"", "no extension");
        assertThat(api.get("/cluster").body()).contains("\"group\": 0");
        assertThat(api.get("/metrics").body())
                .containsPattern("kumki_citus_groups\\{.*} 2.0")
                .containsPattern("kumki_citus_groups_unregistered\\{.*} 1.0");
    }

    @Test
    void eventsWaitForTheCoordinatorAndAreNeverRefusedForLoad() {
        Promise<Void> done = Promise.promise();
        api.node.citusDone = done.future();
        List<CompletableFuture<Api.Reply>> replies = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            replies.add(
                    CompletableFuture.supplyAsync(
                            () -> api.call("POST", "/citus", EVENT), Thread::startVirtualThread));
        }
        await().until(() -> api.node.asked.size() == 20);
        assertThat(replies).noneMatch(CompletableFuture::isDone);
        done.complete();
        assertThat(replies).allMatch(reply -> reply.join().body().equals("OK"));
    }

    @Test
    void theAllowlistIncludesTheMembersOfOtherGroups() {
        api.server
                .reconfigure(
                        RestConfig.of("127.0.0.1", 0)
                                .withAllowlist(new RestConfig.Allowlist(List.of(), true)))
                .await();
        api.node.snapshot = Nodes.with(Nodes.leader(), Optional.empty());
        assertThat(api.call("POST", "/mpp", EVENT).status()).isEqualTo(403);
        api.node.citus = coordinator(Set.of());
        assertThat(api.call("POST", "/mpp", EVENT).status()).isEqualTo(200);
    }
}
