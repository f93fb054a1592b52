package io.kumki.dcs.etcd;

import static io.kumki.dcs.etcd.StoreTests.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.OperatorStore.ServerHealth;
import io.kumki.dcs.TimeLimit;
import io.vertx.core.Vertx;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** A reload with another {@code etcd3.hosts}. Proxies give one etcd several addresses. */
class HostChangeIT {

    /** Longer than {@code retry_timeout}, within which every server has answered or failed. */
    private static final Duration DECIDED = Duration.ofSeconds(4);

    @Test
    void only_servers_that_answer_for_the_same_cluster_replace_the_old_ones() {
        Vertx vertx = StoreTests.vertx();
        try (EtcdProcess etcd = EtcdProcess.single();
                EtcdProcess other = EtcdProcess.single();
                UnreliableProxy old = new UnreliableProxy(etcd.endpoint(0));
                UnreliableProxy fresh = new UnreliableProxy(etcd.endpoint(0));
                UnreliableProxy late = new UnreliableProxy(etcd.endpoint(0))) {
            EtcdClusterStore store =
                    EtcdClusterStore.open(
                            vertx,
                            hosts(old.endpoint()),
                            ClusterPath.of("/service/", "a"),
                            System::nanoTime);
            store.configure(StoreTests.SHORT);
            late.cut(true);

            store.reconfigure(hosts(fresh.endpoint(), other.endpoint(0)));
            uses(store, DECIDED, old.endpoint());
            store.reconfigure(hosts(late.endpoint()));
            uses(store, DECIDED, old.endpoint());

            store.reconfigure(hosts(fresh.endpoint(), late.endpoint()));
            uses(store, Duration.ZERO, fresh.endpoint());
            old.cut(true);
            late.cut(false);
            uses(store, Duration.ZERO, fresh.endpoint(), late.endpoint());
            await(store.close());
        } finally {
            await(vertx.close());
        }
    }

    private static void uses(EtcdClusterStore store, Duration throughout, URI... servers) {
        Awaitility.await()
                .during(throughout)
                .atMost(TimeLimit.scaled(Duration.ofSeconds(40)))
                .untilAsserted(() ->
                        assertThat(await(store.checkHealth()).servers())
                                .extracting(ServerHealth::endpoint)
                                .map(URI::create)
                                .containsExactlyInAnyOrder(servers));
    }

    private static EtcdConfig hosts(URI... servers) {
        return new EtcdConfig(
                List.of(servers), Optional.empty(), EtcdConfig.Tls.NONE, false, Optional.empty());
    }
}
