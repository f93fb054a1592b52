package io.kumki.agent.postgres.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ha.model.Stall;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.util.ServerErrorMessage;

class TroubleTest {

    private long nowNanos;
    private final Trouble trouble = new Trouble(() -> nowNanos);

    private void seenAt(int second) {
        nowNanos = Duration.ofSeconds(second).toNanos();
        trouble.seen(Stall.Cause.DISK_HANGS, "it hangs");
    }

    @Test
    void theAgeGrowsOnlyWithEvidence() {
        seenAt(0);
        seenAt(3);
        nowNanos = Duration.ofSeconds(7).toNanos();

        assertThat(trouble.current().map(Stall::age)).hasValue(Duration.ofSeconds(3));
    }

    @Test
    void aPauseOfTheAgentIsNoPartOfAStall() {
        seenAt(0);
        seenAt(60);

        assertThat(trouble.current().map(Stall::age)).hasValue(Duration.ZERO);
    }

    @ParameterizedTest
    @CsvSource({
        "53300, proc.c,",
        "28P01, auth.c,",
        "42501, guc.c,",
        "53000, fd.c, NO_SESSIONS",
        "53200, mcxt.c, NO_SESSIONS",
        "42501, md.c, STORAGE_FAILS",
        "58030, md.c, STORAGE_FAILS"
    })
    void onlyALoginThatFailsInTheMachineCounts(
            String state, String file, Stall.@Nullable Cause cause) {
        ServerErrorMessage error = new ServerErrorMessage("C" + state + "\0F" + file + "\0");

        assertThat(NewSessionCheck.causeOf(error)).isEqualTo(Optional.ofNullable(cause));
    }
}
