package io.kumki.restapi.metrics;

import io.kumki.common.tls.CertificateInUse;
import io.kumki.common.tls.CertificateReport;
import io.kumki.restapi.NodeView;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;

/** The {@code kumki_certificate_*} gauges. A member without TLS has none. */
final class CertificateMetrics {

    private final SampledMeters meters;
    private final NodeView view;

    CertificateMetrics(MeterRegistry registry, NodeView view) {
        this.meters = new SampledMeters(registry);
        this.view = view;
    }

    void update() {
        CertificateReport report = view.certificates();
        meters.replaceAll(() -> {
            report.certificates().forEach(this::dates);
            if (!report.certificates().isEmpty() || !report.problems().isEmpty()) {
                meters.gauge(
                        "kumki_certificate_files_refused",
                        "Certificate files that can't be read or used",
                        report.problems().stream()
                                .filter(problem ->
                                        problem.kind() != CertificateReport.Kind.UNREACHABLE)
                                .map(CertificateReport.Problem::where)
                                .distinct()
                                .count());
            }
        });
    }

    private void dates(CertificateInUse one) {
        String[] tags = {"use", one.use().label(), "where", one.where(), "subject", one.subject()};
        meters.gauge(
                "kumki_certificate_expiry_timestamp_seconds",
                "When a certificate in use expires",
                one.notAfter().getEpochSecond(),
                tags);
        meters.gauge(
                "kumki_certificate_lifetime_seconds",
                "Time from a certificate's start to its expiry",
                Duration.between(one.notBefore(), one.notAfter()).toSeconds(),
                tags);
    }
}
