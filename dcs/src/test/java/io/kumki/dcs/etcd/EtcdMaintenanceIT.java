package io.kumki.dcs.etcd;

import static io.kumki.dcs.etcd.StoreTests.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.ClusterStore;
import io.kumki.dcs.FreePort;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.etcd.EtcdProcess.Version;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A running client keeps its leader key while operators work on etcd, in each version of etcd. */
class EtcdMaintenanceIT {
    private final Vertx vertx = StoreTests.vertx();

    @SuppressWarnings("NullAway.Init") // each test opens it
    private EtcdClusterStore store;

    private long lease;

    @AfterEach
    void end() {
        if (store != null) {
            await(store.close());
        }
        await(vertx.close());
    }

    @ParameterizedTest
    @EnumSource
    void a_restore_after_several_restarts(Version version) {
        try (EtcdProcess etcd = version.single()) {
            lead(StoreTests.open(vertx, "shop", etcd.endpoints()));
            Path backup = etcd.backup();
            for (int restart = 0; restart < 3; restart++) { // each begins another raft term
                etcd.kill(0);
                etcd.restart(0);
            }
            await(store.read());
            StoreTests.watch(store);

            etcd.kill(0);
            etcd.restore(backup);

            assertStillLeads();
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_member_that_is_replaced_through_a_learner(Version version) {
        try (EtcdProcess etcd = version.single();
                EtcdProcess.Learner learner = etcd.addLearner()) {
            store = StoreTests.open(vertx, "shop", List.of(learner.endpoint(), etcd.endpoint(0)));
            assertWrites(); // although the learner is asked first and refuses
            assertThat(store.describe()).startsWith("etcd at " + etcd.endpoint(0));
            lead(store);
            List<ClusterStore.Change> changes = StoreTests.watch(store);

            learner.promote();
            assertStillLeads();
            learner.replaceFirstMember();

            assertStillLeads();
            assertThat(store.describe()).startsWith("etcd at " + learner.endpoint());
            changes.clear();
            Awaitility.await()
                    .atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> {
                        assertWrites();
                        assertThat(changes).contains(ClusterStore.Change.CONFIG);
                    });
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_new_address_behind_the_name_whose_first_connection_stays_silent(Version version) {
        AtomicReference<InetAddress> address =
                new AtomicReference<>(InetAddress.ofLiteral("127.0.0.2"));
        int port = FreePort.next();
        EtcdConfig named =
                new EtcdConfig(
                        List.of(URI.create("http://etcd:" + port)),
                        Optional.empty(),
                        EtcdConfig.Tls.NONE,
                        false,
                        Optional.empty());
        try (EtcdProcess etcd = version.single()) {
            try (var _ = new UnreliableProxy(etcd.endpoint(0), address.get(), port)) {
                lead(
                        EtcdClusterStore.open(
                                vertx,
                                named,
                                ClusterPath.of("service", "shop"),
                                System::nanoTime,
                                _ -> (_, answer) -> answer.accept(List.of(address.get()))));
            }
            InetAddress next = InetAddress.ofLiteral("127.0.0.3");
            try (var moved = new UnreliableProxy(etcd.endpoint(0), next, port)) {
                moved.hold(1);
                address.set(next);

                assertStillLeads();
            }
        }
    }

    private void lead(EtcdClusterStore opened) {
        store = opened;
        store.configure(
                new ClusterSettings.Timing(
                        Duration.ofSeconds(60), Duration.ofSeconds(10), Duration.ofSeconds(20)));
        lease = StoreTests.lease(store).leaseId();
        assertThat(await(store.acquireLeader(StoreTests.A, lease, StoreTests.ANY_REVISION)))
                .isInstanceOf(WriteOutcome.Applied.class);
    }

    private void assertStillLeads() {
        assertThat(await(store.refreshLease(OptionalLong.of(lease))).leaseId()).isEqualTo(lease);
        assertThat(await(store.read()).leader()).contains(StoreTests.A);
        assertWrites();
    }

    private void assertWrites() {
        assertThat(await(store.putConfig(Map.of("ttl", 30), OptionalLong.empty())))
                .isInstanceOf(WriteOutcome.Applied.class);
    }
}
