package io.kumki.agent.sim;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The part of the simulation that {@code make check} and {@code make test} run. */
class FewSeedsTest {

    @ParameterizedTest
    @EnumSource
    void invariantsHold(Simulation.Mode mode) throws Exception {
        assertThat(SimulationMain.runAll(1, 6, mode)).isEmpty();
    }
}
