package io.kumki.ha.procedure;

import java.util.Map;

/**
 * How a job of a procedure ended.
 *
 * @param text for the operator
 * @param values to be added to the run
 */
public record JobResult(boolean ok, String text, Map<String, String> values) {
    public JobResult {
        values = Map.copyOf(values);
    }

    public static JobResult done(String text) {
        return new JobResult(true, text, Map.of());
    }

    public static JobResult failed(String why) {
        return new JobResult(false, why, Map.of());
    }
}
