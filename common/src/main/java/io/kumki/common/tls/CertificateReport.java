package io.kumki.common.tls;

import java.util.List;

/**
 * The certificates that a member uses, and what went wrong while it looked at them.
 *
 * @param current false before the first look, and after one that failed
 */
public record CertificateReport(
        List<CertificateInUse> certificates, List<Problem> problems, boolean current) {

    /** Without TLS. */
    public static final CertificateReport NONE = new CertificateReport(List.of(), List.of());

    public CertificateReport {
        certificates = List.copyOf(certificates);
        problems = List.copyOf(problems);
    }

    public CertificateReport(List<CertificateInUse> certificates, List<Problem> problems) {
        this(certificates, problems, true);
    }

    public CertificateReport outdated() {
        return new CertificateReport(certificates, problems, false);
    }

    /** Why a certificate is missing from the report, or isn't the one in its file. */
    public enum Kind {
        /** A file can't be read, or holds no certificate. */
        UNREADABLE,
        /**
         * The key doesn't fit, or the program hasn't taken the files. The previous pair stays in
         * use.
         */
        REFUSED,
        /** A port showed no certificate. Its program may simply be down. */
        UNREACHABLE
    }

    /**
     * @param where a file or {@code host:port}
     * @param message for a file, it names the setting and the remedy
     */
    public record Problem(Kind kind, CertificateUse use, String where, String message) {}
}
