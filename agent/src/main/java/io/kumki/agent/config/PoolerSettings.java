package io.kumki.agent.config;

import io.kumki.dcs.config.HostPort;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The {@code pgbouncer} section. Its text shows no secret.
 *
 * @param listen leads to the primary
 * @param standbyListen leads to the local server
 * @param holdTimeout zero if clients are never held
 * @param parameters for PgBouncer's own file, including the mode and the sizes
 */
public record PoolerSettings(
        String program,
        HostPort listen,
        Optional<HostPort> standbyListen,
        Duration drainTimeout,
        Duration holdTimeout,
        Optional<String> authPassword,
        SortedMap<String, String> parameters) {

    public PoolerSettings {
        parameters = Collections.unmodifiableSortedMap(new TreeMap<>(parameters));
    }

    public boolean holds() {
        return holdTimeout.isPositive();
    }

    @Override
    public String toString() {
        return "PoolerSettings[listen=" + listen + "]";
    }
}
