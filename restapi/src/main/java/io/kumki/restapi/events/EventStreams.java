package io.kumki.restapi.events;

import io.kumki.restapi.CitusStatus;
import io.kumki.restapi.EventSource;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.documents.ClusterDocument;
import io.kumki.restapi.documents.StatusDocument;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Endpoint;
import io.kumki.restapi.http.ListenerThread;
import io.kumki.restapi.http.ListeningSocket;
import io.kumki.restapi.http.Refusal;
import io.kumki.restapi.metrics.RestMeter;
import io.kumki.restapi.probes.Probes;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The subscribers of {@code GET /events} at one listener. Each reads the {@link EventSource} as
 * fast as its connection allows, so nothing is queued for a slow one. A subscriber that stops
 * reading is disconnected. One that falls behind the journal gets the full state again.
 *
 * <p>Used on the listener's event loop, {@link #end} on any thread.
 */
public final class EventStreams {

    private static final Logger LOG = LoggerFactory.getLogger(EventStreams.class);

    /** Enough for dashboards and a few programs. A slow subscriber takes up to 64 kB of heap. */
    static final int LIMIT = 64;

    /** Proxies and browsers give up on connections that are silent for some tens of seconds. */
    static final Duration HEARTBEAT = Duration.ofSeconds(5);

    /** A subscriber that reads nothing for this long is disconnected. */
    static final Duration PATIENCE = Duration.ofSeconds(10);

    /** After this many events for one subscriber, the thread serves other connections. */
    private static final int BATCH_SIZE = 50;

    private static final String RECONNECT = "retry: 1000\n\n";
    private static final String BEAT = ": heartbeat\n\n";
    private static final long CHECK_MILLIS = 1_000;

    private final Vertx vertx;
    private final Context context;
    private final NodeView view;
    private final EventSource journal;
    private final InstantSource clock;
    private final RestMeter meter;
    private final Set<Subscriber> subscribers = new LinkedHashSet<>();
    private final AtomicBoolean due = new AtomicBoolean();
    private final Runnable listener = this::eventAdded;

    /** Runs only while there are subscribers. */
    private long checkTimer;

    public EventStreams(Vertx vertx, NodeView view, InstantSource clock, RestMeter meter) {
        this.vertx = vertx;
        this.context = vertx.getOrCreateContext();
        this.view = view;
        this.journal = view.events();
        this.clock = clock;
        this.meter = meter;
    }

    private static final class Subscriber {
        final HttpServerRequest request;
        long seen;
        boolean blocked;
        long blockedNanos;
        long writtenNanos;

        Subscriber(HttpServerRequest request) {
            this.request = request;
        }

        HttpServerResponse response() {
            return request.response();
        }
    }

    public void begin() {
        journal.listen(listener);
    }

    public void end() {
        journal.forget(listener);
    }

    /** {@code GET /events}. */
    public Future<Answer> subscribe(Endpoint.Call call) {
        if (subscribers.size() >= LIMIT) {
            throw Refusal.text(
                    503,
                    "too many subscribers of /events ("
                            + LIMIT
                            + "); close some of them, or ask another member");
        }
        return Future.succeededFuture(
                new Answer.Stream(
                        "text/event-stream",
                        Map.of("Cache-Control", "no-store", "X-Accel-Buffering", "no"),
                        request -> begin(request, journal.position(call.lastEventId()))));
    }

    private void begin(HttpServerRequest request, EventSource.Position position) {
        Subscriber subscriber = new Subscriber(request);
        if (subscribers.isEmpty()) {
            checkTimer = vertx.setPeriodic(CHECK_MILLIS, _ -> checkSubscribers());
        }
        subscribers.add(subscriber);
        meter.subscribers(subscribers.size());
        subscriber.response().closeHandler(_ -> remove(subscriber));
        // a disconnect is normal and isn't logged
        subscriber.response().exceptionHandler(_ -> remove(subscriber));
        write(subscriber, Buffer.buffer(RECONNECT));
        switch (position) {
            case EventSource.Position.After(long number) -> subscriber.seen = number;
            case EventSource.Position.Lost(String reason) -> reset(subscriber, reason);
        }
        sendPending(subscriber);
    }

    private void remove(Subscriber subscriber) {
        if (subscribers.remove(subscriber) && subscribers.isEmpty()) {
            vertx.cancelTimer(checkTimer);
        }
        meter.subscribers(subscribers.size());
    }

    /** Runs on the loop's thread, so it must neither block nor throw. */
    private void eventAdded() {
        if (due.compareAndSet(false, true)) {
            ListenerThread.run(
                    context,
                    () -> {
                        due.set(false);
                        List.copyOf(subscribers).forEach(this::sendPending);
                    });
        }
    }

    private void sendPending(Subscriber subscriber) {
        for (int i = 0; i < BATCH_SIZE; i++) {
            if (subscriber.seen >= journal.last() || !writable(subscriber)) {
                return;
            }
            Optional<Buffer> next = journal.wire(subscriber.seen + 1);
            if (next.isPresent()) {
                subscriber.seen++;
                write(subscriber, next.get());
            } else {
                reset(subscriber, "too-slow");
            }
        }
        context.runOnContext(_ -> sendPending(subscriber));
    }

    /** Whether the connection accepts more data. If not, sending resumes when it has drained. */
    private boolean writable(Subscriber subscriber) {
        if (!subscribers.contains(subscriber)) {
            return false;
        }
        if (!subscriber.response().writeQueueFull()) {
            return true;
        }
        if (!subscriber.blocked) {
            subscriber.blocked = true;
            subscriber.blockedNanos = view.nowNanos();
            subscriber
                    .response()
                    .drainHandler(_ -> {
                        subscriber.blocked = false;
                        sendPending(subscriber);
                    });
        }
        return false;
    }

    private void write(Subscriber subscriber, Buffer bytes) {
        subscriber.writtenNanos = view.nowNanos();
        subscriber
                .response()
                .write(bytes)
                .onFailure(failure ->
                        LOG.atDebug()
                                .addKeyValue("client", subscriber.request.remoteAddress())
                                .addKeyValue("error", failure.toString())
                                .log("subscriber left"));
    }

    /**
     * Sends the full state. The snapshot is at least as new as the event number, so later events
     * may repeat a change but never miss one.
     */
    private void reset(Subscriber subscriber, String reason) {
        subscriber.seen = journal.last();
        Probes probes = Probes.of(view);
        NodeSnapshot node = probes.node();
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("reason", reason);
        fields.put("patroni", StatusDocument.withLease(probes));
        fields.put(
                "cluster",
                probes.cluster()
                        .map(cluster ->
                                ClusterDocument.of(
                                        cluster,
                                        node.settings(),
                                        node.scope(),
                                        probes.citus().map(CitusStatus::group)))
                        .orElse(null));
        write(subscriber, journal.text(subscriber.seen, clock.instant(), "reset", fields));
    }

    private void checkSubscribers() {
        long now = view.nowNanos();
        for (Subscriber subscriber : List.copyOf(subscribers)) {
            if (subscriber.blocked && now - subscriber.blockedNanos > PATIENCE.toNanos()) {
                meter.cut(RestMeter.Cut.SLOW);
                remove(subscriber);
                ListeningSocket.cut(subscriber.request.connection());
            } else if (now - subscriber.writtenNanos >= HEARTBEAT.toNanos()
                    && writable(subscriber)) {
                write(subscriber, Buffer.buffer(BEAT));
            }
        }
    }
}
