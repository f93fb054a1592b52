package io.kumki.dcs.cluster;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code postgresql.rewind}: a list of words ({@code progress}) and single pairs ({@code
 * sync-method: fsync}).
 *
 * @param arguments the allowed options, for the command line of pg_rewind
 * @param problems one for each option that is left out
 */
public record RewindOptions(List<String> arguments, List<String> problems) {

    private static final String FORBIDDEN =
            "target-pgdata source-pgdata source-server write-recovery-conf dry-run restore-target-wal config-file no-ensure-shutdown version help";

    /** Reads the key from a node's file or a dynamic configuration. */
    public static RewindOptions in(Map<String, ? extends @Nullable Object> config) {
        return of(config.get("postgresql") instanceof Map<?, ?> map ? map.get("rewind") : null);
    }

    public static RewindOptions of(@Nullable Object configured) {
        List<String> arguments = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        if (configured != null && !(configured instanceof List)) {
            problems.add("postgresql.rewind must be a list, but is \"" + configured + "\"");
        }
        for (Object element : configured instanceof List<?> list ? list : List.of()) {
            String option = text(element).replaceFirst("^--", "");
            String name = option.replaceFirst("=.*", "");
            String problem = "postgresql.rewind can't have \"" + element + "\", because ";
            if (!option.matches("[a-z][a-z-]*(=[^\\p{Cntrl}\\[{]+)?")) {
                problems.add(problem + "it isn't one option. Write NAME or NAME: VALUE");
            } else if (Stream.of(FORBIDDEN.split(" ", -1)).anyMatch(one -> one.startsWith(name))) {
                // pg_rewind also accepts the beginning of an option's name
                problems.add(problem + "the agent controls that option. Remove it");
            } else {
                arguments.add("--" + option);
            }
        }
        return new RewindOptions(List.copyOf(arguments), List.copyOf(problems));
    }

    private static String text(@Nullable Object element) {
        if (element instanceof Map<?, ?> map && map.size() == 1) {
            Map.Entry<?, ?> pair = map.entrySet().iterator().next();
            return pair.getValue() == null ? "" : pair.getKey() + "=" + pair.getValue();
        }
        return element instanceof String word ? word : "";
    }
}
