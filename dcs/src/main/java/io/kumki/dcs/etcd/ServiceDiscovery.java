package io.kumki.dcs.etcd;

import io.kumki.common.background.Background;
import io.kumki.dcs.etcd.EtcdConfig.Srv;
import io.vertx.core.Context;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the configured endpoints from DNS SRV records: at the start, and when no endpoint gave an
 * answer. Used only on the store's context.
 */
final class ServiceDiscovery {

    private static final Logger LOG = LoggerFactory.getLogger(ServiceDiscovery.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final Srv srv;
    private final Context context;
    private final EtcdEndpoints endpoints;
    private final LongSupplier nanoClock;
    private boolean running;
    private long endedNanos;
    private String lastProblem = "";

    ServiceDiscovery(Srv srv, Context context, EtcdEndpoints endpoints, LongSupplier nanoClock) {
        this.srv = srv;
        this.context = context;
        this.endpoints = endpoints;
        this.nanoClock = nanoClock;
        this.endedNanos = nanoClock.getAsLong() - INTERVAL.toNanos();
    }

    void lookUp() {
        if (running || nanoClock.getAsLong() - endedNanos < INTERVAL.toNanos()) {
            return;
        }
        running = true;
        Background.platform("etcd-srv")
                .call(() -> ServiceRecords.find(srv), Names.on(context))
                .onComplete(result -> {
                    running = false;
                    endedNanos = nanoClock.getAsLong();
                    if (result.succeeded()) {
                        found(result.result());
                    } else {
                        failed(EtcdCalls.text(result.cause()));
                    }
                });
    }

    private void found(List<URI> found) {
        lastProblem = "";
        endpoints.configure(found);
    }

    private void failed(String problem) {
        if (!problem.equals(lastProblem)) {
            lastProblem = problem;
            LOG.atWarn()
                    .addKeyValue("domain", srv.domain())
                    .addKeyValue("error", problem)
                    .log("etcd's members can't be looked up in DNS");
        }
    }
}
