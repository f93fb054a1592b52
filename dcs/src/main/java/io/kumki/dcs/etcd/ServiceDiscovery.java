package io.kumki.dcs.etcd;

import io.kumki.dcs.etcd.EtcdConfig.Srv;
import io.vertx.core.Context;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import javax.naming.NamingException;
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
    private final Endpoints endpoints;
    private final LongSupplier nanoClock;
    private boolean running;
    private long endedNanos;
    private String lastProblem = "";

    ServiceDiscovery(Srv srv, Context context, Endpoints endpoints, LongSupplier nanoClock) {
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
        Thread.ofPlatform().daemon().name("etcd-srv").start(this::find);
    }

    /** On a thread of its own: a name server may take long. */
    private void find() {
        Runnable result;
        try {
            List<URI> found = ServiceRecords.find(srv);
            result = () -> found(found);
        } catch (NamingException | IllegalArgumentException e) {
            result = () -> failed(String.valueOf(e.getMessage()));
        }
        Runnable told = result;
        try {
            context.runOnContext(_ -> {
                running = false;
                endedNanos = nanoClock.getAsLong();
                told.run();
            });
        } catch (RejectedExecutionException closed) {
            // the process is ending, so the answer isn't needed
        }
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
