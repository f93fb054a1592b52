package io.kumki.agent.ha;

import static io.kumki.agent.ha.Situations.NOW;
import static io.kumki.agent.ha.Situations.leader;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.ha.LocalServer.ClusterState;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(10)
class AbsenceTest {

    private static final Absence LEASE_ENDED = new Absence(5, NOW - 1, OptionalLong.empty());

    @Test
    void aSwitchoverThatIsTakenBackAsksBeforeItStartsThePrimary() {
        Situations stopped =
                leader().stopped(ClusterState.SHUT_DOWN, false)
                        .steppingDown(Optional.empty(), Optional.empty())
                        .memory(m -> m.inLeader(it -> it.withAbsence(LEASE_ENDED)));

        Decision takesBack = Rules.decide(stopped.get());

        assertThat(takesBack.rule()).isEqualTo("switchover.takes-lead-back");
        assertThat(takesBack.actions()).noneMatch(Action.Start.class::isInstance);
        assertThat(Rules.decide(stopped.memory(_ -> takesBack.memory()).get()).rule())
                .isEqualTo("leader.asks-after-absence");
    }

    /** As in failsafe mode, where the other members have confirmed it all the time. */
    @Test
    void aPrimaryThatKeptRunningHasNoDoubt() {
        Situation s = leader().memory(m -> m.inLeader(it -> it.withAbsence(LEASE_ENDED))).get();

        assertThat(Absence.refresh(s).doubtUntilNanos()).isEmpty();
    }
}
