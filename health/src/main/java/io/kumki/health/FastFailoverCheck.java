package io.kumki.health;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FastFailover;
import java.util.Optional;

/** Reports that {@code fast_failover} is on, but can't work, or is slowed. */
final class FastFailoverCheck {

    private FastFailoverCheck() {}

    static Optional<Finding> of(ClusterView view) {
        ClusterSettings settings = view.settings();
        return FastFailover.obstacle(view, settings)
                .filter(_ -> settings.fastFailover())
                .map(obstacle ->
                        Finding.Check.settings.warning(
                                "fast_failover has no effect, because " + obstacle.problem(),
                                obstacle.remedy()))
                .or(() ->
                        settings.stallLimitBesideFastFailover()
                                .map(problem ->
                                        Finding.Check.settings.note(
                                                problem,
                                                "Unless your storage can pause that long, run kumkictl edit-config -s primary_stall_timeout=null.")));
    }
}
