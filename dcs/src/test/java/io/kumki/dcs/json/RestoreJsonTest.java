package io.kumki.dcs.json;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Origin;
import io.kumki.dcs.cluster.RestoreState.Phase;
import io.kumki.dcs.cluster.RestoreState.Report;
import io.kumki.dcs.cluster.RestoreState.Request;
import io.kumki.dcs.cluster.RestoreState.Stage;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RestoreJsonTest {
    private static final MemberName N1 = new MemberName("n1");
    private static final RestoreState STATE =
            RestoreState.NONE
                    .with(
                            new Generation(
                                    7,
                                    Optional.of(Instant.parse("2026-12-18T10:32:40.123456Z")),
                                    N1,
                                    new Origin(3, N1, "7000000000000000001", true),
                                    Stage.KEPT,
                                    4,
                                    "done"))
                    .with(
                            new Request(
                                    8,
                                    Optional.empty(),
                                    N1,
                                    Phase.CHECKING,
                                    Map.of(
                                            N1,
                                            new Report(true, ""),
                                            new MemberName("n2"),
                                            new Report(false, "no room")),
                                    ""));

    @Test
    void readsWhatItWrote() {
        assertThat(RestoreJson.read(RestoreJson.write(STATE), 0)).isEqualTo(Parsed.fine(STATE));
    }

    @ParameterizedTest
    @ValueSource(strings = {"CHECKING", "undo", "phase", "refused"})
    void aDamagedRequestIsDroppedAndTheGenerationStays(String word) {
        Parsed<RestoreState> read =
                RestoreJson.read(RestoreJson.write(STATE).replace(word, "other"), 0);

        assertThat(read.value()).isEqualTo(STATE.withoutRequest());
        assertThat(read.problems()).isNotEmpty();
    }
}
