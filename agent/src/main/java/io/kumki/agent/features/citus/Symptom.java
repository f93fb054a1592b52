package io.kumki.agent.features.citus;

import java.time.Duration;

/**
 * A state that is a problem once it has lasted for {@code patience}.
 *
 * @param problem with its remedy. It stays the same while the state does
 * @param error may differ from one look to the next, or be empty
 */
record Symptom(String problem, String error, Duration patience) {

    String text() {
        return error.isEmpty() ? problem : problem + " (" + error + ")";
    }
}
