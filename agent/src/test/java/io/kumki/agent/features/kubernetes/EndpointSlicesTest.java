package io.kumki.agent.features.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.RefusedConfigException;
import io.kumki.agent.config.SliceSettings;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.VertxClock;
import io.kumki.common.tls.TestKeys;
import io.kumki.config.HostPort;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.NoReaders;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Situation;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The members' addresses are only data here. All calls go to the fake on loopback. */
@Timeout(60)
class EndpointSlicesTest {

    private static final String FIRST = "192.0.2.1";
    private static final String SECOND = "192.0.2.2";
    private static final String SLICES =
            "/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices/";

    private static Path account;

    private final Vertx vertx = Vertx.vertx();
    private final LoopClock clock = new VertxClock(vertx, vertx.getOrCreateContext());
    private FakeApiServer api;
    private int port;
    private EndpointSlices first;
    private EndpointSlices second;

    @BeforeAll
    static void makeAccount(@TempDir Path directory) throws IOException {
        account = directory;
        new TestKeys(directory).certificate("api", "api", "-newkey", "rsa:2048");
        Files.writeString(directory.resolve("namespace"), "shop");
    }

    @BeforeEach
    void firstLeads() throws Exception {
        api = new FakeApiServer(vertx);
        port = api.listenWithTls(account);
        for (String name : List.of("primary", "standbys")) {
            api.objects.merge(SLICES + name, JsonObject.of("kind", "EndpointSlice"));
        }
        Files.writeString(account.resolve("token"), api.token);
        first = member(FIRST);
        second = member(SECOND);
        turn(first, Situations.leader());
        awaitAddresses("primary", FIRST);
    }

    @AfterEach
    void end() {
        vertx.close().await();
    }

    @Test
    void aNewLeaderReplacesTheAddressAndItsPredecessorLeavesThatAlone() {
        turn(second, Situations.leader());
        awaitAddresses("primary", SECOND);

        onLoop(first::close);

        assertThat(addresses("primary")).containsExactly(SECOND);
    }

    @Test
    void onlyALeaderWithALeaseAndAWritableServerTakesTheService() {
        for (Situations unfit :
                List.of(
                        Situations.standby(),
                        Situations.leader().doing(new Operation.Promote()),
                        Situations.leader().clientsHeldOff(),
                        Situations.leader().leaseLeft(Duration.ZERO))) {
            turn(second, unfit);
            assertFirstStays();
        }
    }

    @Test
    void aLeaderWhoseServerDoesNotAnswerKeepsTheService() {
        turn(first, Situations.leader().mute(LocalServer.Postmaster.RUNNING));

        assertFirstStays();
    }

    @Test
    void aRestartEmptiesTheSliceUntilTheServerIsBack() {
        int before = api.connections.get();
        for (int restart = 0; restart < 5; restart++) {
            onLoop(() -> first.beforePlannedStop(Duration.ofSeconds(1)));
            awaitAddresses("primary");

            turn(first, Situations.leader());

            awaitAddresses("primary", FIRST);
        }
        assertThat(api.connections).as("connections are reused").hasValueLessThan(before + 5);
    }

    @Test
    void aStandbyRemovesTheAddressThatItInherited() throws Exception {
        turn(member(FIRST), Situations.standby());

        awaitAddresses("primary");
    }

    @Test
    void aLateWriteFailsEvenIfTheNextLeaderFoundItsOwnAddress() throws Exception {
        CompletableFuture<Runnable> delayed = delayWrite();
        turn(second, Situations.leader());
        Runnable lateWrite = delayed.get();
        turn(second, Situations.standby());
        String version = primaryVersion();
        turn(member(FIRST), Situations.leader());
        await().until(() -> !primaryVersion().equals(version));

        lateWrite.run();

        assertFirstStays();
    }

    @Test
    void aRefusedCallIsReportedAndRepeatedWithTheNewToken() throws IOException {
        api.token = "rotated";
        turn(second, Situations.leader());
        await().until(second::failing);

        Files.writeString(account.resolve("token"), "rotated\n");

        awaitAddresses("primary", SECOND);
        await().until(() -> !second.failing());
    }

    @Test
    void readersGoToStreamingStandbysUntilTheyEnd() {
        Situations cluster = Situations.leader();
        standby(cluster, "n2", SECOND, "streaming", Tags.NONE);
        standby(cluster, "n3", "[2001:db8::3]", "streaming", Tags.NONE);
        standby(cluster, "n4", "192.0.2.4", "in archive recovery", Tags.NONE);
        standby(cluster, "n5", "192.0.2.5", "streaming", Tags.of(Map.of("noloadbalance", true)));
        standby(cluster, "n6", "db6", "streaming", Tags.NONE);
        turn(first, cluster);
        turn(second, Situations.standby());
        awaitAddresses("standbys", SECOND, "2001:db8::3");

        onLoop(second::close);

        awaitAddresses("standbys", "2001:db8::3");
    }

    @Test
    void thePrimaryTakesTheReadersOnlyIfNoStandbyIsFit() {
        Situations cluster = Situations.leader();
        standby(cluster, "n2", SECOND, "streaming", Tags.NONE);
        standby(cluster, "n3", "192.0.2.3", "streaming", Tags.NONE);
        turn(first, cluster);
        awaitAddresses("standbys", SECOND, "192.0.2.3");

        turn(first, cluster.change("n3", it -> it.withNoReaders(Optional.of(NoReaders.BEHIND))));
        awaitAddresses("standbys", SECOND);

        turn(first, cluster.change("n2", it -> it.withNoReaders(Optional.of(NoReaders.DIVERGED))));
        awaitAddresses("standbys", FIRST);
    }

    @Test
    void aMissingSliceIsNamedWithItsUsualCause() {
        SliceSettings settings =
                new SliceSettings(
                        new HostPort("127.0.0.1", port),
                        account,
                        "dropped",
                        Optional.empty(),
                        Optional.empty());

        assertThatThrownBy(() ->
                        onLoop(() ->
                                new SliceApi(vertx, settings, clock).read("dropped").mapEmpty()))
                .hasMessageContainingAll("dropped doesn't exist", "apply the chart again");
    }

    @Test
    void aHostNameIsRefused() {
        assertThatThrownBy(() -> member("shop-0"))
                .isInstanceOf(RefusedConfigException.class)
                .hasMessageContaining("postgresql.connect_address = shop-0");
    }

    private static void standby(
            Situations cluster, String name, String host, String state, Tags tags) {
        Member.Addresses at =
                new Member.Addresses(
                        Optional.of("postgres://" + host + ":5432/postgres"),
                        Optional.empty(),
                        Optional.empty());
        cluster.member(name, "replica", tags)
                .streams(name, Optional.of(state), 2)
                .change(
                        name,
                        old ->
                                new Member(
                                        old.name(),
                                        at,
                                        old.status(),
                                        old.wal(),
                                        tags,
                                        old.leaseId()));
    }

    private EndpointSlices member(String address) throws RefusedConfigException {
        return new EndpointSlices(
                vertx,
                new SliceSettings(
                        new HostPort("127.0.0.1", port),
                        account,
                        "primary",
                        Optional.of("standbys"),
                        Optional.empty()),
                address,
                clock);
    }

    /** Moves the situation and its lease to the real clock. */
    private void turn(EndpointSlices member, Situations situation) {
        Situation s = situation.get();
        long now = clock.nanos();
        Situation.Lease lease =
                new Situation.Lease(
                        s.lease().leaseId(),
                        OptionalLong.of(now),
                        OptionalLong.of(now + s.leaseLeft().toNanos()));
        onLoop(() -> {
            member.afterTurn(s.withNowNanos(now).withLease(lease));
            return Future.succeededFuture();
        });
    }

    private void onLoop(Supplier<Future<Void>> work) {
        Promise<Void> done = Promise.promise();
        clock.execute(() -> work.get().onComplete(done));
        done.future().toCompletionStage().toCompletableFuture().join();
    }

    private void assertFirstStays() {
        await().during(Duration.ofMillis(250))
                .untilAsserted(() -> assertThat(addresses("primary")).containsExactly(FIRST));
    }

    private List<String> addresses(String slice) {
        JsonObject stored = api.objects.get(SLICES + slice).orElseThrow();
        return stored.getJsonArray("endpoints", JsonArray.of()).stream()
                .map(endpoint -> ((JsonObject) endpoint).getJsonArray("addresses").getString(0))
                .toList();
    }

    private String primaryVersion() {
        return ApiObjects.versionOf(api.objects.get(SLICES + "primary").orElseThrow());
    }

    /** The next write to the primary's slice takes effect only when the result is run. */
    private CompletableFuture<Runnable> delayWrite() {
        CompletableFuture<Runnable> delayed = new CompletableFuture<>();
        api.writes =
                write -> {
                    if (!write.path.endsWith("primary") || !delayed.complete(write::complete)) {
                        write.complete();
                    }
                };
        return delayed;
    }

    private void awaitAddresses(String slice, String... addresses) {
        await().untilAsserted(() -> assertThat(addresses(slice)).containsExactly(addresses));
    }

    private static ConditionFactory await() {
        return Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .pollInterval(Duration.ofMillis(10));
    }
}
