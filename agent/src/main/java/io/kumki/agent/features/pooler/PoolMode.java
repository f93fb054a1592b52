package io.kumki.agent.features.pooler;

import io.kumki.agent.config.PoolerSettings;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterSetting;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.SettingType.PoolModeName;
import io.vertx.core.Future;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the pooler's mode: the member's own setting, else the cluster's, else {@code session}.
 *
 * <p>A member that finds {@link EarlierClients} keeps transaction mode, and writes it into the
 * dynamic configuration. So all members end in the same mode. Thread-safe.
 */
public final class PoolMode {

    private static final Logger LOG = LoggerFactory.getLogger(PoolMode.class);
    private static final String KEY = ClusterSetting.POOL_MODE.key();

    private final Supplier<Map<String, Object>> inForce;
    private final BiFunction<Map<String, Object>, OptionalLong, Future<WriteOutcome>> putConfig;
    private volatile Optional<String> ofCluster = Optional.empty();
    private volatile Optional<String> unnamed = Optional.empty();
    private Future<?> write = Future.succeededFuture();

    /**
     * @param inForce the dynamic configuration, also while etcd is silent
     * @param putConfig writes the dynamic configuration if it still has that revision
     */
    public PoolMode(
            Supplier<Map<String, Object>> inForce,
            BiFunction<Map<String, Object>, OptionalLong, Future<WriteOutcome>> putConfig) {
        this.inForce = inForce;
        this.putConfig = putConfig;
    }

    /**
     * On the loop's context, after each turn. The next turn repeats a write that has failed.
     *
     * @param stored empty while etcd is silent
     */
    void observe(PoolerSettings own, Optional<DynamicConfig> stored) {
        ofCluster = PoolModeName.read(inForce.get().get(KEY));
        if (own.mode().isEmpty()
                && unnamed.equals(Optional.of(PoolerSettings.TRANSACTION))
                && write.isComplete()) {
            stored.filter(config -> config.tooLarge().isEmpty() && config.values().get(KEY) == null)
                    .ifPresent(this::keepTransactions);
        }
    }

    private void keepTransactions(DynamicConfig config) {
        Map<String, Object> values = new LinkedHashMap<>(config.values());
        values.put(KEY, PoolerSettings.TRANSACTION);
        write =
                putConfig
                        .apply(values, OptionalLong.of(config.modRevision()))
                        .onSuccess(outcome -> {
                            if (outcome.applied()) {
                                LOG.info(
                                        "the pooler may have clients that rely on transaction mode, so the dynamic configuration now has pool_mode: transaction; if they don't, set it to session");
                            }
                        });
    }

    /** The mode that an explicit setting gives this member. */
    Optional<String> named(PoolerSettings own) {
        return own.mode().or(() -> ofCluster);
    }

    /** Empty while it depends on {@link #earlierClientsFound}. */
    Optional<String> of(PoolerSettings own) {
        return named(own).or(() -> unnamed);
    }

    void earlierClientsFound(boolean found) {
        unnamed = Optional.of(found ? PoolerSettings.TRANSACTION : PoolerSettings.SESSION);
    }

    /** Only a known mode may be written to PgBouncer's files. */
    PoolerSettings applyTo(PoolerSettings own) {
        return own.inMode(of(own).orElse(PoolerSettings.SESSION));
    }
}
