package io.kumki.restapi.routes;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.http.ListenerThread;
import io.kumki.restapi.http.Refusal;
import io.kumki.restapi.metrics.RestMeter;
import io.kumki.restapi.probes.ReadYourWrites;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerResponse;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The requests that wait until this node has replayed a WAL position. One poll of the server serves
 * all of them. A poll that hangs doesn't delay their timeouts.
 *
 * <p>Used on the listener's event loop.
 */
public final class ReplayWaiters {

    /** Each holds a connection that is exempt from the idle timeout. */
    static final int LIMIT = 200;

    /** The polling interval, and thus the longest needless wait of a read. */
    static final Duration PAUSE = Duration.ofMillis(5);

    /** The polling interval while the server is starting or down. */
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(200);

    private final Vertx own;
    private final Context context;
    private final NodeView view;
    private final RestMeter meter;
    private final Set<Waiter> waiters = new LinkedHashSet<>();
    private boolean polling;

    public ReplayWaiters(Vertx own, NodeView view, RestMeter meter) {
        this.own = own;
        this.context = own.getOrCreateContext();
        this.view = view;
        this.meter = meter;
    }

    private record Waiter(Lsn position, Promise<Boolean> reached) {}

    /**
     * Whether the position was reached in time; false as soon as the client disconnects.
     *
     * @throws Refusal 503, if too many requests are waiting
     */
    Future<Boolean> await(ReadYourWrites request, HttpServerResponse response) {
        if (reached(request.position(), known(view.snapshot()))) {
            return Future.succeededFuture(true);
        }
        if (request.limit().isZero()) {
            return Future.succeededFuture(false);
        }
        if (waiters.size() >= LIMIT) {
            throw Refusal.text(
                    503,
                    "too many requests wait for a position ("
                            + LIMIT
                            + "); read from the primary, or from another standby");
        }
        Waiter waiter = new Waiter(request.position(), Promise.promise());
        waiters.add(waiter);
        meter.waiters(waiters.size());
        long timer =
                own.setTimer(request.limit().toMillis(), _ -> waiter.reached().tryComplete(false));
        response.closeHandler(_ -> waiter.reached().tryComplete(false));
        if (!polling) {
            poll();
        }
        return waiter.reached()
                .future()
                .onComplete(_ -> {
                    own.cancelTimer(timer);
                    waiters.remove(waiter);
                    meter.waiters(waiters.size());
                });
    }

    private void poll() {
        polling = true;
        Future.succeededFuture()
                .compose(_ -> view.walPosition())
                .otherwise(_ -> Optional.empty()) // the next poll tries again
                .onSuccess(position -> ListenerThread.run(context, () -> polled(position)));
    }

    private void polled(Optional<Lsn> position) {
        for (Waiter waiter : List.copyOf(waiters)) {
            if (reached(waiter.position(), position)) {
                waiter.reached().tryComplete(true);
            }
        }
        if (waiters.isEmpty()) {
            polling = false;
            return;
        }
        Duration pause = position.isPresent() ? PAUSE : PAUSE_AFTER_FAILURE;
        own.setTimer(
                pause.toMillis(),
                _ -> {
                    if (waiters.isEmpty()) {
                        polling = false;
                    } else {
                        poll();
                    }
                });
    }

    private static boolean reached(Lsn wanted, Optional<Lsn> position) {
        return position.filter(now -> now.compareTo(wanted) >= 0).isPresent();
    }

    private static Optional<Lsn> known(NodeSnapshot node) {
        return node.server()
                .answer()
                .flatMap(answer ->
                        switch (answer.wal()) {
                            case NodeSnapshot.Wal.Primary(Lsn location) -> Optional.of(location);
                            case NodeSnapshot.Wal.Standby standby -> standby.replayed();
                        });
    }
}
