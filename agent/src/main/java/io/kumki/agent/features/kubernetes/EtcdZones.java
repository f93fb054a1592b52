package io.kumki.agent.features.kubernetes;

import io.kumki.agent.config.SliceSettings;
import io.kumki.agent.node.Companion;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterSetting;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.Site;
import io.kumki.ha.model.Situation;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the setting {@code etcd_sites} equal to the zones of etcd's pods, while this member leads
 * and has a site. Kubernetes writes each pod's zone into the EndpointSlices of its Services, so
 * this needs no access to the nodes. On the loop's context.
 */
public final class EtcdZones implements Companion {

    private static final Logger LOG = LoggerFactory.getLogger(EtcdZones.class);
    private static final String KEY = ClusterSetting.ETCD_SITES.key();

    /** A pod that moves needs about as long to join etcd again. */
    private static final Duration INTERVAL = Duration.ofSeconds(30);

    private final SliceApi api;
    private final String selector;
    private final BiFunction<Map<String, Object>, OptionalLong, Future<WriteOutcome>> putConfig;

    private OptionalLong beganNanos = OptionalLong.empty();
    private boolean failing;

    /**
     * @param settings must have {@link SliceSettings#etcdSelector}
     * @param putConfig writes the dynamic configuration if it still has that revision
     */
    public EtcdZones(
            Vertx vertx,
            SliceSettings settings,
            LoopClock clock,
            BiFunction<Map<String, Object>, OptionalLong, Future<WriteOutcome>> putConfig) {
        this.api = new SliceApi(vertx, settings, clock);
        this.selector = settings.etcdSelector().orElseThrow();
        this.putConfig = putConfig;
    }

    @Override
    public void afterTurn(Situation s) {
        var _ = update(s);
    }

    /** Logs its failure. After that or a conflict, the next interval tries again. */
    Future<Void> update(Situation s) {
        Optional<DynamicConfig> config = s.cluster().config().filter(c -> c.tooLarge().isEmpty());
        boolean due =
                beganNanos.isEmpty() || s.since(beganNanos.getAsLong()).compareTo(INTERVAL) >= 0;
        if (!due || !s.leads() || s.cluster().siteOf(s.me()).isEmpty() || config.isEmpty()) {
            return Future.succeededFuture();
        }
        beganNanos = OptionalLong.of(s.nowNanos());
        return api.zones(selector)
                .compose(zones -> write(config.get(), zones))
                .onSuccess(_ -> failing = false)
                .onFailure(this::report);
    }

    /** A server without a pod keeps its entry, because its volume is still there. */
    private Future<Void> write(DynamicConfig config, Map<String, Optional<Site>> zones) {
        Map<String, Object> stored = new TreeMap<>();
        if (config.values().get(KEY) instanceof Map<?, ?> entries) {
            entries.forEach((server, site) -> stored.put(String.valueOf(server), site));
        }
        Map<String, Object> sites = new TreeMap<>(stored);
        zones.forEach((pod, zone) ->
                zone.ifPresentOrElse(
                        site -> sites.put(pod, site.value()), () -> sites.remove(pod)));
        if (sites.equals(stored)) {
            return Future.succeededFuture();
        }
        Map<String, Object> values = new LinkedHashMap<>(config.values());
        values.put(KEY, sites);
        return putConfig
                .apply(values, OptionalLong.of(config.modRevision()))
                .onSuccess(outcome -> {
                    if (outcome.applied()) {
                        LOG.atInfo()
                                .addKeyValue("sites", sites)
                                .log("etcd_sites now has the zones of etcd's pods");
                    }
                })
                .mapEmpty();
    }

    private void report(Throwable failure) {
        if (!failing) {
            LOG.atWarn()
                    .addKeyValue("error", failure.toString())
                    .log(
                            "can't read the zones of etcd's pods, so etcd_sites may be outdated; check the API server, and that this account may list EndpointSlices");
        }
        failing = true;
    }
}
