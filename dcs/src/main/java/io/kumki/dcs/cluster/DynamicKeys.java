package io.kumki.dcs.cluster;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The keys of the dynamic configuration that have a meaning for Kumki or Patroni. */
public final class DynamicKeys {

    static final List<String> TOP_LEVEL =
            Stream.of(ClusterSetting.values()).flatMap(ClusterSetting::keys).toList();

    /** The keys of the section {@code postgresql}. */
    public static final List<String> POSTGRESQL =
            List.of(
                    ("bin_dir bin_name database config_base_name custom_conf parameters pg_hba pg_ident"
                                    + " recovery_conf use_slots use_pg_rewind"
                                    + " remove_data_directory_on_rewind_failure"
                                    + " remove_data_directory_on_diverged_timelines create_replica_methods"
                                    + " create_replica_method basebackup callbacks pre_promote before_stop"
                                    + " pg_ctl_timeout use_unix_socket use_unix_socket_repl krbsrvname rewind"
                                    + " parameters_primary parameters_replica parameters_standby_leader"
                                    + " pg_hba_primary pg_hba_replica pg_hba_standby_leader pg_ident_primary"
                                    + " pg_ident_replica pg_ident_standby_leader")
                            .split(" ", -1));

    private DynamicKeys() {}

    /** One sentence for each key that the members ignore. */
    public static List<String> unknown(Map<String, ? extends @Nullable Object> config) {
        List<String> findings = new ArrayList<>();
        config.keySet().forEach(key -> check("", key, TOP_LEVEL).ifPresent(findings::add));
        if (config.get("postgresql") instanceof Map<?, ?> section) {
            section.forEach((key, value) -> {
                // a mapping may define a replica method, whose name is free
                if (!(value instanceof Map)) {
                    check("postgresql.", String.valueOf(key), POSTGRESQL).ifPresent(findings::add);
                }
            });
        }
        return findings;
    }

    /** One finding for each value of a known key that members leave out. */
    public static List<String> unsupported(Map<String, ? extends @Nullable Object> config) {
        List<String> findings = new ArrayList<>();
        if (LenientValues.truth(config.get("primary_race_backoff"))) {
            findings.add(
                    "primary_race_backoff isn't supported, so it doesn't delay an election. Remove it");
        }
        findings.addAll(RewindOptions.in(config).problems());
        return findings;
    }

    private static Optional<String> check(String prefix, String key, List<String> known) {
        if (known.contains(key)) {
            return Optional.empty();
        }
        String hint =
                Spelling.meant(key, known)
                        .map(meant -> ". Did you mean " + prefix + meant + "?")
                        .orElse("");
        return Optional.of(prefix + key + " isn't a known setting, so members ignore it" + hint);
    }
}
