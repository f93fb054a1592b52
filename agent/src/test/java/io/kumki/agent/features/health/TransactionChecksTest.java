package io.kumki.agent.features.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.health.TransactionAges;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TransactionChecksTest {

    @ParameterizedTest
    @CsvSource({
        "999999999, 0, 200000000, PT59M, ''",
        "1000000000, 0, 200000000, PT0S, WARNING {}",
        "0, 1000000000, 200000000, PT0S, WARNING {}",
        "1600000000, 0, 1500000000, PT0S, ''",
        "2050000000, 0, 2000000000, PT0S, CRITICAL {write=at_risk}",
        "2144483647, 0, 200000000, PT0S, CRITICAL {write=no}",
        "0, 0, 200000000, PT1H, WARNING {}"
    })
    void theAges(long ids, long multixactIds, long vacuumAge, Duration prepared, String expected) {
        TransactionChecks checks =
                new TransactionChecks(
                        new TransactionAges(ids, multixactIds, prepared),
                        vacuumAge,
                        400_000_000,
                        Optional.empty(),
                        15);

        assertThat(
                        checks.findings().stream()
                                .map(one -> one.severity() + " " + one.effects())
                                .collect(Collectors.joining("; ")))
                .isEqualTo(expected);
    }
}
