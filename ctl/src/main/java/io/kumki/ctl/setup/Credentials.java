package io.kumki.ctl.setup;

import io.kumki.common.tls.Pem;
import io.kumki.common.tls.TlsIdentity;
import io.kumki.ctl.console.CtlException;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * What one side of a TLS connection needs, as PEM texts. Those that an external etcd doesn't need
 * are empty.
 *
 * @param authorities the CAs that it trusts
 */
public record Credentials(String authorities, String certificate, String key) {

    /** The names of the three files. */
    public record Names(String authorities, String certificate, String key) {
        /** For PostgreSQL, the pooler and the REST API. */
        public static final Names NODE = new Names("ca.crt", "node.crt", "node.key");

        /** For etcd and its clients. */
        public static final Names ETCD = new Names("etcd-ca.crt", "etcd.crt", "etcd.key");

        /** With these, Citus logs in to other nodes. Only members have a certificate of that CA. */
        public static final Names CITUS = new Names("citus-ca.crt", "citus.crt", "citus.key");

        /** For PostgreSQL and the pooler, if a company's CA signs their certificate. */
        public static final Names COMPANY =
                new Names("company-ca.crt", "company.crt", "company.key");

        List<String> all() {
            return List.of(authorities, certificate, key);
        }
    }

    /** Reads the three files, and checks that the key belongs to the certificate. */
    public static Credentials read(Names names, UnaryOperator<String> content) {
        Credentials read =
                new Credentials(
                        content.apply(names.authorities()),
                        content.apply(names.certificate()),
                        content.apply(names.key()));
        certificates(read.authorities, names.authorities());
        identity(read.certificate, read.key, names.certificate());
        return read;
    }

    /** Reads what etcd needs: no file without TLS, and only its CA if there is a password. */
    public static Credentials ofEtcd(
            Description cluster,
            Names names,
            Predicate<String> exists,
            UnaryOperator<String> content) {
        if (!cluster.layout().etcdHasTls()) {
            return new Credentials("", "", "");
        }
        if (cluster.options().etcd().user().isEmpty() || exists.test(names.certificate())) {
            return read(names, content);
        }
        String authorities = content.apply(names.authorities());
        certificates(authorities, names.authorities());
        return new Credentials(authorities, "", "");
    }

    static TlsIdentity identity(String certificate, String key, String file) {
        try {
            TlsIdentity identity =
                    new TlsIdentity(
                            certificates(certificate, file), Pem.privateKey(key, Optional.empty()));
            if (!identity.matches()) {
                throw new CtlException("the certificate in " + file + " doesn't match its key");
            }
            return identity;
        } catch (GeneralSecurityException e) {
            throw new CtlException("the key for " + file + " can't be used: " + e.getMessage(), e);
        }
    }

    static List<X509Certificate> certificates(String pem, String file) {
        try {
            List<X509Certificate> found = Pem.certificates(pem);
            if (found.isEmpty()) {
                throw new CtlException(file + " has no certificate in PEM form");
            }
            return found;
        } catch (CertificateException e) {
            throw new CtlException(file + " has a damaged certificate: " + e.getMessage(), e);
        }
    }

    public X509Certificate own() {
        return certificates(certificate, "the bundle").getFirst();
    }

    /** Compares only the issuer's name, which is unique for the CAs that Kumki creates. */
    public boolean trusts(X509Certificate other) {
        return certificates(authorities, "the bundle").stream()
                .anyMatch(
                        ca -> ca.getSubjectX500Principal().equals(other.getIssuerX500Principal()));
    }

    /** Whether a CA of {@code kumkictl init} has signed the certificate. */
    public boolean isGenerated() {
        return Authority.isOwn(own());
    }

    /** Also trusts those of these CAs that {@code kumkictl init} didn't create. */
    public Credentials trustingForeign(List<X509Certificate> others) {
        List<X509Certificate> known = certificates(authorities, "the bundle");
        return new Credentials(
                authorities
                        + Pem.text(
                                others.stream()
                                        .filter(ca -> !Authority.isOwn(ca) && !known.contains(ca))
                                        .toList()),
                certificate,
                key);
    }

    public Instant validFrom() {
        return own().getNotBefore().toInstant();
    }

    public Instant validUntil() {
        return own().getNotAfter().toInstant();
    }

    Map<String, String> files(Names names) {
        Map<String, String> files =
                new TreeMap<>(
                        Map.of(
                                names.authorities(),
                                authorities,
                                names.certificate(),
                                certificate,
                                names.key(),
                                key));
        files.values().removeIf(String::isEmpty);
        return files;
    }

    @Override
    public String toString() {
        return certificate.isEmpty() ? "no certificate" : own().getSubjectX500Principal().getName();
    }
}
