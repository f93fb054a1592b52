package io.kumki.ha.election;

import static io.kumki.ha.Situations.standby;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ha.MemoryUpdate;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ElectionWatchTest {

    @Test
    void aFormerLeaderYieldsUntilItIsAStandbyOfTheNewPrimary() {
        assertThat(stillYields(handedOver())).isFalse();
        assertThat(stillYields(handedOver().vacant())).isTrue();
        assertThat(stillYields(handedOver().held("n3"))).isTrue();
        assertThat(stillYields(handedOver().stopped(LocalServer.ClusterState.SHUT_DOWN, false)))
                .isTrue();
    }

    @Test
    void otherReasonsToYieldLastTheirFullTime() {
        assertThat(stillYields(standby().yields(Duration.ofSeconds(3)))).isTrue();
        assertThat(stillYields(handedOver().yields(Duration.ofSeconds(30)))).isTrue();
        assertThat(stillYields(handedOver().promisedTo("n1"))).isTrue();
    }

    private static Situations handedOver() {
        return standby()
                .yields(Duration.ofSeconds(3))
                .memory(m -> m.inElection(it -> it.withHandOverUntilNanos(it.yieldUntilNanos())));
    }

    private static boolean stillYields(Situations situation) {
        return MemoryUpdate.refresh(situation.get()).election().yieldUntilNanos().isPresent();
    }
}
