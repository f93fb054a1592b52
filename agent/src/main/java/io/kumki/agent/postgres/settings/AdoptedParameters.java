package io.kumki.agent.postgres.settings;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.rejoin.ServerSettings;
import io.kumki.agent.postgres.rejoin.data.SingleUserRecovery;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.dcs.cluster.ControlledParameters;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cluster-wide parameters of a server that ran without an agent. The agent's defaults would
 * override its files, and it may not start with them: prepared transactions and slots need their
 * limits.
 */
public final class AdoptedParameters {

    private static final Logger LOG = LoggerFactory.getLogger(AdoptedParameters.class);

    /** On a standby, the control file has the primary's values. */
    private static final Map<String, String> CONTROL_LABELS =
            Map.of(
                    "max_connections", "max_connections setting",
                    "max_prepared_transactions", "max_prepared_xacts setting",
                    "max_locks_per_transaction", "max_locks_per_xact setting",
                    "max_worker_processes", "max_worker_processes setting",
                    "max_wal_senders", "max_wal_senders setting",
                    "track_commit_timestamp", "track_commit_timestamp setting",
                    "wal_level", "wal_level setting");

    private AdoptedParameters() {}

    /**
     * Returns {@code bootstrap.dcs} with the existing server's values where it has none. Blocks.
     */
    public static Map<String, ? extends @Nullable Object> addTo(
            Map<String, ? extends @Nullable Object> dcs, PostgresConfig config) {
        SortedMap<String, String> found;
        try {
            found = read(config);
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("the existing server's limits can't be read; set them in bootstrap.dcs");
            return dcs;
        }
        Map<String, Object> postgresql = section(dcs.get("postgresql"));
        Map<String, Object> parameters = section(postgresql.get("parameters"));
        parameters.keySet().forEach(name -> found.remove(name.toLowerCase(Locale.ROOT)));
        if (parameters.containsKey("wal_keep_size")
                || parameters.containsKey("wal_keep_segments")) {
            found.keySet().removeIf(name -> name.startsWith("wal_keep_"));
        }
        if (found.isEmpty()) {
            return dcs;
        }
        LOG.atInfo()
                .addKeyValue("parameters", found)
                .log(
                        "the existing server's values apply unless the cluster has a dynamic configuration");
        found.forEach((name, value) ->
                parameters.put(name, value.matches("\\d{1,9}") ? Integer.valueOf(value) : value));
        postgresql.put("parameters", parameters);
        Map<String, Object> whole = section(dcs);
        whole.put("postgresql", postgresql);
        return whole;
    }

    private static SortedMap<String, String> read(PostgresConfig config) throws IOException {
        Path dataDir = config.files().dataDir();
        SortedMap<String, String> values = new TreeMap<>();
        if (!ControlFile.exists(dataDir) || UnfinishedMarker.read(dataDir).isPresent()) {
            return values;
        }
        PgPrograms programs = new PgPrograms(config::files);
        ControlFile control = ControlFile.print(programs, dataDir);
        CONTROL_LABELS.forEach(
                (name, label) -> values.put(name, control.values().getOrDefault(label, "")));
        List<String> options = SingleUserRecovery.options(dataDir);
        for (String name :
                List.of(
                        "max_replication_slots",
                        programs.binaryMajor() < 13 ? "wal_keep_segments" : "wal_keep_size")) {
            options.reversed().stream()
                    .filter(option -> option.startsWith(name + "="))
                    .findFirst()
                    .map(option -> option.substring(name.length() + 1))
                    .or(() -> ServerSettings.value(programs, config, name))
                    .ifPresent(value -> values.put(name, value));
        }
        // the defaults, as PostgreSQL spells them
        values.remove("wal_level", "replica");
        values.remove("wal_keep_size", "128");
        Map<String, String> defaults = ControlledParameters.defaults(programs.binaryMajor());
        values.entrySet()
                .removeIf(entry -> {
                    ControlledParameters.Rule rule =
                            ControlledParameters.rule(entry.getKey()).orElseThrow();
                    return entry.getValue()
                                    .equals(defaults.getOrDefault(entry.getKey(), rule.fallback()))
                            || rule.read().apply(entry.getValue()).isEmpty();
                });
        return values;
    }

    private static Map<String, Object> section(@Nullable Object value) {
        Map<String, Object> copy = new LinkedHashMap<>();
        if (value instanceof Map<?, ?> map) {
            map.forEach((key, entry) -> {
                if (entry != null) {
                    copy.put(String.valueOf(key), entry);
                }
            });
        }
        return copy;
    }
}
