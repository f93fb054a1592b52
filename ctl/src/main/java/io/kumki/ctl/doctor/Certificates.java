package io.kumki.ctl.doctor;

import io.kumki.ctl.config.CtlConfig;
import io.kumki.ctl.doctor.Finding.Check;
import io.kumki.ctl.output.Amounts;
import io.kumki.dcs.tls.PemFile;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks when certificates expire. */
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
                                        subject
                                                + (end.isBefore(now)
                                                        ? " has expired"
                                                        : " expires in "
                                                                + Amounts.count(days, "day")),
                                        "Renew it, then run kumkictl reload.")
                                .criticalIf(days < CRITICAL_DAYS));
    }

    /** The files that the local configuration names. */
    static List<Finding> ofFiles(CtlConfig config, Instant now) {
        return Stream.concat(OWN.stream(), AUTHORITIES.stream())
                .flatMap(key -> config.value(key).flatMap(file -> ofFile(key, file, now)).stream())
                .toList();
    }

    private static Optional<Finding> ofFile(String key, String file, Instant now) {
        String subject = key + " (" + file + ")";
        try {
            List<Instant> ends =
                    new PemFile(key, Path.of(file))
                            .certificates().stream()
                                    .map(one -> one.getNotAfter().toInstant())
                                    .sorted()
                                    .toList();
            // a chain needs all its certificates, but a bundle may keep old authorities
            return check(subject, OWN.contains(key) ? ends.getFirst() : ends.getLast(), now);
        } catch (IllegalArgumentException e) {
            return Optional.of(
                    Check.certificates.note(
                            subject + " can't be read: " + e.getMessage(),
                            "Check the path, and run doctor as the agent's user."));
        }
    }
}
