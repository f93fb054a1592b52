package io.kumki.restapi.metrics;

import io.kumki.restapi.LoopMetrics;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.probes.Probes;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.jvm.ClassLoaderMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.netty4.NettyEventExecutorMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.VertxInternal;
import java.util.List;

/** The node's Prometheus registry. It outlives each listener, and is usable from any thread. */
public final class MetricsRegistry {

    private final PrometheusMeterRegistry registry =
            new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final KumkiMetrics sampled = new KumkiMetrics(registry);
    private final CertificateMetrics certificates;
    private final HealthMetrics health;
    private boolean jvmBound;

    /** Every series gets the labels {@code scope} and {@code name}. */
    MetricsRegistry(NodeView view) {
        certificates = new CertificateMetrics(registry, view);
        registry.config()
                .meterFilter(MeterFilter.renameTag("netty", "name", "thread"))
                .meterFilter(MeterFilter.deny(MetricsRegistry::isUnneeded))
                .commonTags("scope", view.snapshot().scope(), "name", view.snapshot().name());
        view.loopMetrics().timings().bindTo(registry);
        health = new HealthMetrics(registry, view);
    }

    /**
     * The machine's load is a node exporter's job, and thread states omit virtual threads. Both are
     * slow to read. The agent maps no files.
     */
    private static boolean isUnneeded(Meter.Id id) {
        String name = id.getName();
        return name.startsWith("system.")
                || name.equals("jvm.threads.states")
                || name.startsWith("jvm.buffer.") && !"direct".equals(id.getTag("id"));
    }

    MeterRegistry meters() {
        return registry;
    }

    /** Reports the pending tasks of the event loops of a Vert.x instance. */
    public void bindEventLoops(Vertx vertx) {
        new NettyEventExecutorMetrics(((VertxInternal) vertx).nettyEventLoopGroup())
                .bindTo(registry);
    }

    /** The body of {@code GET /metrics}. */
    synchronized Buffer scrape(Probes probes, LoopMetrics loop, MetricsFormat format) {
        if (!jvmBound) { // at the first scrape, because loading JMX would delay the agent's start
            jvmBound = true;
            List.of(
                            new JvmMemoryMetrics(),
                            new JvmThreadMetrics(),
                            new ClassLoaderMetrics(),
                            new ProcessorMetrics(),
                            new UptimeMetrics(),
                            new FileDescriptorMetrics())
                    .forEach(binder -> binder.bindTo(registry));
        }
        health.update(probes);
        sampled.update(probes, loop);
        certificates.update();
        return Buffer.buffer(
                PatroniMetrics.write(probes, format) + registry.scrape(format.contentType()));
    }
}
