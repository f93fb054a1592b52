package io.kumki.restapi.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.Map;

/**
 * Meters whose values are copied from a snapshot before each scrape. A series that the snapshot no
 * longer has, such as that of a dropped slot, is removed from the registry.
 *
 * <p>Not thread-safe.
 */
final class SampledMeters {

    private record Key(String name, Tags tags) {}

    private final MeterRegistry registry;
    private final Map<Key, Meter> meters = new HashMap<>();
    private final Map<Key, Double> values = new HashMap<>();

    SampledMeters(MeterRegistry registry) {
        this.registry = registry;
    }

    /** Replaces all series by those that {@code sampler} sets. */
    void replaceAll(Runnable sampler) {
        values.clear();
        sampler.run();
        meters.forEach((key, meter) -> {
            if (!values.containsKey(key)) {
                registry.remove(meter);
            }
        });
        meters.keySet().retainAll(values.keySet());
    }

    void gauge(String name, String help, Number value, String... tags) {
        meters.computeIfAbsent(
                set(name, tags, value),
                key ->
                        Gauge.builder(name, key, this::value)
                                .description(help)
                                .tags(tags)
                                .register(registry));
    }

    void counter(String name, String help, Number value, String... tags) {
        meters.computeIfAbsent(
                set(name, tags, value),
                key ->
                        FunctionCounter.builder(name, key, this::value)
                                .description(help)
                                .tags(tags)
                                .register(registry));
    }

    private Key set(String name, String[] tags, Number value) {
        Key key = new Key(name, Tags.of(tags));
        values.put(key, value.doubleValue());
        return key;
    }

    private double value(Key key) {
        return values.getOrDefault(key, 0.0);
    }
}
