package io.kumki.ctl.install;

import io.kumki.config.Section;
import io.kumki.ctl.config.ConfigTree;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.procedure.ProcedureFlow;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.DynamicConfig;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The access rules in a cluster's dynamic configuration. */
public record SharedRules(ClusterAccess cluster) {

    public static final String KEY = "postgresql.pg_hba";

    /** The rules before and after a change. */
    public record Change(List<String> before, List<String> after) {}

    private record Draft(DynamicConfig config, Change change) {}

    /** Empty if the configuration has none. */
    public List<String> read() {
        return rules(config());
    }

    /** Writes nothing if the rules stay the same. Begins again after a concurrent change. */
    public Change update(UnaryOperator<List<String>> change) {
        return ProcedureFlow.update(
                        () -> {
                            DynamicConfig config = config();
                            return new Draft(
                                    config, new Change(rules(config), change.apply(rules(config))));
                        },
                        this::write)
                .change();
    }

    @SuppressWarnings("NullAway") // JSON has nulls; the port's type says so in words only
    private WriteOutcome write(Draft draft) {
        if (draft.change().after().equals(draft.change().before())) {
            return new WriteOutcome.Applied(draft.config().modRevision());
        }
        Map<String, @Nullable Object> values =
                ConfigTree.set(draft.config().values(), KEY, draft.change().after());
        return cluster.write(
                cluster.store()
                        .putConfig(
                                new LinkedHashMap<>(values),
                                OptionalLong.of(draft.config().modRevision())));
    }

    private DynamicConfig config() {
        return cluster.read()
                .config()
                .filter(config -> config.unusable().isEmpty() && !config.values().isEmpty())
                .orElseThrow(() ->
                        new CtlException(
                                "etcd has no usable configuration of the cluster "
                                        + cluster.name()));
    }

    private static List<String> rules(DynamicConfig config) {
        return Section.of(config.values()).section("postgresql").texts("pg_hba");
    }
}
