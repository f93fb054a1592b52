package io.kumki.agent.node;

import io.kumki.agent.config.BootstrapConfig;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.ha.model.Self;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The local configuration and what becomes of it under a dynamic configuration. */
public interface ConfigurationSource {

    /**
     * This member as configured. {@code canRewind} is the server's answer, see {@code
     * PostgresServer.canRewind}.
     */
    Self self(boolean canRewind);

    BootstrapConfig bootstrap();

    /**
     * Settings before the store was read: from the cached copy of the dynamic configuration, else
     * {@code bootstrap.dcs}.
     */
    ClusterSettings initialSettings();

    /**
     * The settings that a bootstrap has found in a backup. They keep the present times, because the
     * lease depends on those.
     */
    default Optional<ClusterSettings> recoveredSettings() {
        return Optional.empty();
    }

    /**
     * Takes over a dynamic configuration with a revision not seen before; the old one stays in
     * force if it is refused.
     *
     * @param ours whether the data directory is this cluster's or empty: another's files stay as
     *     they are
     */
    ClusterSettings accept(DynamicConfig config, boolean ours);

    /** A turn is over: time for what may wait, such as the copy in the data directory. */
    default void turnEnded() {}

    /** Server parameters that the configuration names, but not as they may be; a sentence each. */
    default List<String> parameterProblems() {
        return List.of();
    }

    /** The {@link #parameterProblems} that say that a value isn't in force. */
    default List<String> rejectedParameters() {
        return List.of();
    }

    /** The local copy of the dynamic configuration, for a store that has none. */
    Map<String, Object> ownDynamicConfig();
}
