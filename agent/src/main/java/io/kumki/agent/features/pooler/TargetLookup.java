package io.kumki.agent.features.pooler;

import io.kumki.agent.names.HostNames;
import io.kumki.agent.time.LoopClock;
import io.kumki.config.HostPort;
import java.math.BigInteger;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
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
    private final Supplier<Optional<String>> sidecar;
    private final Runnable changed;
    private boolean watching;
    private long doubtedNanos;
    private volatile boolean failing;

    /**
     * @param target empty while no pooler runs, which ends the watch
     * @param sidecar the host name of PgBouncer's container, if it has its own
     */
    TargetLookup(
            LoopClock clock,
            Supplier<Optional<Target>> target,
            Supplier<Optional<String>> sidecar,
            Runnable changed) {
        this.clock = clock;
        this.target = target;
        this.sidecar = sidecar;
        this.changed = changed;
    }

    void ensureWatching() {
        Optional<String> host =
                target.get()
                        .map(one -> one.address().host())
                        .filter(name -> !HostNames.isAddress(name));
        if (!watching && host.isPresent()) {
            watching = true;
            sidecar.get().ifPresent(HostNames::refresh);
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
        List<InetAddress> own = sidecar.get().flatMap(HostNames::last).orElse(List.of());
        return HostNames.last(named.address().host())
                .filter(_ -> failing)
                .map(known -> nearest(known, own).getHostAddress())
                .map(host -> new Target(named.member(), new HostPort(host, named.address().port())))
                .orElse(named);
    }

    /**
     * The server's address that shares the longest prefix with one of the sidecar's, or else its
     * first. The server's container may also be in a network that the sidecar can't reach.
     */
    static InetAddress nearest(List<InetAddress> server, List<InetAddress> sidecar) {
        List<InetAddress> own = sidecar.stream().filter(one -> !one.isLoopbackAddress()).toList();
        return server.stream()
                .max(Comparator.comparingInt(address -> sharedBits(address, own)))
                .orElseThrow();
    }

    private static int sharedBits(InetAddress address, List<InetAddress> others) {
        byte[] bytes = address.getAddress();
        return others.stream()
                .map(InetAddress::getAddress)
                .filter(other -> other.length == bytes.length)
                .map(other -> new BigInteger(1, other).xor(new BigInteger(1, bytes)))
                .mapToInt(difference -> bytes.length * Byte.SIZE - difference.bitLength())
                .max()
                .orElse(0);
    }
}
