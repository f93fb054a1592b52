package io.kumki.ctl.install.update;

import io.kumki.config.Section;
import io.kumki.ctl.config.ConfigTree;
import io.kumki.ctl.install.machine.DynamicConfigEdit;
import io.kumki.ctl.session.ClusterAccess;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The access rules in a cluster's dynamic configuration. */
public record SharedRules(ClusterAccess cluster) {

    public static final String KEY = "postgresql.pg_hba";

    /** The rules before and after a change. */
    public record Change(List<String> before, List<String> after) {}

    List<String> read() {
        return rules(new DynamicConfigEdit(cluster).read().values());
    }

    /** The lists that take the place of these rules in one role. Only the operator changes them. */
    List<String> ofRoles() {
        return Section.of(new DynamicConfigEdit(cluster).read().values())
                .section("postgresql")
                .values()
                .keySet()
                .stream()
                .filter(key -> key.startsWith("pg_hba_"))
                .toList();
    }

    /** Writes nothing if the rules stay the same. Begins again after a concurrent change. */
    public Change update(UnaryOperator<List<String>> change) {
        DynamicConfigEdit.Change done =
                new DynamicConfigEdit(cluster)
                        .update(config -> {
                            List<String> before = rules(config.values());
                            List<String> after = change.apply(before);
                            return after.equals(before)
                                    ? new LinkedHashMap<>(config.values())
                                    : ConfigTree.set(config.values(), KEY, after);
                        });
        return new Change(rules(done.before().values()), rules(done.after()));
    }

    private static List<String> rules(Map<String, ? extends @Nullable Object> values) {
        return Section.of(values).section("postgresql").texts("pg_hba");
    }
}
