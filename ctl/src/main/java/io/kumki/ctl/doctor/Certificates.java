package io.kumki.ctl.doctor;

import io.kumki.common.tls.CertificateInUse;
import io.kumki.common.tls.CertificateUse;
import io.kumki.common.tls.PemFile;
import io.kumki.ctl.config.CtlConfig;
import io.kumki.health.CertificateChecks;
import io.kumki.health.Finding;
import io.kumki.health.Finding.Check;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks the certificates that no agent reports. */
final class Certificates {

    private static final int WARNING_DAYS = 30;
    private static final int CRITICAL_DAYS = 7;

    private static final List<String> OWN =
            List.of(
                    "restapi.certfile",
                    "ctl.certfile",
                    "etcd3.cert",
                    "postgresql.authentication.superuser.sslcert",
                    "postgresql.authentication.replication.sslcert");
    private static final List<String> AUTHORITIES =
            List.of("restapi.cafile", "ctl.cacert", "etcd3.cacert");

    private Certificates() {}

    static Optional<Finding> check(String subject, Instant end, Instant now) {
        long days = Duration.between(now, end).toDays();
        return days >= WARNING_DAYS
                ? Optional.empty()
                : Optional.of(
                        Check.certificates
                                .warning(
                                        subject + CertificateChecks.ending(end, now),
                                        CertificateChecks.RENEW)
                                .criticalIf(days < CRITICAL_DAYS));
    }

    /** The files that the local configuration names. */
    static List<Finding> ofFiles(CtlConfig config, Instant now, List<Finding> reported) {
        return Stream.concat(OWN.stream(), AUTHORITIES.stream())
                .flatMap(key ->
                        config
                                .value(key)
                                .filter(file ->
                                        reported.stream()
                                                .noneMatch(one -> one.problem().contains(file)))
                                .flatMap(file -> ofFile(key, file, now))
                                .stream())
                .toList();
    }

    private static Optional<Finding> ofFile(String key, String file, Instant now) {
        String subject = key + " (" + file + ")";
        try {
            List<CertificateInUse> all =
                    new PemFile(key, Path.of(file))
                            .certificates().stream()
                                    .map(one ->
                                            CertificateInUse.of(
                                                    CertificateUse.REST_CLIENT, file, one))
                                    .sorted(Comparator.comparing(CertificateInUse::notAfter))
                                    .toList();
            // a chain needs all its certificates, but a bundle may keep old authorities
            return Optional.of(OWN.contains(key) ? all.getFirst() : all.getLast())
                    .filter(one -> one.due(now))
                    .map(one ->
                            Check.certificates
                                    .warning(
                                            subject + CertificateChecks.ending(one.notAfter(), now),
                                            CertificateChecks.RENEW)
                                    .criticalIf(one.urgent(now)));
        } catch (IllegalArgumentException e) {
            return Optional.of(
                    Check.certificates.unknown(
                            subject + " can't be read: " + e.getMessage(),
                            "Check the path, and run doctor as the agent's user."));
        }
    }
}
