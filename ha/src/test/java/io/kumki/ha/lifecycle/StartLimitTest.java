package io.kumki.ha.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ha.AfterOperation;
import io.kumki.ha.Situations;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperationOutcome;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A restart's own limit lasts as long as its start does. */
@Timeout(10)
class StartLimitTest {

    private static final Duration LIMIT = Duration.ofSeconds(7);

    private static Memory after(OperationOutcome outcome) {
        Situation.Ongoing restart =
                new Situation.Ongoing(new Operation.Restart(LIMIT), 0, Optional.empty());
        return AfterOperation.of(
                Memory.FRESH, restart, outcome, Duration.ofSeconds(30), Situations.NOW);
    }

    @Test
    void aStartThatMissedItIsLateAtOnce() {
        Memory memory = after(new OperationOutcome.StillStarting());

        assertThat(memory.leader().startLimit()).contains(LIMIT);
        assertThat(memory.leader().crashedSinceNanos())
                .isEqualTo(OptionalLong.of(Situations.NOW - LIMIT.toNanos()));
    }

    @Test
    void itIsForgottenWithTheStart() {
        Memory memory = after(new OperationOutcome.StillStarting());

        assertThat(
                        memory.inLeader(it -> it.withCrashedSince(OptionalLong.empty()))
                                .leader()
                                .startLimit())
                .isEmpty();
        assertThat(after(new OperationOutcome.Done("")).leader().startLimit()).isEmpty();
    }
}
