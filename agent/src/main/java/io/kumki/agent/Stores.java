package io.kumki.agent;

import io.kumki.agent.config.NodeConfig;
import io.kumki.dcs.etcd.ClusterPath;
import io.kumki.dcs.etcd.EtcdClusterStore;
import io.vertx.core.Vertx;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Opens the store that a node's configuration names. */
final class Stores {

    private Stores() {}

    /** For a trial, which writes no file and so pins no certificate. */
    static EtcdClusterStore etcd(Vertx vertx, NodeConfig node, LongSupplier nanoClock) {
        return EtcdClusterStore.open(vertx, node.etcd().toConfig(), path(node), nanoClock);
    }

    /** Reads from etcd once, and returns why that failed. It blocks. */
    static Optional<String> tryEtcd(NodeConfig node) {
        Vertx vertx = AgentProcess.vertx();
        try {
            EtcdClusterStore store = etcd(vertx, node, System::nanoTime);
            return store.readLeaderChanges()
                    .map(Optional.<String>empty())
                    .otherwise(failure -> Optional.of(String.valueOf(failure.getMessage())))
                    .eventually(store::close)
                    .await();
        } finally {
            vertx.close().await();
        }
    }

    static ClusterPath path(NodeConfig node) {
        return new ClusterPath(
                node.namespace(),
                node.scope(),
                node.citus().map(citus -> Integer.toString(citus.group())));
    }
}
