package io.kumki.agent.features.health;

import io.kumki.common.background.Background;
import io.kumki.health.SelfTest;
import io.kumki.restapi.HealthControl.Freshness;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Repeats self-tests for a reader, each on a thread of its own, and remembers their results.
 * Without a reader, nothing runs. Thread-safe.
 */
final class Rechecks {

    /** Even an operator who asks for new results gets a pass of this age. */
    private static final Duration SHORTEST_LIFE = Duration.ofSeconds(5);

    /**
     * A test that applies now.
     *
     * @param inputs if they change, the earlier result doesn't count
     * @param passLife how long a pass is used again
     * @param failureLife the same for a failure
     * @param work returns one or more results
     */
    record Plan(
            SelfTest.Kind kind,
            String subject,
            List<?> inputs,
            Duration passLife,
            Duration failureLife,
            Callable<List<SelfTest>> work) {

        private String name() {
            return kind + " " + subject;
        }
    }

    private static final class Runs {
        final Plan plan;
        List<SelfTest> results = List.of();
        long resultNanos;
        boolean running;
        long startNanos;

        Runs(Plan plan) {
            this.plan = plan;
        }
    }

    private final LongSupplier nanoClock;
    private final Map<String, Runs> known = new TreeMap<>();

    Rechecks(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** Starts the tests that are due, and forgets those that no longer apply. Doesn't block. */
    synchronized void start(List<Plan> plans, Freshness freshness) {
        known.keySet().retainAll(plans.stream().map(Plan::name).toList());
        for (Plan plan : plans) {
            Runs runs = known.get(plan.name());
            if (runs == null || !runs.plan.inputs().equals(plan.inputs())) {
                runs = new Runs(plan);
                known.put(plan.name(), runs);
            }
            if (!runs.running && isDue(runs, freshness)) {
                run(runs, plan);
            }
        }
    }

    private boolean isDue(Runs runs, Freshness freshness) {
        boolean failed = runs.results.stream().anyMatch(test -> test.failure().isPresent());
        Duration life = failed ? runs.plan.failureLife() : runs.plan.passLife();
        Duration age = since(runs.resultNanos);
        return runs.results.isEmpty()
                || age.compareTo(life) >= 0
                || (freshness == Freshness.NEW && (failed || age.compareTo(SHORTEST_LIFE) >= 0));
    }

    private void run(Runs runs, Plan plan) {
        runs.running = true;
        runs.startNanos = nanoClock.getAsLong();
        Background.platform("self-test")
                .call(plan.work())
                .otherwise(failure ->
                        List.of(
                                SelfTest.failed(
                                        plan.kind(),
                                        plan.subject(),
                                        Objects.requireNonNullElse(
                                                failure.getMessage(), failure.toString()))))
                .onSuccess(results -> ended(runs, results));
    }

    private synchronized void ended(Runs runs, List<SelfTest> results) {
        runs.results = results;
        runs.resultNanos = runs.startNanos;
        runs.running = false;
        notifyAll();
    }

    /**
     * The newest results. It waits for a test only in the first {@code patience} of its run, so one
     * that hangs doesn't delay every reader.
     */
    synchronized List<SelfTest> results(Duration patience) throws InterruptedException {
        List<SelfTest> results = new ArrayList<>();
        for (Runs runs : List.copyOf(known.values())) {
            long end = runs.startNanos + patience.toNanos();
            while (runs.running && end - nanoClock.getAsLong() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, end - nanoClock.getAsLong());
            }
            results.addAll(aged(runs));
        }
        return results;
    }

    private List<SelfTest> aged(Runs runs) {
        Duration running = runs.running ? since(runs.startNanos) : Duration.ZERO;
        if (runs.results.isEmpty()) {
            return List.of(
                    new SelfTest(
                            runs.plan.kind(),
                            runs.plan.subject(),
                            Optional.empty(),
                            Optional.empty(),
                            running));
        }
        return runs.results.stream()
                .map(test ->
                        new SelfTest(
                                test.kind(),
                                test.subject(),
                                test.age().map(since(runs.resultNanos)::plus),
                                test.failure(),
                                running))
                .toList();
    }

    private Duration since(long nanos) {
        return Duration.ofNanos(nanoClock.getAsLong() - nanos);
    }
}
