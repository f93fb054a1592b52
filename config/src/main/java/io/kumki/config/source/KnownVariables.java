package io.kumki.config.source;

import io.kumki.config.environment.OwnVariables;
import io.kumki.dcs.cluster.Spelling;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Finds unknown variables with Kumki's prefixes, so that typing errors are reported. */
final class KnownVariables {

    static final List<String> STORES =
            List.of("CONSUL", "ETCD", "ETCD3", "EXHIBITOR", "KUBERNETES", "ZOOKEEPER");

    /** Known, but not mapped to a single key. */
    private static final List<String> OTHERS = List.of("CONFIGURATION", "JAVA_OPTS");

    /** What Kubernetes sets in each container for a service named kumki or patroni. */
    private static final Pattern SERVICE_LINK =
            Pattern.compile(
                    "(?:.*_)?(?:SERVICE_(?:HOST|PORT.*)|PORT(?:_\\d+_(?:TCP|UDP|SCTP).*)?)");

    private static final Set<String> NAMES = names();

    /** The largest edit distance at which a name is still suggested. */
    private static final int MOST_CHANGES = 4;

    private KnownVariables() {}

    private static Set<String> names() {
        Set<String> names = new TreeSet<>(EnvironmentVariables.FIXED.keySet());
        names.addAll(OTHERS);
        for (String store : STORES) {
            EnvironmentVariables.STORE_SUFFIXES
                    .keySet()
                    .forEach(suffix -> names.add(store + "_" + suffix));
            names.add(store + "_USERNAME");
            names.add(store + "_PASSWORD");
        }
        return names;
    }

    /** One sentence for each unknown variable. */
    static List<String> warnings(OwnVariables own) {
        List<String> warnings = new ArrayList<>();
        own.origins()
                .forEach((name, set) -> {
                    String rest = name.substring(OwnVariables.PREFIX.length());
                    if (!NAMES.contains(rest) && !SERVICE_LINK.matcher(rest).matches()) {
                        warnings.add(
                                set
                                        + " is ignored: there is no such variable"
                                        + nearest(rest, set));
                    }
                });
        return warnings;
    }

    private static String nearest(String rest, String set) {
        String prefix = set.substring(0, set.indexOf('_') + 1);
        String suffix = set.equals(prefix + rest) ? "" : "_FILE";
        return NAMES.stream()
                .min(Comparator.comparingInt(name -> Spelling.changes(name, rest)))
                .filter(name -> Spelling.changes(name, rest) <= MOST_CHANGES)
                .map(name -> "; the nearest is " + prefix + name + suffix)
                .orElse("");
    }
}
