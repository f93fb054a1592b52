package io.kumki.ha.fencing;

import static io.kumki.ha.Situations.NOW;
import static io.kumki.ha.Situations.leader;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ha.Rules;
import io.kumki.ha.Situations;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LeaseGap;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.Situation;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(10)
class LeaseGapTest {

    private static final LeaseGap LEASE_ENDED = new LeaseGap(5, NOW - 1, OptionalLong.empty());

    @Test
    void aSwitchoverThatIsTakenBackAsksBeforeItStartsThePrimary() {
        Situations stopped =
                leader().stopped(ClusterState.SHUT_DOWN, false)
                        .steppingDown(Optional.empty(), Optional.empty())
                        .memory(m -> m.inLeader(it -> it.withLeaseGap(LEASE_ENDED)));

        Decision takesBack = Rules.decide(stopped.get());

        assertThat(takesBack.rule()).isEqualTo("switchover.takes-lead-back");
        assertThat(takesBack.actions()).noneMatch(Action.Start.class::isInstance);
        assertThat(Rules.decide(stopped.memory(_ -> takesBack.memory()).get()).rule())
                .isEqualTo("leader.asks-after-absence");
    }

    /** As in failsafe mode, where the other members have confirmed it all the time. */
    @Test
    void aPrimaryThatKeptRunningHasNoDoubt() {
        Situation s = leader().memory(m -> m.inLeader(it -> it.withLeaseGap(LEASE_ENDED))).get();

        assertThat(LeaseGapRules.refresh(s).doubtUntilNanos()).isEmpty();
    }
}
