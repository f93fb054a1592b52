package io.kumki.agent.features.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.SliceSettings;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.VertxClock;
import io.kumki.common.tls.TestKeys;
import io.kumki.config.HostPort;
import io.kumki.dcs.TimeLimit;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.Site;
import io.kumki.ha.Situations;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EtcdZonesTest {

    private static final String SLICES =
            "/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices/";

    private static Path account;

    private final Vertx vertx = Vertx.vertx();
    private final LoopClock clock = new VertxClock(vertx, vertx.getOrCreateContext());
    private final FakeApiServer api = new FakeApiServer(vertx);
    private volatile DynamicConfig stored = new DynamicConfig(Map.of("ttl", 30), 1);
    private long now = Situations.NOW;
    private EtcdZones zones;

    @BeforeAll
    static void makeAccount(@TempDir Path directory) throws IOException {
        account = directory;
        new TestKeys(directory).certificate("api", "api", "-newkey", "rsa:2048");
        Files.writeString(directory.resolve("namespace"), "shop");
    }

    @BeforeEach
    void twoServersHaveZones() throws IOException {
        Files.writeString(account.resolve("token"), api.token);
        SliceSettings settings =
                new SliceSettings(
                        new HostPort("127.0.0.1", api.listenWithTls(account)),
                        account,
                        "primary",
                        Optional.empty(),
                        Optional.of("app=db,part=etcd"));
        zones = new EtcdZones(vertx, settings, clock, this::put);
        slice("etcd-0", "etcd", "[{'targetRef': {'name': 'etcd-0'}, 'zone': '1'}]");
        slice("etcd-1", "etcd", "[{'targetRef': {'name': 'etcd-1'}, 'zone': 'b'}]");
        slice("members", "member", "[{'targetRef': {'name': 'db-0'}, 'zone': 'c'}]");
    }

    @AfterEach
    void end() {
        vertx.close().await();
    }

    @Test
    void theLeaderWritesTheZonesOnceAndKeepsTheOtherSettings() {
        turn(withSite(Situations.leader()));
        turn(withSite(Situations.leader()));

        assertThat(stored)
                .isEqualTo(
                        new DynamicConfig(
                                Map.of(
                                        "ttl",
                                        30,
                                        "etcd_sites",
                                        Map.of("etcd-0", "1", "etcd-1", "b")),
                                2));
    }

    @Test
    void anEntryFollowsItsPodAndStaysWhileThereIsNone() {
        turn(withSite(Situations.leader()));
        slice("etcd-0", "etcd", "null");
        slice("etcd-1", "etcd", "[{'targetRef': {'name': 'etcd-1'}, 'zone': 'c'}]");

        turn(withSite(Situations.leader()));

        assertThat(stored.values())
                .containsEntry("etcd_sites", Map.of("etcd-0", "1", "etcd-1", "c"));
    }

    @Test
    void aPodOnANodeWithoutAZoneLosesItsEntry() {
        turn(withSite(Situations.leader()));
        slice("etcd-1", "etcd", "[{'targetRef': {'name': 'etcd-1'}}]");

        turn(withSite(Situations.leader()));

        assertThat(stored.values()).containsEntry("etcd_sites", Map.of("etcd-0", "1"));
    }

    @Test
    void neitherAStandbyNorALeaderWithoutASiteAsksKubernetes() {
        turn(withSite(Situations.standby()));
        turn(Situations.leader());

        assertThat(api.connections).hasValue(0);
    }

    @Test
    void aRefusalChangesNothingAndIsTriedAgain() {
        api.allows = (_, _) -> false;
        assertThatThrownBy(() -> attempt(withSite(Situations.leader())))
                .isInstanceOf(CompletionException.class);
        assertThat(stored.modRevision()).isEqualTo(1);

        api.allows = (_, _) -> true;
        turn(withSite(Situations.leader()));

        assertThat(stored.values()).containsKey("etcd_sites");
    }

    private Future<WriteOutcome> put(Map<String, Object> values, OptionalLong revision) {
        if (!revision.equals(OptionalLong.of(stored.modRevision()))) {
            return Future.succeededFuture(new WriteOutcome.Rejected("another revision"));
        }
        stored = new DynamicConfig(values, stored.modRevision() + 1);
        return Future.succeededFuture(new WriteOutcome.Applied(stored.modRevision()));
    }

    private void slice(String name, String part, String endpoints) {
        String text =
                "{'metadata': {'labels': {'app': 'db', 'part': '%s'}}, 'endpoints': %s}"
                        .formatted(part, endpoints);
        api.objects.merge(SLICES + name, new JsonObject(text.replace('\'', '"')));
    }

    private static Situations withSite(Situations situation) {
        return situation.change(situation.get().me().value(), me -> me.withSite(Site.parse("a")));
    }

    /** On a busy machine, a call can exceed the agent's time limit. */
    private void turn(Situations situation) {
        Awaitility.await()
                .pollDelay(Duration.ZERO)
                .atMost(TimeLimit.scaled(Duration.ofSeconds(30)))
                .pollInSameThread()
                .ignoreExceptionsInstanceOf(CompletionException.class)
                .untilAsserted(() -> attempt(situation));
    }

    /** A minute after the last one. */
    private void attempt(Situations situation) {
        now += Duration.ofMinutes(1).toNanos();
        var s = situation.stored(stored).at(now).leaseLeft(Duration.ofDays(1)).get();
        Promise<Void> done = Promise.promise();
        clock.execute(() -> zones.update(s).onComplete(done));
        done.future().toCompletionStage().toCompletableFuture().join();
    }
}
