package io.kumki.agent.features.certificates;

import io.kumki.common.tls.CertificateReport;
import io.kumki.common.tls.CertificateUse;
import io.kumki.common.tls.PemFile;
import io.kumki.common.tls.TlsIdentity;
import java.util.Optional;

/**
 * A file with a certificate chain or with CAs. Calls block.
 *
 * @param key empty for CAs, and for a key that only PostgreSQL can decrypt
 */
public record CertificateFile(
        CertificateUse use, PemFile file, Optional<PemFile> key, Optional<String> password) {

    /** Why it can't be used. */
    public Optional<CertificateReport.Problem> problem() {
        CertificateReport.Kind kind = CertificateReport.Kind.UNREADABLE;
        try {
            file.certificates();
            key.ifPresent(PemFile::text);
            kind = CertificateReport.Kind.REFUSED;
            key.ifPresent(own -> TlsIdentity.load(file, own, password));
            return Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.of(
                    new CertificateReport.Problem(
                            kind, use, where(), String.valueOf(e.getMessage())));
        }
    }

    public String where() {
        return file.path().toString();
    }

    String stamp() {
        return file.stamp() + key.map(PemFile::stamp).orElse("");
    }

    /** Whether PostgreSQL reads it, and only at a reload. */
    boolean ofServer() {
        return file.setting().startsWith(TlsSetup.PARAMETERS);
    }

    @Override
    public String toString() {
        return file.toString();
    }
}
