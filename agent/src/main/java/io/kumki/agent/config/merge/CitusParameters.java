package io.kumki.agent.config.merge;

import io.kumki.dcs.cluster.LenientValues;
import java.util.Arrays;
import java.util.Map;
import java.util.SortedMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The server parameters that Citus needs on every node. */
final class CitusParameters {

    private CitusParameters() {}

    /**
     * Adjusts the merged parameters.
     *
     * @param localHost where the server answers over TCP on its own host
     * @param bySocket whether the agent connects through a unix socket
     */
    static void apply(SortedMap<String, String> parameters, String localHost, boolean bySocket) {
        // Citus refuses to start unless it is loaded first
        parameters.put(
                "shared_preload_libraries",
                Stream.concat(
                                Stream.of("citus"),
                                items(parameters, "shared_preload_libraries")
                                        .filter(library ->
                                                !library.matches(
                                                        "\"?(\\$libdir/)?citus(\\.so)?\"?")))
                        .collect(Collectors.joining(",")));
        if (LenientValues.integer(parameters.get("max_prepared_transactions")).orElse(0) == 0) {
            long connections =
                    LenientValues.integer(parameters.get("max_connections")).orElseThrow();
            parameters.put("max_prepared_transactions", Long.toString(2 * connections));
        }
        // shard moves use logical replication
        parameters.put("wal_level", "logical");
        // shard splits use Citus as an output plugin
        String plugins = "output_plugin_libraries";
        if (parameters.containsKey(plugins)) {
            parameters.put(
                    plugins,
                    Stream.concat(items(parameters, plugins), Stream.of("citus"))
                            .distinct()
                            .collect(Collectors.joining(", ")));
        }
        parameters.put(
                "citus.local_hostname",
                items(parameters, "unix_socket_directories")
                        .filter(directory -> bySocket && directory.startsWith("/"))
                        .findFirst()
                        .orElse(localHost));
    }

    private static Stream<String> items(Map<String, String> parameters, String name) {
        return Arrays.stream(parameters.getOrDefault(name, "").split(",", -1))
                .map(String::strip)
                .filter(item -> !item.isEmpty());
    }
}
