package io.kumki.restapi;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The timers of the agent's loop. They record nothing until they are bound to a registry, which the
 * REST API does when it starts. Usable from any thread.
 */
public final class LoopTimings implements MeterBinder {

    private record Timers(
            Timer turns,
            Timer leaseBudget,
            Timer lag,
            Meter.MeterProvider<Timer> storeRequests,
            Map<String, Timer> byRequest,
            Meter.MeterProvider<Timer> failoverPhases) {}

    /** The meters of an empty composite registry do nothing. */
    private volatile Timers timers = timers(new CompositeMeterRegistry());

    private volatile OptionalLong lastRenewalNanos = OptionalLong.empty();

    /** Registers every series, so that Prometheus sees its first increase. */
    @Override
    public void bindTo(MeterRegistry registry) {
        timers = timers(registry);
        List.of("read", "renew").forEach(this::storeRequest);
        List.of("detected", "elected", "promoted", "writable").forEach(this::failoverPhase);
    }

    private static Timers timers(MeterRegistry meters) {
        return new Timers(
                histogram("kumki.loop.turn", 0.005, 0.02, 0.1, 0.5, 1, 2, 5, 10, 30)
                        .description("Duration of loop iterations")
                        .register(meters),
                histogram("kumki.lease.budget", 1, 2, 5, 8, 10, 15, 20, 25, 30, 60)
                        .description("Time left on the lease when the leader sent a renewal")
                        .register(meters),
                eventLoopLag("ha", meters),
                histogram(
                                "kumki.store.request",
                                0.005,
                                0.01,
                                0.025,
                                0.05,
                                0.1,
                                0.25,
                                0.5,
                                1,
                                2.5,
                                5,
                                10)
                        .description("Duration of the loop's etcd requests, including failed ones")
                        .withRegistry(meters),
                new ConcurrentHashMap<>(),
                histogram("kumki.failover.phase", 0.1, 0.25, 0.5, 1, 2, 3, 5, 10, 20, 30, 60)
                        .description(
                                "Time until the loss of a leader was detected, and from then until"
                                        + " this member was elected, promoted and writable")
                        .withRegistry(meters));
    }

    public Timer turns() {
        return timers.turns();
    }

    public Timer leaseBudget() {
        return timers.leaseBudget();
    }

    public Timer lag() {
        return timers.lag();
    }

    public Timer storeRequest(String request) {
        Timers bound = timers;
        return bound.byRequest()
                .computeIfAbsent(request, _ -> bound.storeRequests().withTag("request", request));
    }

    public Timer failoverPhase(String phase) {
        return timers.failoverPhases().withTag("phase", phase);
    }

    /** Notes when the last successful renewal was sent (monotonic); empty without a lease. */
    public void renewed(OptionalLong sentNanos) {
        lastRenewalNanos = sentNanos;
    }

    public OptionalLong lastRenewalNanos() {
        return lastRenewalNanos;
    }

    public static Timer eventLoopLag(String loop, MeterRegistry registry) {
        return histogram("kumki.event.loop.lag", 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5)
                .description("How late an event loop ran a task that was due")
                .tag("loop", loop)
                .register(registry);
    }

    private static Timer.Builder histogram(String name, double... boundsSeconds) {
        Duration[] bounds =
                Arrays.stream(boundsSeconds)
                        .mapToObj(seconds -> Duration.ofMillis(Math.round(seconds * 1000)))
                        .toArray(Duration[]::new);
        return Timer.builder(name).serviceLevelObjectives(bounds);
    }
}
