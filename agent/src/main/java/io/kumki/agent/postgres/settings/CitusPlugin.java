package io.kumki.agent.postgres.settings;

import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.parameters.ParameterCheck;
import java.util.Map;
import java.util.TreeMap;

/**
 * Citus is its own output plugin when it splits a shard. Newer minor releases of PostgreSQL load
 * only the listed plugins, and older ones refuse a file that has the list.
 */
final class CitusPlugin {
    static final String LIST = "output_plugin_libraries";
    static final String WITH_CITUS = "pgoutput, test_decoding, citus";

    private CitusPlugin() {}

    /**
     * The default for the generated file, if the server takes it. Blocks.
     *
     * @param before that file's present values. A running server may be older than its programs
     */
    static Map<String, String> defaults(ServerSetup installation, Map<String, String> before) {
        Map<String, String> list = Map.of(LIST, WITH_CITUS);
        Map<String, String> configured = installation.config().parameters();
        if (!configured.getOrDefault("shared_preload_libraries", "").matches("citus(,.*)?")
                || configured.containsKey(LIST)) {
            return Map.of();
        }
        boolean taken =
                PostmasterPid.runsIn(installation.dataDir())
                        ? before.containsKey(LIST)
                        : new ParameterCheck(installation.programs())
                                .adapt(new TreeMap<>(list))
                                .warnings()
                                .isEmpty();
        return taken ? list : Map.of();
    }
}
