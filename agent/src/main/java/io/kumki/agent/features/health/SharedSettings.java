package io.kumki.agent.features.health;

import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PoolerSettings;
import io.kumki.config.Section;
import io.kumki.config.schema.BackupKey;
import io.kumki.dcs.cluster.ClusterSettings;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The local settings that should be the same on all members. Paths and addresses may differ, so
 * they are left out. Of the section {@code postgresql}, it has only the keys, which override those
 * of the dynamic configuration.
 */
final class SharedSettings {

    private SharedSettings() {}

    static Map<String, Map<String, String>> of(NodeConfig node, ClusterSettings cluster) {
        Map<String, String> overriding = keys(Section.of(node.postgresql()));
        if (node.image().flatMap(image -> image.hbaFrameUnder(cluster)).isPresent()) {
            overriding.keySet().removeAll(List.of("pg_hba", "pg_ident"));
        }
        Map<String, String> off = Map.of("enabled", "false");
        return Map.of(
                "backup",
                node.backup()
                        .map(SharedSettings::backup)
                        .orElse(node.declinesBackups() ? off : Map.of()),
                "pgbouncer",
                node.pooler().map(SharedSettings::pooler).orElse(off),
                "postgresql",
                overriding,
                "postgresql.parameters",
                keys(Section.of(node.postgresql()).section("parameters")));
    }

    private static Map<String, String> keys(Section section) {
        Map<String, String> keys = new TreeMap<>();
        section.values().keySet().forEach(key -> keys.put(key, "(set)"));
        return keys;
    }

    private static Map<String, String> backup(BackupSettings settings) {
        Map<String, String> values = new TreeMap<>(Map.of("enabled", "true"));
        values.put("stanza", settings.stanza());
        values.put("hour", "" + settings.hour());
        values.put(BackupKey.FULL_DAYS.setting().name(), "" + settings.full().days());
        values.put(
                BackupKey.DIFFERENTIAL_DAYS.setting().name(), "" + settings.differential().days());
        settings.full()
                .keep()
                .ifPresent(count -> values.put(BackupKey.KEEP_FULL.setting().name(), "" + count));
        settings.differential()
                .keep()
                .ifPresent(count ->
                        values.put(BackupKey.KEEP_DIFFERENTIAL.setting().name(), "" + count));
        settings.standby().ifPresent(name -> values.put("standby", name));
        settings.verify()
                .interval()
                .ifPresent(time -> values.put("verify.interval_hours", "" + time.toHours()));
        settings.verify().member().ifPresent(name -> values.put("verify.member", name));
        return values;
    }

    private static Map<String, String> pooler(PoolerSettings settings) {
        Map<String, String> values = new TreeMap<>(settings.parameters());
        values.keySet().removeIf(name -> name.matches(".*_(file|dir)|peer_id|syslog_ident"));
        values.put("enabled", "true");
        values.put("drain_timeout", "" + settings.drainTimeout().toSeconds());
        values.put("hold_timeout", "" + settings.holdTimeout().toSeconds());
        return values;
    }
}
