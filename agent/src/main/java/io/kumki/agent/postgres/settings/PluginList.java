package io.kumki.agent.postgres.settings;

import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.parameters.ParameterCheck;
import io.kumki.agent.postgres.parameters.SessionLibraries;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Allows the installed output plugins, so that an update of PostgreSQL locks out no consumer. Newer
 * minor releases load only the listed plugins, and older ones refuse a file that has the list.
 * Citus is its own plugin when it splits a shard.
 */
final class PluginList {
    static final String LIST = "output_plugin_libraries";
    private static final String BUILT_IN = "pgoutput, test_decoding";
    private static final List<String> KNOWN =
            List.of("decoderbufs", "wal2json", "pglogical_output");

    private PluginList() {}

    /**
     * The default for the generated file, if the server takes it. Blocks.
     *
     * @param before that file's present values. A running server may be older than its programs
     */
    static Map<String, String> defaults(ServerSetup installation, Map<String, String> before) {
        SortedMap<String, String> configured = new TreeMap<>(installation.config().parameters());
        String program = installation.programs().path("postgres");
        List<String> plugins = new ArrayList<>(KNOWN);
        plugins.removeIf(name -> SessionLibraries.lacking(name, configured, program).isPresent());
        if (configured.getOrDefault("shared_preload_libraries", "").matches("citus(,.*)?")) {
            plugins.add("citus");
        }
        if (plugins.isEmpty() || configured.containsKey(LIST)) {
            return Map.of();
        }
        Map<String, String> list = Map.of(LIST, BUILT_IN + ", " + String.join(", ", plugins));
        boolean taken =
                PostmasterPid.runsIn(installation.dataDir())
                        ? before.containsKey(LIST)
                        : new ParameterCheck(installation.programs())
                                .adapt(new TreeMap<>(list))
                                .warnings()
                                .isEmpty();
        return taken ? list : Map.of();
    }

    /** Whether {@link #defaults} may have written this value. */
    static boolean isDefault(String value) {
        return value.matches(BUILT_IN + "(, (citus|" + String.join("|", KNOWN) + "))+");
    }
}
