package io.kumki.health;

import io.kumki.dcs.cluster.ClusterSetting;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FastFailover;
import java.util.Optional;

/**
 * Reports why a dead machine wouldn't be replaced within seconds, or a sick one later than usual.
 */
final class FastFailoverCheck {

    private FastFailoverCheck() {}

    static Optional<Finding> of(ClusterView view) {
        ClusterSettings settings = view.settings();
        Optional<Boolean> chosen =
                view.config()
                        .flatMap(config ->
                                ClusterSetting.FAST_FAILOVER.writtenFlag(config.values()));
        if (chosen.equals(Optional.of(false))) {
            return switchedOff(view, settings);
        }
        return FastFailover.obstacle(view, settings)
                .flatMap(obstacle -> finding(obstacle, settings, chosen.isPresent()))
                .or(() ->
                        settings.stallLimitBesideFastFailover()
                                .map(problem ->
                                        Finding.Check.settings.note(
                                                problem,
                                                "Unless your storage can pause that long, run kumkictl edit-config -s primary_stall_timeout=null.")));
    }

    private static Optional<Finding> switchedOff(ClusterView view, ClusterSettings settings) {
        return view.sync().standbys().isEmpty()
                ? Optional.empty()
                : Optional.of(
                        Finding.Check.settings.note(
                                "fast_failover is false, so " + cost(settings),
                                "For a failover within seconds, run kumkictl edit-config -s fast_failover=null."));
    }

    /** A user who never asked for it needn't hear that a cluster without a standby has none. */
    private static Optional<Finding> finding(
            FastFailover.Obstacle obstacle, ClusterSettings settings, boolean asked) {
        String problem = "fast_failover has no effect, because " + obstacle.problem();
        if (obstacle.kind() == FastFailover.Kind.NO_SUCCESSOR) {
            return Optional.of(Finding.Check.settings.warning(problem, obstacle.remedy()))
                    .filter(_ -> asked);
        }
        problem += ". So " + cost(settings);
        return Optional.of(
                asked || obstacle.kind() == FastFailover.Kind.FENCE
                        ? Finding.Check.settings.warning(problem, obstacle.remedy())
                        : Finding.Check.settings.note(problem, obstacle.remedy()));
    }

    private static String cost(ClusterSettings settings) {
        return "a dead machine stops writes for up to "
                + settings.timing().ttl().toSeconds()
                + " s";
    }
}
