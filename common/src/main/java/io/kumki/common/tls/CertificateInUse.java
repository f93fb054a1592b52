package io.kumki.common.tls;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * A certificate whose expiry would break connections.
 *
 * @param where its file, or the {@code host:port} that serves it
 */
public record CertificateInUse(
        CertificateUse use,
        String where,
        String subject,
        String issuer,
        Instant notBefore,
        Instant notAfter) {

    /** Of a chain, the certificate that ends first, because a chain needs all of them. */
    public static CertificateInUse ofChain(
            CertificateUse use, String where, List<X509Certificate> chain) {
        return of(
                use,
                where,
                Collections.min(chain, Comparator.comparing(X509Certificate::getNotAfter)));
    }

    public static CertificateInUse of(
            CertificateUse use, String where, X509Certificate certificate) {
        return new CertificateInUse(
                use,
                where,
                certificate.getSubjectX500Principal().getName(),
                certificate.getIssuerX500Principal().getName(),
                certificate.getNotBefore().toInstant(),
                certificate.getNotAfter().toInstant());
    }

    public boolean expired(Instant now) {
        return now.isAfter(notAfter);
    }

    /**
     * Whether less than 30 days and less than a quarter of its lifetime are left. Programs that
     * renew short-lived certificates usually do so when a third is left, which must cause no
     * warning. The last two days always count, unless the whole lifetime is shorter.
     */
    public boolean due(Instant now) {
        Duration twoDays = Duration.ofDays(2);
        boolean lastDays =
                !notBefore.plus(twoDays).isAfter(notAfter) && now.plus(twoDays).isAfter(notAfter);
        return lastDays || endsWithin(now, Duration.ofDays(30), 4);
    }

    /** Whether less than 7 days and less than a tenth of its lifetime are left. */
    public boolean urgent(Instant now) {
        return endsWithin(now, Duration.ofDays(7), 10);
    }

    private boolean endsWithin(Instant now, Duration time, int partOfLifetime) {
        Duration part = Duration.between(notBefore, notAfter).dividedBy(partOfLifetime);
        return now.plus(time).isAfter(notAfter) && now.plus(part).isAfter(notAfter);
    }

    /** Such as "etcd's certificate (CN=pg-1, 10.0.0.1:2379) expired on 2030-01-31T12:00:00Z". */
    public String describe(Instant now) {
        return "%s (%s, %s) %s on %s"
                .formatted(
                        use.words(),
                        subject,
                        where,
                        expired(now) ? "expired" : "expires",
                        notAfter);
    }
}
