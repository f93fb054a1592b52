package io.kumki.ha.keys;

import io.kumki.dcs.cluster.ClusterSetting;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.Member;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.Situation;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The leader's own changes to the dynamic configuration.
 *
 * <p>It writes {@code synchronous_mode: true} where that key is absent. The default can't be a way
 * of reading the absent key, because Patroni and older agents read it as false. Their standbys
 * would ignore the sync key, and their leader would delete it.
 */
public final class ConfigUpgrade {

    private static final String MODE = ClusterSetting.SYNCHRONOUS_MODE.key();
    private static final String NAMES = "synchronous_standby_names";

    /** Clusters of release 0.7.0 have this key, which means nothing today. */
    private static final String EDITION = "edition";

    private ConfigUpgrade() {}

    /** The next change. Call it only on the leader. */
    public static Optional<Action> due(Situation s) {
        return changeable(s)
                .flatMap(config -> {
                    Map<String, Object> values = new LinkedHashMap<>(config.values());
                    String change;
                    if (turnsSynchronous(s)) {
                        values.put(MODE, true);
                        change =
                                "synchronous_mode is now true, so that a failover loses no acknowledged commit. Set it to false for asynchronous replication";
                    } else if (values.containsKey(EDITION)) {
                        values.remove(EDITION);
                        change =
                                "the key edition is removed, because all clusters have the same defaults";
                    } else {
                        return Optional.empty();
                    }
                    return Optional.of(
                            new Action.ChangeConfig(values, config.modRevision(), change));
                });
    }

    /** Whether the leader is about to write {@code synchronous_mode: true}. */
    public static boolean turnsSynchronous(Situation s) {
        return !s.self().standalone()
                && s.settings().standbyCluster().isEmpty()
                && s.server().answer().orElse(null) instanceof Answer.Primary primary
                && changeable(s)
                        .filter(config -> config.values().get(MODE) == null)
                        .filter(config -> !hasOwnNames(s, config, primary))
                        .isPresent()
                && s.cluster().members().values().stream()
                        .filter(member -> !member.name().equals(s.me()))
                        .allMatch(Member::runsKumki);
    }

    private static Optional<DynamicConfig> changeable(Situation s) {
        return s.cluster()
                .config()
                .filter(config -> config.tooLarge().isEmpty())
                .filter(_ -> !s.paused() && s.cluster().procedure().isEmpty());
    }

    /**
     * Whether the user has chosen the synchronous standbys. While the sync key exists, the value in
     * force is the agent's.
     */
    private static boolean hasOwnNames(Situation s, DynamicConfig config, Answer.Primary primary) {
        boolean inForce =
                s.cluster().sync().modRevision() == 0 && !primary.info().sync().inForce().isEmpty();
        return inForce
                || config.values().get("postgresql") instanceof Map<?, ?> section
                        && section.get("parameters") instanceof Map<?, ?> parameters
                        && parameters.get(NAMES) instanceof String names
                        && !names.isBlank();
    }
}
