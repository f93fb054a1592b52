package io.kumki.agent.features.citus;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What the inspections have seen so far. Pure.
 *
 * @param sinceNanos when each symptom was first seen without a break
 * @param lasting the texts of those that had outlasted their patience
 * @param seenNanos of the last inspection, or when the first one became due
 */
record Symptoms(Map<String, Long> sinceNanos, List<String> lasting, long seenNanos) {

    /** An older result is no evidence. */
    private static final Duration LIFE = Duration.ofMinutes(2);

    static Symptoms none(long nowNanos) {
        return new Symptoms(Map.of(), List.of(), nowNanos);
    }

    Symptoms after(List<Symptom> seen, long nowNanos) {
        Map<String, Long> since = new TreeMap<>();
        List<String> texts = new ArrayList<>();
        for (Symptom symptom : seen) {
            long began = sinceNanos.getOrDefault(symptom.problem(), nowNanos);
            since.put(symptom.problem(), began);
            if (nowNanos - began >= symptom.patience().toNanos()) {
                texts.add(symptom.text());
            }
        }
        return new Symptoms(since, List.copyOf(texts), nowNanos);
    }

    boolean any() {
        return !sinceNanos.isEmpty();
    }

    List<String> problems(long nowNanos) {
        return nowNanos - seenNanos > LIFE.toNanos()
                ? List.of("the groups haven't been checked for two minutes. Read this member's log")
                : lasting;
    }
}
