package io.kumki.agent.config.merge;

import io.kumki.agent.config.PostgresConfig.Credentials;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The settings of Citus's connections between nodes: their TLS, and their time limits.
 *
 * <p>A machine that is switched off closes no connection, and Linux would wait about 15 minutes for
 * it. These limits outlast a short blackout. After a failover, the agent ends the writes that still
 * wait for the old primary, so only reads wait for a limit.
 */
record CitusLinks(Credentials superuser, Duration ttl) {

    private static final String CONNINFO = "citus.node_conninfo";
    private static final String VERIFY_FULL = "verify-full";

    /**
     * Completes the user's {@code citus.node_conninfo} among the parameters, if there is one.
     *
     * @return the values that the server's own files may override
     */
    SortedMap<String, String> apply(SortedMap<String, String> parameters) {
        SortedMap<String, String> defaults = new TreeMap<>();
        String own = parameters.get(CONNINFO);
        if (own == null) {
            // Citus's default, which also makes it switch TLS on in a new server
            defaults.put(CONNINFO, text(verifiedTls().orElse(Map.of("sslmode", "require")), ""));
        } else if (!own.matches("postgres(ql)?://.*")) {
            parameters.put(
                    CONNINFO,
                    text(verifiedTls().filter(_ -> !sets(own, "sslmode")).orElse(Map.of()), own));
        }
        // no tcp_user_timeout here, because it would also end a client that reads slowly
        defaults.put("tcp_keepalives_idle", Long.toString(seconds(ttl, 2)));
        defaults.put("tcp_keepalives_interval", Long.toString(seconds(ttl, 6)));
        defaults.put("tcp_keepalives_count", "3");
        defaults.keySet().removeAll(parameters.keySet());
        return defaults;
    }

    /** Whether a server's certificate must have the name by which Citus reaches it. */
    boolean checksNames() {
        return VERIFY_FULL.equals(superuser.options().get("sslmode"));
    }

    private Optional<Map<String, String>> verifiedTls() {
        String mode = superuser.options().getOrDefault("sslmode", "");
        if (!List.of("verify-ca", VERIFY_FULL).contains(mode)) {
            return Optional.empty();
        }
        Map<String, String> tls = new LinkedHashMap<>(Map.of("sslmode", mode));
        // Citus can't decrypt a key
        List<String> files =
                superuser.options().containsKey("sslpassword")
                        ? List.of("sslrootcert", "sslcrl")
                        : List.of("sslrootcert", "sslcrl", "sslcert", "sslkey");
        for (String key : files) {
            String file = superuser.options().getOrDefault(key, "");
            if (!file.isEmpty()) {
                // the server has another working directory
                tls.put(
                        key,
                        file.equals("system") ? file : Path.of(file).toAbsolutePath().toString());
            }
        }
        return Optional.of(tls);
    }

    /** The user's text stays as it is, so Citus reports a mistake in it as before. */
    private String text(Map<String, String> tls, String own) {
        Map<String, String> added = new LinkedHashMap<>(tls);
        added.put("connect_timeout", Long.toString(seconds(ttl, 2)));
        added.put("tcp_user_timeout", Long.toString(1000 * seconds(ttl, 2)));
        added.put("keepalives_idle", Long.toString(seconds(ttl, 6)));
        added.put("keepalives_interval", Long.toString(seconds(ttl, 12)));
        added.put("keepalives_count", "4");
        return (added.entrySet().stream()
                                .filter(pair -> !sets(own, pair.getKey()))
                                .map(pair ->
                                        pair.getKey()
                                                + "="
                                                + pair.getValue().replaceAll("[\\\\' ]", "\\\\$0"))
                                .collect(Collectors.joining(" "))
                        + " "
                        + own)
                .strip();
    }

    private static boolean sets(String conninfo, String key) {
        return Pattern.compile("(^|[\\s'])" + key + "\\s*=").matcher(conninfo).find();
    }

    /** That part of the time. Linux refuses keepalive times above about nine hours. */
    private static long seconds(Duration time, int divisor) {
        return Math.max(1, Math.min(time.toSeconds(), 3600) / divisor);
    }
}
