package io.kumki.restapi.metrics;

import io.kumki.restapi.LoopTimings;
import io.kumki.restapi.NodeView;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The REST API's metrics about itself. They outlive each listener, and are usable from any thread.
 */
public final class RestMeter {

    /** Why the API closed a connection. */
    public enum Cut {
        /** It was silent for too long. */
        SILENT,
        /** It sent many requests without waiting for their answers. */
        PIPELINED,
        /** It made room for a newer one. */
        CROWDED,
        /** No other connection could be closed to make room for it. */
        REFUSED,
        /** Its TLS handshake made room for a newer one. */
        HANDSHAKE,
        /** It didn't read its events. */
        SLOW
    }

    private final MetricsRegistry registry;
    private final Meter.MeterProvider<Counter> cuts;
    private final Counter reopened;
    private final Counter prepared;
    private final Timer lag;
    private volatile int connections;
    private volatile int subscribers;
    private volatile int waiters;

    public RestMeter(NodeView view) {
        registry = new MetricsRegistry(view);
        MeterRegistry meters = registry.meters();
        cuts =
                Counter.builder("kumki.rest.connections.cut")
                        .description("Connections that the REST API closed, by reason")
                        .withRegistry(meters);
        List.of(Cut.values()).forEach(this::counter);
        reopened =
                Counter.builder("kumki.rest.reopened")
                        .description("How often the REST API failed its self-check and reopened")
                        .register(meters);
        prepared =
                Counter.builder("kumki.rest.prepared.answers")
                        .description("Probes answered below the HTTP layer")
                        .register(meters);
        lag = LoopTimings.eventLoopLag("rest", meters);
        Gauge.builder("kumki.rest.connections", () -> connections)
                .description("Open connections of the REST API")
                .register(meters);
        Gauge.builder("kumki.rest.event.subscribers", () -> subscribers)
                .description("Subscribers of /events")
                .register(meters);
        Gauge.builder("kumki.rest.waiting.reads", () -> waiters)
                .description("Requests that wait until this node has replayed a WAL position")
                .register(meters);
    }

    public MetricsRegistry registry() {
        return registry;
    }

    private Counter counter(Cut why) {
        return cuts.withTag("reason", why.name().toLowerCase(Locale.ROOT));
    }

    public void cut(Cut why) {
        counter(why).increment();
    }

    public SortedMap<Cut, Long> cuts() {
        SortedMap<Cut, Long> counts = new TreeMap<>();
        for (Cut why : Cut.values()) {
            counts.put(why, (long) counter(why).count());
        }
        return counts;
    }

    public void connections(int open) {
        connections = open;
    }

    public int connections() {
        return connections;
    }

    public void waiters(int now) {
        waiters = now;
    }

    public int waiters() {
        return waiters;
    }

    public void subscribers(int now) {
        subscribers = now;
    }

    public int subscribers() {
        return subscribers;
    }

    public void reopened() {
        reopened.increment();
    }

    public long timesReopened() {
        return (long) reopened.count();
    }

    /** Counts an answer of {@code FastProbes}. */
    public void answeredFromCache() {
        prepared.increment();
    }

    public long prepared() {
        return (long) prepared.count();
    }

    /** How late the event loop ran a task that was due. */
    public void lagged(long nanos) {
        lag.record(Duration.ofNanos(Math.max(0, nanos)));
    }

    /** Grows as long as the listener's thread runs its timer. */
    public long lagSamples() {
        return lag.count();
    }
}
