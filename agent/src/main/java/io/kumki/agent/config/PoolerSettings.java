package io.kumki.agent.config;

import io.kumki.config.HostPort;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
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
 * @param parameters for PgBouncer's own file, with the mode and the sizes if they are set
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

    /** The role that looks up the clients' passwords. */
    public static final String ROLE = "kumki_pooler";

    public static final String MODE = "pool_mode";
    public static final String SESSION = "session";
    public static final String TRANSACTION = "transaction";
    public static final String MAX_CLIENTS = "max_client_conn";
    public static final String POOL_SIZE = "default_pool_size";

    private static final Map<String, String> SHARING_DEFAULTS =
            Map.of(MAX_CLIENTS, "1000", POOL_SIZE, "20");

    /**
     * A client that finds no free session gets an error, but one that waits 10 s for a held primary
     * doesn't. The sizes come from the server.
     */
    private static final Map<String, String> SESSION_DEFAULTS = Map.of("query_wait_timeout", "12");

    public PoolerSettings {
        parameters = Collections.unmodifiableSortedMap(new TreeMap<>(parameters));
    }

    /** Empty if the member's own configuration names none. */
    public Optional<String> mode() {
        return Optional.ofNullable(parameters.get(MODE));
    }

    /** With that mode's defaults. Sessions are never held, because an idle one blocks the pause. */
    public PoolerSettings inMode(String mode) {
        boolean sessions = mode.equals(SESSION);
        SortedMap<String, String> all =
                new TreeMap<>(sessions ? SESSION_DEFAULTS : SHARING_DEFAULTS);
        all.putAll(parameters);
        all.put(MODE, mode);
        return new PoolerSettings(
                program,
                listen,
                standbyListen,
                sidecar,
                drainTimeout,
                sessions ? Duration.ZERO : holdTimeout,
                authPassword,
                all);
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
        return !SESSION.equals(parameters.get(MODE));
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
