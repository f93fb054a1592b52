package io.kumki.agent.features.pooler;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ha.Situations;
import io.kumki.ha.model.Divergence;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class UnfitStandbyTest {

    private final UnfitStandby unfit = new UnfitStandby();
    private final Situations formerPrimary =
            Situations.standby().answers(Situations.standbyAnswer(1000, false)).wrote("n2", 2);

    @Test
    void aDivergedStandbyClosesThePortAtOnce() {
        assertThat(closesAt(0, formerPrimary.verdict(new Divergence.Diverged("")))).isTrue();
        assertThat(closesAt(1, Situations.standby())).isFalse();
    }

    @Test
    void anotherCauseMustOutlastASwitchover() {
        assertThat(closesAt(0, formerPrimary)).isFalse();
        assertThat(closesAt(14, formerPrimary)).isFalse();
        assertThat(closesAt(15, formerPrimary)).isTrue();
    }

    private boolean closesAt(int second, Situations s) {
        unfit.observe(s.at(Situations.NOW + Duration.ofSeconds(second).toNanos()).get());
        return unfit.closesPort();
    }
}
