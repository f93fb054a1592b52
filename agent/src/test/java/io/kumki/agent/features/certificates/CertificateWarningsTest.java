package io.kumki.agent.features.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.common.tls.CertificateInUse;
import io.kumki.common.tls.CertificateReport;
import io.kumki.common.tls.CertificateUse;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

class CertificateWarningsTest {
    private static final Instant END = Instant.parse("2030-01-31T12:00:00Z");
    private final CertificateWarnings warnings = new CertificateWarnings();

    @Test
    void warnsDailyFromThirtyDaysOnAndAtOnceAfterTheEnd() {
        assertThat(logged(730, 31 * 24)).isEmpty();
        assertThat(logged(730, 29 * 24))
                .containsEntry(
                        "etcd's certificate (CN=pg-1, pg-1:2379) expires on 2030-01-31T12:00:00Z",
                        Level.WARN);
        assertThat(logged(730, 28 * 24 + 1)).isEmpty();
        assertThat(logged(730, 28 * 24)).hasSize(1);
        assertThat(logged(730, 1)).containsValue(Level.WARN);
        assertThat(logged(730, -1)).containsValue(Level.ERROR);
    }

    @Test
    void aShortLivedCertificateCountsOnlyWhenItsRenewalIsLate() {
        assertThat(logged(2, 47)).hasSize(1);
        assertThat(logged(7, 56)).isEmpty();
        assertThat(logged(1, 8)).isEmpty();
        assertThat(logged(1, 5)).hasSize(1);
    }

    private Map<String, Level> logged(int lifetimeDays, int hoursLeft) {
        CertificateInUse one =
                new CertificateInUse(
                        CertificateUse.ETCD,
                        "pg-1:2379",
                        "CN=pg-1",
                        "CN=ca",
                        END.minus(Duration.ofDays(lifetimeDays)),
                        END);
        return warnings.next(
                new CertificateReport(List.of(one), List.of()),
                END.minus(Duration.ofHours(hoursLeft)));
    }
}
