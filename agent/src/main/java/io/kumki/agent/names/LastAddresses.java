package io.kumki.agent.names;

import io.kumki.agent.time.Deadline;
import io.kumki.common.background.Background;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers with a host's last addresses while its lookup is slow, or its name server fails. A name
 * that the server denies is forgotten, because another container may get its address. Thread-safe.
 */
final class LastAddresses {
    private static final Logger LOG = LoggerFactory.getLogger(LastAddresses.class);

    /** A name server that works answers sooner. */
    private static final Duration PATIENCE = Duration.ofMillis(200);

    /** The resolver has lost a packet, or given up. */
    private static final Duration SLOW = Duration.ofSeconds(1);

    /** Far more than the members and etcd servers of a cluster. */
    private static final int MOST = 4_096;

    private record Lookup(CompletableFuture<List<InetAddress>> result, Deadline patience) {}

    private final Map<String, List<InetAddress>> known = new ConcurrentHashMap<>();
    private final Map<String, Lookup> running = new ConcurrentHashMap<>();
    private final Map<String, Boolean> failing = new ConcurrentHashMap<>();
    private final Predicate<String> denied;

    /**
     * @param denied whether DNS denies a host whose lookup has failed; may block
     */
    LastAddresses(Predicate<String> denied) {
        this.denied = denied;
    }

    /** Blocks until the lookup ends only if the host has no last address. */
    List<InetAddress> of(String host, Callable<List<InetAddress>> resolver)
            throws UnknownHostException {
        Lookup fresh =
                new Lookup(
                        new CompletableFuture<>(),
                        Deadline.in(failing.containsKey(host) ? Duration.ZERO : PATIENCE));
        Lookup lookup = running.computeIfAbsent(host, _ -> fresh);
        if (lookup.equals(fresh)) {
            start(host, resolver, fresh);
        }
        try {
            return known.containsKey(host)
                    ? lookup.result().get(lookup.patience().left().toNanos(), TimeUnit.NANOSECONDS)
                    : lookup.result().get();
        } catch (ExecutionException | TimeoutException e) {
            return last(host).orElseThrow(() -> unknown(host, e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw unknown(host, e);
        }
    }

    /** Doesn't block. */
    Optional<List<InetAddress>> last(String host) {
        return Optional.ofNullable(known.get(host));
    }

    /** Whether the last addresses may be outdated. Doesn't block. */
    boolean inDoubt(String host) {
        Lookup lookup = running.get(host);
        return failing.containsKey(host) || lookup != null && lookup.patience().passed();
    }

    private void start(String host, Callable<List<InetAddress>> resolver, Lookup lookup) {
        Background.platform("name-lookup")
                .call(() -> lookUp(host, resolver, lookup.patience()))
                .onComplete(result -> {
                    running.remove(host);
                    if (result.succeeded()) {
                        lookup.result().complete(result.result());
                    } else {
                        lookup.result().completeExceptionally(result.cause());
                    }
                });
    }

    private List<InetAddress> lookUp(
            String host, Callable<List<InetAddress>> resolver, Deadline begun) throws Exception {
        try {
            List<InetAddress> addresses = resolver.call();
            found(host, addresses);
            if (begun.elapsed().compareTo(SLOW) > 0) {
                warnOnce(host, begun.elapsed());
            } else if (failing.remove(host) != null) {
                LOG.atInfo().addKeyValue("host", host).log("the name server answers again");
            }
            return addresses;
        } catch (UnknownHostException e) {
            if (known.containsKey(host) && !denied.test(host)) {
                warnOnce(host, begun.elapsed());
            } else {
                known.remove(host);
                failing.remove(host);
            }
            throw e;
        }
    }

    private void found(String host, List<InetAddress> addresses) {
        if (known.size() >= MOST) {
            known.clear();
        }
        known.put(host, addresses);
    }

    private void warnOnce(String host, Duration took) {
        if (failing.put(host, true) == null) {
            LOG.atWarn()
                    .addKeyValue("host", host)
                    .addKeyValue("tookMs", took.toMillis())
                    .log(
                            "a lookup is slow or gets no answer, so the host's last address stays in use; check the name server");
        }
    }

    private static UnknownHostException unknown(String host, Exception failure) {
        if (failure.getCause() instanceof UnknownHostException own) {
            return own;
        }
        UnknownHostException unknown = new UnknownHostException(host);
        unknown.initCause(failure);
        return unknown;
    }
}
