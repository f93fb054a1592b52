package io.kumki.config.schema;

import io.kumki.config.Section;
import io.kumki.dcs.cluster.DynamicKeys;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Which keys have a meaning, here or for the neighbours that read the same files. Typing errors
 * show as keys that aren't among them.
 */
public final class KnownKeys {

    /** Sections by path with the keys they may hold; a section that isn't listed holds anything. */
    public static final Map<String, Set<String>> SECTIONS = sections();

    private KnownKeys() {}

    /** The key that was probably meant by one without meaning. */
    public static Optional<String> meant(String unknown) {
        return NearestKey.to(unknown, SECTIONS);
    }

    /** Paths of keys without meaning, sorted. */
    public static List<String> unknown(Map<String, ?> tree) {
        List<String> unknown = new ArrayList<>();
        collect("", tree, SECTIONS, freeNames(tree), unknown);
        unknown.sort(null);
        return unknown;
    }

    private static void collect(
            String path,
            Map<?, ?> section,
            Map<String, Set<String>> sections,
            Set<String> free,
            List<String> unknown) {
        Set<String> known = sections.get(path);
        if (known == null) {
            return;
        }
        section.forEach((key, value) -> {
            String inner = path.isEmpty() ? key.toString() : path + "." + key;
            if (path.isEmpty() && key.toString().matches("x-.*|[._].*")) {
                return; // by custom a place for anchors that other sections refer to
            }
            if (!known.contains(key) && !free.contains(inner)) {
                unknown.add(inner);
            } else if (value instanceof Map<?, ?> map) {
                collect(inner, map, sections, free, unknown);
            }
        });
    }

    /** Sections that the configuration itself names: replica and bootstrap methods. */
    private static Set<String> freeNames(Map<String, ?> tree) {
        Set<String> names = new TreeSet<>();
        for (String prefix : List.of("postgresql", "bootstrap.dcs.postgresql")) {
            for (String key : List.of("create_replica_methods", "create_replica_method")) {
                add(names, prefix, Section.at(tree, prefix + "." + key));
            }
        }
        add(names, "bootstrap", Section.at(tree, "bootstrap.method"));
        return names;
    }

    private static void add(Set<String> names, String prefix, @Nullable Object value) {
        if (value instanceof List<?> list) {
            list.forEach(item -> names.add(prefix + "." + item));
        } else if (value != null) {
            names.add(prefix + "." + value);
        }
    }

    private static Map<String, Set<String>> sections() {
        Map<String, Set<String>> map = new HashMap<>();
        for (Setting setting : Settings.ALL) {
            map.computeIfAbsent(setting.parent(), _ -> new HashSet<>()).add(setting.name());
        }
        Settings.ALL.stream().filter(Setting::open).map(Setting::path).forEach(map::remove);
        map.put("etcd", Objects.requireNonNull(map.get("etcd3")));
        map.put("bootstrap.dcs.postgresql", Set.copyOf(DynamicKeys.POSTGRESQL));
        return map;
    }
}
