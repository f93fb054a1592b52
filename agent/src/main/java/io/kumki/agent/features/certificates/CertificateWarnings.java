package io.kumki.agent.features.certificates;

import io.kumki.common.tls.CertificateReport;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Logs each certificate that is due, and each file that can't be used, once a day. */
final class CertificateWarnings {

    private static final Logger LOG = LoggerFactory.getLogger(CertificateWarnings.class);

    private final Map<String, Instant> logged = new HashMap<>();

    void log(CertificateReport report, Instant now) {
        next(report, now)
                .forEach((text, level) ->
                        LOG.atLevel(level)
                                .addKeyValue("reason", text)
                                .log(
                                        "a certificate needs attention; see \"Renew\" in docs/tasks/tls.md"));
    }

    /** What is new, or was last logged a day ago. */
    Map<String, Level> next(CertificateReport report, Instant now) {
        Map<String, Level> texts = new HashMap<>();
        report.certificates().stream()
                .filter(one -> one.due(now))
                .forEach(one ->
                        texts.put(one.describe(now), one.expired(now) ? Level.ERROR : Level.WARN));
        report.problems().stream()
                .filter(one -> one.kind() != CertificateReport.Kind.UNREACHABLE)
                .forEach(one -> texts.put(one.message(), Level.ERROR));
        logged.keySet().retainAll(texts.keySet());
        logged.values().removeIf(time -> Duration.between(time, now).toDays() != 0);
        texts.keySet().removeAll(logged.keySet());
        texts.keySet().forEach(text -> logged.put(text, now));
        return texts;
    }
}
