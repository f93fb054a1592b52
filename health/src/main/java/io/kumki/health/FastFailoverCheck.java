package io.kumki.health;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FastFailover;
import java.util.Optional;

/** Reports that {@code fast_failover} is on, but can't work. */
final class FastFailoverCheck {

    private FastFailoverCheck() {}

    static Optional<Finding> of(ClusterView view) {
        ClusterSettings settings = view.settings();
        return FastFailover.obstacle(view, settings)
                .filter(_ -> settings.fastFailover())
                .map(obstacle ->
                        Finding.Check.settings.warning(
                                "fast_failover has no effect, because " + obstacle.problem(),
                                obstacle.remedy()));
    }
}
