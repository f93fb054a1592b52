package io.kumki.ctl.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CertificatesTest {

    private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");

    @ParameterizedTest
    @CsvSource({
        "30, ''",
        "29, WARNING it expires in 29 days",
        "6, CRITICAL it expires in 6 days",
        "-1, CRITICAL it has expired"
    })
    void certificates_are_reported_a_month_ahead(int days, String expected) {
        assertThat(
                        Certificates.check("it", NOW.plus(Duration.ofDays(days)), NOW)
                                .map(found -> found.severity() + " " + found.problem())
                                .orElse(""))
                .isEqualTo(expected);
    }
}
