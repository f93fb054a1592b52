package io.kumki.ha.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class OperationOutcomeTest {

    @Test
    void aComparisonEndsWithASentence() {
        assertThat(
                        new OperationOutcome.Assessed(new Divergence.Unknown("n1 doesn't answer"))
                                .text())
                .isEqualTo("done: the WAL couldn't be compared (n1 doesn't answer)");
    }
}
