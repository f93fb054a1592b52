package io.kumki.ctl.install.machine;

import io.kumki.ctl.config.ConfigTree;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.procedure.ProcedureFlow;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.DynamicConfig;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Changes a cluster's dynamic configuration. */
public record DynamicConfigEdit(ClusterAccess cluster) {

    /** The configuration before and after a change. */
    public record Change(DynamicConfig before, Map<String, @Nullable Object> after) {}

    /** Writes nothing if the values stay the same. Begins again after a concurrent change. */
    public Change update(Function<DynamicConfig, Map<String, @Nullable Object>> change) {
        return ProcedureFlow.update(
                () -> {
                    DynamicConfig config = read();
                    return new Change(config, change.apply(config));
                },
                this::write);
    }

    @SuppressWarnings("NullAway") // JSON has nulls; the port's type says so in words only
    private WriteOutcome write(Change change) {
        long revision = change.before().modRevision();
        if (ConfigTree.same(change.after(), change.before().values())) {
            return new WriteOutcome.Applied(revision);
        }
        return cluster.write(
                cluster.store()
                        .putConfig(new LinkedHashMap<>(change.after()), OptionalLong.of(revision)));
    }

    public DynamicConfig read() {
        return cluster.read()
                .config()
                .filter(config -> config.unusable().isEmpty() && !config.values().isEmpty())
                .orElseThrow(() ->
                        new CtlException(
                                "etcd has no usable configuration of the cluster "
                                        + cluster.name()));
    }
}
