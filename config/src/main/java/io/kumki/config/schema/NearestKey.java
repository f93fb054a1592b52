package io.kumki.config.schema;

import io.kumki.dcs.cluster.ControlledParameters;
import io.kumki.dcs.cluster.Spelling;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Guesses which key was meant by one that has no meaning: the known one that is nearest by name and
 * by place. A step from a section to the next counts as much as a typing error.
 */
final class NearestKey {

    /** Farther away it is another key, not a mistake. */
    private static final int FARTHEST = 4;

    /** Sections name the same things differently. */
    private static final List<Set<String>> SAME_THING =
            List.of(
                    Set.of("cert", "certfile", "ssl_cert", "tls_cert"),
                    Set.of("key", "keyfile", "ssl_key", "tls_key"),
                    Set.of("ca", "cacert", "cafile", "ca_cert"),
                    Set.of("user", "username"),
                    Set.of("host", "hosts", "endpoints"));

    /** The keys of these stores have no effect, so they are never suggested. */
    private static final Set<String> OTHER_STORES =
            Set.of("etcd", "consul", "zookeeper", "exhibitor", "kubernetes", "raft");

    private NearestKey() {}

    /**
     * @param path of the key without meaning
     * @param sections by path with the keys they may hold
     */
    static Optional<String> to(String path, Map<String, Set<String>> sections) {
        String section = section(path);
        String name = path.substring(path.lastIndexOf('.') + 1).toLowerCase(Locale.ROOT);
        if (ControlledParameters.controlled(name)) {
            return Optional.of("bootstrap.dcs.postgresql.parameters." + name);
        }
        String best = "";
        int least = FARTHEST + 1;
        for (Map.Entry<String, Set<String>> known : sections.entrySet()) {
            if (OTHER_STORES.contains(known.getKey())) {
                continue;
            }
            int steps = steps(section, known.getKey());
            for (String key : known.getValue()) {
                int distance = steps + distance(name, key);
                String candidate = known.getKey().isEmpty() ? key : known.getKey() + "." + key;
                // of two that are as near the same one each time, whatever the sets' order
                if (distance < least || distance == least && candidate.compareTo(best) > 0) {
                    least = distance;
                    best = candidate;
                }
            }
        }
        return least > FARTHEST ? Optional.empty() : Optional.of(best);
    }

    private static String section(String path) {
        return path.contains(".") ? path.substring(0, path.lastIndexOf('.')) : "";
    }

    /** How many sections to leave and to enter. */
    private static int steps(String from, String to) {
        List<String> one = parts(from);
        List<String> other = parts(to);
        int common = 0;
        while (common < Math.min(one.size(), other.size())
                && one.get(common).equals(other.get(common))) {
            common++;
        }
        return one.size() + other.size() - 2 * common;
    }

    private static List<String> parts(String path) {
        return path.isEmpty() ? List.of() : List.of(path.split("\\.", -1));
    }

    private static int distance(String name, String known) {
        if (name.equals(known)) {
            return 0;
        }
        if (SAME_THING.stream().anyMatch(set -> set.contains(name) && set.contains(known))) {
            return 1;
        }
        int changes = Spelling.changes(name, known);
        boolean typingError = changes <= Math.max(1, name.length() / 4) && name.length() > 2;
        return typingError ? changes : FARTHEST + 1;
    }
}
