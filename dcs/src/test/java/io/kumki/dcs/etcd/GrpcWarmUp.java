package io.kumki.dcs.etcd;

import static io.kumki.dcs.etcd.StoreTests.await;

import io.kumki.dcs.cluster.ClusterSettings.Timing;
import io.vertx.core.Vertx;
import java.time.Duration;

/** A JVM's first call loads gRPC. On a busy machine, that takes longer than a call may take. */
public final class GrpcWarmUp {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private static boolean warm;

    private GrpcWarmUp() {}

    /** Makes that first call, to an etcd of its own. */
    public static synchronized void once() {
        if (warm) {
            return;
        }
        warm = true;
        Vertx vertx = StoreTests.vertx();
        try (EtcdProcess etcd = EtcdProcess.single()) {
            EtcdClusterStore store = StoreTests.open(vertx, "warm-up", etcd.endpoints());
            store.configure(new Timing(PATIENCE.multipliedBy(3), PATIENCE, PATIENCE));
            long lease = StoreTests.lease(store).leaseId();
            await(store.acquireLeader(StoreTests.A, lease, StoreTests.ANY_REVISION));
            await(store.read());
            await(store.close());
        } finally {
            await(vertx.close());
        }
    }
}
