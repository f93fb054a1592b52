package io.kumki.config.schema;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * All settings of a node's file. Validation, hints, variables, masking and {@code
 * docs/reference/settings.md} come from this list. A new setting is one constant in the enum of its
 * section, and a new section's enum is added here.
 */
public final class Settings {

    /** With their full paths, in the order in which problems are reported. */
    public static final List<Setting> ALL =
            Stream.<Key[]>of(
                            NodeKey.values(),
                            LogKey.values(),
                            CtlKey.values(),
                            RestKey.values(),
                            BootstrapKey.values(),
                            EtcdKey.values(),
                            OtherStoreKey.values(),
                            CitusKey.values(),
                            BackupKey.values(),
                            DumpKey.values(),
                            PoolerKey.values(),
                            SliceKey.values(),
                            PostgresKey.values(),
                            WatchdogKey.values(),
                            TagKey.values())
                    .flatMap(Arrays::stream)
                    .flatMap(key -> Stream.concat(Stream.of(key.setting()), inside(key)))
                    .toList();

    private Settings() {}

    /** The keys that have an enum of their own, with paths relative to this section. */
    private static Stream<Setting> inside(Key holder) {
        Setting section = holder.setting();
        if (holder == BootstrapKey.DCS) {
            return ClusterSchema.settings().map(setting -> setting.below(section));
        }
        if (section.parent().equals(PostgresKey.AUTHENTICATION.setting().path())) {
            String role = section.name().toUpperCase(Locale.ROOT);
            return Stream.of(RoleKey.values())
                    .map(key -> key.setting().below(section).variable(role + "_" + key.name()));
        }
        return Stream.empty();
    }
}
