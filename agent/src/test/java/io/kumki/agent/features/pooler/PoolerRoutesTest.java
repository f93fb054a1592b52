package io.kumki.agent.features.pooler;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.time.StoppedClock;
import io.kumki.config.HostPort;
import io.kumki.ha.Situations;
import io.kumki.ha.model.Machines;
import io.kumki.ha.model.ShortLease;
import io.kumki.ha.model.Situation;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class PoolerRoutesTest {

    private final StoppedClock clock = new StoppedClock();
    private final AtomicInteger changes = new AtomicInteger();
    private final Situation leads = Situations.leader().get();
    private final Situation held =
            leads.withMachines(
                    new Machines(Set.of(), ShortLease.NONE.withState(ShortLease.State.HELD)));

    @SuppressWarnings("NullAway") // the search asks no member here
    private final PoolerRoutes routes =
            new PoolerRoutes(
                    new Serving(clock),
                    new PrimarySearch(null, clock, _ -> {}),
                    clock,
                    changes::incrementAndGet);

    @Test
    void aHeldPrimaryClosesItsPoolerOnlyIfTheHoldLasts() {
        assertThat(state(held)).isEqualTo(Route.State.IN_DOUBT);

        clock.due.run();
        assertThat(changes).hasValue(1);
        assertThat(state(held)).isEqualTo(Route.State.CUT_OFF);

        assertThat(state(leads)).isNotEqualTo(Route.State.CUT_OFF);
        assertThat(state(held)).as("in the next hold").isEqualTo(Route.State.IN_DOUBT);
    }

    private Route.State state(Situation s) {
        routes.observe(s);
        return routes.toPrimary(s, Optional.of(new Target(s.me(), new HostPort("a", 5432))))
                .state();
    }
}
