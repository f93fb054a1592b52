package io.kumki.ctl.command;

import io.kumki.config.Section;
import io.kumki.ctl.config.ConfigTree;
import io.kumki.ctl.config.CtlConfig;
import io.kumki.dcs.cluster.ControlledParameters;
import io.kumki.dcs.cluster.DynamicKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the changes of the dynamic configuration that a member's own file overrides. As in the
 * agent, a local key of {@code postgresql} replaces the dynamic one, and parameters count one by
 * one.
 */
final class LocalOverrides {

    private static final String SECTION = "postgresql";
    private static final String PARAMETERS = "parameters";

    private LocalOverrides() {}

    /** One warning for each key. There are none unless {@code local} is a member's file. */
    static List<String> of(
            CtlConfig local,
            Map<String, ? extends @Nullable Object> before,
            Map<String, ? extends @Nullable Object> after) {
        Section own = Section.of(local.root()).section(SECTION);
        Section old = Section.of(before).section(SECTION);
        Section wanted = Section.of(after).section(SECTION);
        List<String> keys = new ArrayList<>();
        for (String key : overridden(own.values(), old.values(), wanted.values())) {
            // DynamicKeys reports the others
            if ((DynamicKeys.POSTGRESQL.contains(key) || wanted.get(key) instanceof Map)
                    && !key.matches("use_slots|" + PARAMETERS)) {
                keys.add(key);
            }
        }
        for (String name : overridden(parameters(own), parameters(old), parameters(wanted))) {
            if (!ControlledParameters.controlled(name)) {
                keys.add(PARAMETERS + "." + name);
            }
        }
        String member = local.value("name").orElse("this member");
        return keys.stream()
                .map(key ->
                        "the file of %s overrides %s.%s, so this change has no effect there. Remove the key from each member's file that has it, and run kumkictl reload"
                                .formatted(member, SECTION, key))
                .toList();
    }

    private static SortedSet<String> overridden(
            Map<String, @Nullable Object> own,
            Map<String, @Nullable Object> old,
            Map<String, @Nullable Object> wanted) {
        SortedSet<String> keys = new TreeSet<>(own.keySet());
        keys.removeIf(key ->
                ConfigTree.same(old.get(key), wanted.get(key))
                        || ConfigTree.same(own.get(key), wanted.get(key)));
        return keys;
    }

    private static Map<String, @Nullable Object> parameters(Section postgresql) {
        Map<String, @Nullable Object> values = new TreeMap<>();
        postgresql
                .section(PARAMETERS)
                .values()
                .forEach((name, value) -> values.put(name.toLowerCase(Locale.ROOT), value));
        return values;
    }
}
