package io.kumki.agent.config.merge;

import io.kumki.agent.config.ImageSetup;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.RefusedConfigException;
import io.kumki.agent.config.reader.NodeConfigReader;
import io.kumki.agent.config.source.LocalConfig;
import io.kumki.config.InvalidConfigException;
import io.kumki.config.Section;
import io.kumki.config.schema.RestKey;
import io.kumki.config.schema.Secrets;
import io.kumki.config.schema.Setting;
import io.kumki.config.schema.Settings;
import io.kumki.config.source.YamlText;
import io.kumki.dcs.cluster.ClusterSetting;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.SettingType;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The whole configuration that a node would run with, as YAML for people: each value with where it
 * comes from, secrets masked. The dynamic part, {@code bootstrap.dcs}, is what a new cluster would
 * begin with; an existing one has its own in the store.
 */
public final class ResultingConfig {

    private static final String DEFAULT = "default";

    private final LocalConfig local;
    private final StringBuilder text = new StringBuilder();

    private ResultingConfig(LocalConfig local) {
        this.local = local;
    }

    /**
     * @throws InvalidConfigException with everything that keeps a node from running with it
     * @throws RefusedConfigException if {@code bootstrap.dcs} can't be used
     */
    public static String print(LocalConfig local)
            throws InvalidConfigException, RefusedConfigException {
        NodeConfig node = NodeConfigReader.read(local).config();
        EffectiveConfig effective = EffectiveConfig.merge(node, node.bootstrap().dcs());
        ResultingConfig result = new ResultingConfig(local);
        result.mapping("", "", local.tree(), defaults(node, effective));
        return result.text.toString();
    }

    private void mapping(String indent, String path, Map<?, ?> written, Map<?, ?> defaults) {
        SortedSet<String> keys = new TreeSet<>();
        written.keySet().forEach(key -> keys.add(String.valueOf(key)));
        defaults.keySet().forEach(key -> keys.add(String.valueOf(key)));
        for (String key : keys) {
            Object value = written.get(key);
            Object standard = defaults.get(key);
            String inner = path.isEmpty() ? key : path + "." + key;
            if (sectionOf(value, standard)) {
                text.append(indent).append(YamlText.print(Map.of(key, 0)).replace(" 0\n", "\n"));
                mapping(indent + "  ", inner, map(value), map(standard));
            } else if (value != null) {
                value(indent, key, value, local.origin(inner));
            } else if (standard instanceof ImageSetup.Sourced(String base, String origin)) {
                value(indent, key, base, origin);
            } else if (standard != null) {
                value(indent, key, standard, DEFAULT);
            } else {
                text.append(indent).append("# ").append(key).append(" is set to nothing  # ");
                text.append(local.origin(inner)).append('\n');
            }
        }
    }

    private static boolean sectionOf(@Nullable Object value, @Nullable Object standard) {
        return value instanceof Map<?, ?> map && !map.isEmpty()
                || value == null && standard instanceof Map<?, ?>;
    }

    private static Map<?, ?> map(@Nullable Object value) {
        return value instanceof Map<?, ?> map ? map : Map.of();
    }

    /** What takes several lines has its source on the line before: it could be a text's part. */
    private void value(String indent, String key, Object value, String source) {
        Map<String, @Nullable Object> entry = new LinkedHashMap<>();
        entry.put(key, Secrets.masked(key, value));
        List<String> lines = YamlText.print(entry).lines().toList();
        if (lines.size() > 1) {
            text.append(indent).append("# ").append(source).append('\n');
        }
        for (String line : lines) {
            text.append(indent).append(line);
            text.append(lines.size() > 1 ? "" : "  # " + source).append('\n');
        }
    }

    private static Map<String, Object> defaults(NodeConfig node, EffectiveConfig effective) {
        Map<String, Object> all = new LinkedHashMap<>();
        for (Setting setting : Settings.ALL) {
            if (setting.printsDefault()) {
                put(all, setting.path(), setting.defaultValue().orElseThrow());
            }
        }
        put(all, RestKey.CONNECT_ADDRESS.setting().path(), node.rest().listen().connectAddress());
        if (!node.standalone()) {
            all.put("etcd3", Map.of("protocol", node.etcd().https() ? "https" : "http"));
        }
        all.put("postgresql", postgresql(effective.postgres()));
        all.put("bootstrap", Map.of("dcs", dynamic(node, effective)));
        return all;
    }

    private static void put(Map<String, Object> tree, String path, Object value) {
        String[] parts = path.split("\\.", 2);
        if (parts.length == 1) {
            tree.put(path, value);
            return;
        }
        Map<String, Object> section = new LinkedHashMap<>();
        map(tree.get(parts[0])).forEach((key, item) -> section.put(String.valueOf(key), item));
        put(section, parts[1], value);
        tree.put(parts[0], section);
    }

    private static Map<String, Object> postgresql(PostgresConfig postgres) {
        Map<String, Object> section = new LinkedHashMap<>();
        PostgresConfig.Listen listen = postgres.listen();
        section.put("connect_address", listen.connectHost() + ":" + listen.connectPort());
        section.put("database", listen.database());
        section.put("config_dir", postgres.files().configDir().toString());
        section.put("config_base_name", postgres.files().configBaseName());
        postgres.files().binDir().ifPresent(bin -> section.put("bin_dir", bin.toString()));
        section.put("pgpass", postgres.files().pgpass().toString());
        section.put("pg_ctl_timeout", postgres.pgCtlTimeout().toSeconds());
        section.put("use_unix_socket", postgres.sockets().superuser());
        section.put("use_unix_socket_repl", postgres.sockets().replication());
        section.put("create_replica_methods", postgres.createReplicaMethods());
        return section;
    }

    private static Map<String, Object> dynamic(NodeConfig node, EffectiveConfig effective) {
        // local parameters are printed in the local section
        SortedMap<String, Object> parameters = new TreeMap<>(effective.postgres().parameters());
        node.image().ifPresent(image -> parameters.putAll(image.baseParameters()));
        parameters
                .keySet()
                .removeAll(Section.of(node.postgresql().get("parameters")).values().keySet());
        parameters
                .keySet()
                .removeAll(
                        Section.of(node.postgresql().get("default_parameters")).values().keySet());
        Section both =
                PostgresMerge.both(node, Section.of(node.bootstrap().dcs()).section("postgresql"));
        PostgresMerge.ROLES.forEach(role ->
                parameters
                        .keySet()
                        .removeAll(both.section("parameters_" + role).values().keySet()));
        parameters.remove(ParameterMerge.OF_MACHINE);
        parameters.remove(PostgresConfig.NAMESPACE);
        Map<String, Object> section = new LinkedHashMap<>();
        for (ClusterSetting setting : ClusterSetting.values()) {
            // maintenance mode is a state, and no file should carry it
            if (setting.type() instanceof SettingType.Scalar && setting != ClusterSetting.PAUSE) {
                section.put(setting.key(), setting.plainValue(node.bootstrap().dcs()));
            }
        }
        // these two are adjusted to the ttl
        ClusterSettings.Timing timing = effective.settings().timing();
        section.put(ClusterSetting.LOOP_WAIT.key(), timing.loopWait().toSeconds());
        section.put(ClusterSetting.RETRY_TIMEOUT.key(), timing.retryTimeout().toSeconds());
        PostgresConfig.Rejoin rejoin = effective.postgres().rejoin();
        section.put(
                "postgresql",
                Map.of(
                        "use_slots",
                        effective.postgres().useSlots(),
                        "use_pg_rewind",
                        rejoin.usePgRewind(),
                        "remove_data_directory_on_rewind_failure",
                        rejoin.removeDataDirectoryOnRewindFailure(),
                        "remove_data_directory_on_diverged_timelines",
                        rejoin.removeDataDirectoryOnDivergedTimelines(),
                        "parameters",
                        parameters));
        return section;
    }
}
