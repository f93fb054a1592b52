package io.kumki.agent.features.pooler;

import io.kumki.agent.names.HostNames;
import io.kumki.agent.time.LoopClock;
import io.kumki.config.HostPort;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives PgBouncer the last address of its server while the name server fails, because PgBouncer
 * forgets it. On the loop's context.
 */
final class TargetLookup {
    private static final Logger LOG = LoggerFactory.getLogger(TargetLookup.class);

    /** PgBouncer remembers an address for 2 s, and then waits 3 s for a connection. */
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** Each change replaces the server connections, so a slow name server mustn't cause many. */
    private static final Duration CALM = Duration.ofMinutes(1);

    private final LoopClock clock;
    private final Supplier<Optional<Target>> target;
    private final Runnable changed;
    private boolean watching;
    private long doubtedNanos;
    private volatile boolean failing;

    /**
     * @param target empty while no pooler runs, which ends the watch
     */
    TargetLookup(LoopClock clock, Supplier<Optional<Target>> target, Runnable changed) {
        this.clock = clock;
        this.target = target;
        this.changed = changed;
    }

    void ensureWatching() {
        Optional<String> host =
                target.get()
                        .map(one -> one.address().host())
                        .filter(name -> !HostNames.isAddress(name));
        if (!watching && host.isPresent()) {
            watching = true;
            clock.schedule(
                    INTERVAL,
                    () ->
                            HostNames.refresh(host.get())
                                    .onComplete(_ -> clock.execute(() -> judge(host.get()))));
        }
    }

    private void judge(String host) {
        watching = false;
        boolean doubt = HostNames.inDoubt(host);
        if (doubt) {
            doubtedNanos = clock.nanos();
        }
        if (failing != (doubt || (failing && clock.nanos() - doubtedNanos < CALM.toNanos()))) {
            failing = !failing;
            LOG.atInfo()
                    .addKeyValue("host", host)
                    .log(
                            failing
                                    ? "the name server is slow or fails, so the pooler may use its server's last address"
                                    : "the name server answers again, so the pooler uses its server's name");
            changed.run();
        }
        ensureWatching();
    }

    /** Where PgBouncer must connect to. On any thread. */
    Target reachable(Target named) {
        return HostNames.last(named.address().host())
                .filter(_ -> failing)
                .map(known ->
                        new Target(
                                named.member(),
                                new HostPort(
                                        known.getFirst().getHostAddress(), named.address().port())))
                .orElse(named);
    }
}
