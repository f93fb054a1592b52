package io.kumki.agent.features.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreState.Stage;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DutyTest {

    private static final Instant THEN = Instant.parse("2026-12-18T10:00:00Z");
    private static final MemberName LEADER = new MemberName("n1");

    @ParameterizedTest
    @CsvSource({"KEPT, 500, true", "CONFIRMED, 23, true", "CONFIRMED, 24, false"})
    void backupsAreKeptForASecondRestore(Stage stage, int hours, boolean kept) {
        RestoreState restore =
                RestoreState.NONE.with(
                        new RestoreState.Generation(
                                RestoreState.NONE.nextNumber(THEN),
                                Optional.of(THEN),
                                LEADER,
                                new RestoreState.Origin(0, LEADER, "1", true),
                                stage,
                                2,
                                ""));

        assertThat(Duty.keepsAll(restore, THEN.plus(Duration.ofHours(hours)))).isEqualTo(kept);
    }
}
