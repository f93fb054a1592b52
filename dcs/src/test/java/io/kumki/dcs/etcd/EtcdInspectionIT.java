package io.kumki.dcs.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.EtcdMember.State;
import io.kumki.dcs.OperatorStore;
import io.vertx.core.Vertx;
import java.util.List;
import org.junit.jupiter.api.Test;

class EtcdInspectionIT {

    @Test
    void clusters_are_listed_and_a_dead_server_is_named() {
        Vertx vertx = Vertx.vertx();
        try (EtcdProcess etcd = EtcdProcess.three()) {
            for (String key :
                    List.of(
                            "service/a/members/config",
                            "service/b/1/initialize",
                            "service/c/d/config",
                            "service2/e/config")) {
                etcd.ctl("put", "/" + key, "{}");
            }
            int dead = (etcd.leader() + 1) % 3;
            etcd.kill(dead);
            OperatorStore store =
                    EtcdClusterStore.open(
                            vertx,
                            etcd.config(),
                            ClusterPath.of("/service/", "a"),
                            System::nanoTime);

            assertThat(store.readScopes().await())
                    .containsExactly(
                            new OperatorStore.Scope("a", false),
                            new OperatorStore.Scope("b", true),
                            new OperatorStore.Scope("c/d", false));
            OperatorStore.StoreHealth health = store.checkHealth().await();
            assertThat(health.voters()).isEqualTo(3);
            assertThat(health.servers())
                    .hasSize(3)
                    .filteredOn(server -> server.latency().isEmpty())
                    .extracting(OperatorStore.ServerHealth::endpoint)
                    .containsExactly(etcd.endpoint(dead).toString());
            assertThat(health.members())
                    .allMatch(member -> !member.name().isEmpty() && !member.hosts().isEmpty())
                    .extracting(EtcdMember::state)
                    .containsExactlyInAnyOrder(State.ANSWERS, State.ANSWERS, State.SILENT);
            store.close().await();
        } finally {
            vertx.close().await();
        }
    }
}
