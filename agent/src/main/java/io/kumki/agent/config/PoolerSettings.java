package io.kumki.agent.config;

import io.kumki.config.HostPort;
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
 * @param sidecar the host name of the container that runs the pooler of {@code listen}
 * @param holdTimeout zero if clients are never held
 * @param parameters for PgBouncer's own file, including the mode and the sizes
 */
public record PoolerSettings(
        String program,
        HostPort listen,
        Optional<HostPort> standbyListen,
        Optional<String> sidecar,
        Duration drainTimeout,
        Duration holdTimeout,
        Optional<String> authPassword,
        SortedMap<String, String> parameters) {

    public PoolerSettings {
        parameters = Collections.unmodifiableSortedMap(new TreeMap<>(parameters));
    }

    /** Where the agent reaches the port to the primary. */
    public HostPort address() {
        return new HostPort(sidecar.orElse(listen.host()), listen.port());
    }

    public boolean holds() {
        return holdTimeout.isPositive();
    }

    /** Whether a client's next transaction may run in another session of the server. */
    public boolean sharesSessions() {
        return !"session".equals(parameters.get("pool_mode"));
    }

    /** Whether the server's session is reset after each transaction. */
    public boolean resetsSessions() {
        return sharesSessions()
                && !"0".equals(parameters.get("server_reset_query_always"))
                && !"".equals(parameters.get("server_reset_query"));
    }

    @Override
    public String toString() {
        return "PoolerSettings[listen=" + listen + "]";
    }
}
