package io.kumki.restapi.metrics;

import io.kumki.restapi.NodeView;
import io.kumki.restapi.probes.Probes;
import io.vertx.core.buffer.Buffer;
import java.util.EnumMap;
import java.util.Map;

/**
 * Caches the metrics briefly, because writing them takes far longer than sending them.
 *
 * <p>A change of leadership or of the node's state invalidates the cache at once.
 *
 * <p>Used on one event loop.
 */
public final class MetricsBody {

    /** Much shorter than any usual scrape interval. */
    static final long KEPT_NANOS = 500_000_000;

    private final NodeView view;
    private final RestMeter meter;
    private final Map<MetricsFormat, Kept> kept = new EnumMap<>(MetricsFormat.class);
    private String lastAccept = "";
    private MetricsFormat lastFormat = MetricsFormat.wanted(lastAccept);

    private record Kept(Probes.Moment moment, long writtenNanos, Buffer bytes) {}

    public MetricsBody(NodeView view, RestMeter meter) {
        this.view = view;
        this.meter = meter;
    }

    /** Scrapers repeat the same {@code Accept} header, so the last one is kept. */
    public MetricsFormat formatFor(String accept) {
        if (!accept.equals(lastAccept)) {
            lastFormat = MetricsFormat.wanted(accept);
            lastAccept = accept;
        }
        return lastFormat;
    }

    public Buffer of(Probes probes, MetricsFormat format) {
        Kept now = kept.get(format);
        if (now == null
                || probes.nowNanos() - now.writtenNanos() > KEPT_NANOS
                || !now.moment().matches(probes)) {
            Buffer bytes = meter.registry().scrape(probes, view.loopMetrics(), format);
            now = new Kept(probes.moment(), probes.nowNanos(), bytes);
            kept.put(format, now);
        }
        return now.bytes();
    }
}
