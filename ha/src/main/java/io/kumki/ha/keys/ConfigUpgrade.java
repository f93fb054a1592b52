package io.kumki.ha.keys;

import io.kumki.dcs.cluster.ClusterSetting;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.Member;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.Situation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The leader's own changes to the dynamic configuration.
 *
 * <p>It writes {@code synchronous_mode: true} and {@code failsafe_mode: true} where they are
 * absent. These defaults can't be a way of reading an absent key, because Patroni and older agents
 * read it as false. They would ignore the keys {@code sync} and {@code failsafe}, and their leader
 * wouldn't maintain them.
 */
public final class ConfigUpgrade {

    private static final String MODE = ClusterSetting.SYNCHRONOUS_MODE.key();
    private static final String FAILSAFE = ClusterSetting.FAILSAFE_MODE.key();
    private static final String NAMES = "synchronous_standby_names";

    /** Clusters of release 0.7.0 have this key, which means nothing today. */
    private static final String EDITION = "edition";

    private ConfigUpgrade() {}

    /** The next change. Call it only on the leader. */
    public static Optional<Action> due(Situation s) {
        return changeable(s).flatMap(config -> change(s, config));
    }

    private static Optional<Action> change(Situation s, DynamicConfig config) {
        Map<String, Object> values = new LinkedHashMap<>(config.values());
        List<String> changes = new ArrayList<>();
        if (turnsSynchronous(s)) {
            values.put(MODE, true);
            changes.add(
                    "synchronous_mode is now true, so that a failover loses no acknowledged commit. Set it to false for asynchronous replication");
        }
        if (values.get(FAILSAFE) == null && writesDefaults(s)) {
            values.put(FAILSAFE, true);
            changes.add(
                    "failsafe_mode is now true, so that an outage of etcd stops no write. Set it to false to stop the primary instead");
        }
        if (values.containsKey(EDITION)) {
            values.remove(EDITION);
            changes.add("the key edition is removed, because all clusters have the same defaults");
        }
        return changes.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new Action.ChangeConfig(
                                values, config.modRevision(), String.join("; ", changes)));
    }

    /** Whether the leader is about to write {@code synchronous_mode: true}. */
    public static boolean turnsSynchronous(Situation s) {
        return writesDefaults(s)
                && s.server().answer().orElse(null) instanceof Answer.Primary primary
                && changeable(s)
                        .filter(config -> config.values().get(MODE) == null)
                        .filter(config -> !hasOwnNames(s, config, primary))
                        .isPresent();
    }

    /**
     * Whether this is the primary of a cluster without Patroni. Both modes protect only a primary,
     * and a cluster that still has Patroni keeps the behaviour that Patroni gave it.
     */
    private static boolean writesDefaults(Situation s) {
        return !s.self().standalone()
                && s.settings().standbyCluster().isEmpty()
                && s.server().answer().orElse(null) instanceof Answer.Primary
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
