package io.kumki.restapi.routes;

import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.restapi.NodeControl;
import io.kumki.restapi.NodeView;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.function.Predicate;

/**
 * Looks for the result of a write that etcd didn't confirm. The store sends an unconditional write
 * only once and waits briefly, so a slow etcd often applies it without a confirmation.
 */
final class ReadBack {

    /** Short enough that the client still waits for the answer. */
    private static final Duration LIMIT = Duration.ofSeconds(3);

    private static final long PAUSE_MILLIS = 100;

    private final Vertx vertx;
    private final NodeView view;
    private final NodeControl control;

    ReadBack(Vertx vertx, NodeView view, NodeControl control) {
        this.vertx = vertx;
        this.view = view;
        this.control = control;
    }

    /** Whether the write is confirmed or found. If it isn't, it may still be applied later. */
    Future<Boolean> applied(WriteOutcome outcome, Predicate<ClusterView> stored) {
        return outcome instanceof WriteOutcome.Unknown
                ? poll(stored, view.nowNanos() + LIMIT.toNanos()).otherwise(false)
                : Future.succeededFuture(outcome.applied());
    }

    private Future<Boolean> poll(Predicate<ClusterView> stored, long deadlineNanos) {
        return control.readCluster()
                .map(stored::test)
                .compose(found ->
                        found || view.nowNanos() - deadlineNanos >= 0
                                ? Future.succeededFuture(found)
                                : vertx.timer(PAUSE_MILLIS)
                                        .compose(_ -> poll(stored, deadlineNanos)));
    }
}
