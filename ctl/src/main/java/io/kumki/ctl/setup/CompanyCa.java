package io.kumki.ctl.setup;

import io.kumki.common.tls.Pem;
import io.kumki.ctl.console.CtlException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateParsingException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.PKIXCertPathBuilderResult;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.util.IPAddress;

/**
 * Judges a server's certificate as a client does that trusts a company's root.
 *
 * @param certificates at least one root, and perhaps intermediates
 */
record CompanyCa(List<X509Certificate> certificates) {

    /** OpenSSL refuses a shorter key. */
    static final int RSA_BITS = 2048;

    static CompanyCa read(Path file, Instant now) {
        CompanyCa found = new CompanyCa(certificatesIn(file));
        if (found.roots(now).isEmpty()) {
            throw new CtlException(
                    file
                            + " has no valid root, which is a CA's certificate that has signed itself. Ask your CA for that file");
        }
        return found;
    }

    /** Reads PEM, and the forms DER and PKCS #7, which Windows writes. */
    static List<X509Certificate> certificatesIn(Path file) {
        String text = bytesOf(file);
        try {
            List<X509Certificate> all = new ArrayList<>();
            // Windows gives PKCS #7 the header of a single certificate
            for (String part :
                    text.matches("(?s).*(BEGIN CERTIFICATE|PRIVATE KEY)-.*")
                            ? Pem.blocks(text, "CERTIFICATE")
                            : List.of(text)) {
                CertificateFactory.getInstance("X.509")
                        .generateCertificates(
                                new ByteArrayInputStream(
                                        part.getBytes(StandardCharsets.ISO_8859_1)))
                        .forEach(one -> all.add((X509Certificate) one));
            }
            return all;
        } catch (CertificateException e) {
            throw new CtlException(
                    file
                            + " has no certificate that can be read. Give certificates as PEM, DER or PKCS #7, and keys as PEM",
                    e);
        }
    }

    /** One character for each byte. */
    static String bytesOf(Path file) {
        try {
            return Files.readString(file, StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw new CtlException("can't read " + file + ": " + Disk.reason(e), e);
        }
    }

    private Set<TrustAnchor> roots(Instant now) {
        return certificates.stream()
                .filter(one -> one.getSubjectX500Principal().equals(one.getIssuerX500Principal()))
                .filter(one -> isValid(one, now))
                .map(root -> new TrustAnchor(root, null))
                .collect(Collectors.toSet());
    }

    private static boolean isValid(X509Certificate one, Instant now) {
        return !now.isBefore(one.getNotBefore().toInstant())
                && now.isBefore(one.getNotAfter().toInstant());
    }

    /**
     * What the server must send: its certificate, and the intermediates up to the root.
     *
     * @param file for the error, if the certificate doesn't suit a server
     */
    List<X509Certificate> chain(
            X509Certificate own, List<X509Certificate> intermediates, Path file, Instant now) {
        try {
            requireSuitsServer(own, file, now);
            X509CertSelector target = new X509CertSelector();
            target.setCertificate(own);
            PKIXBuilderParameters search = new PKIXBuilderParameters(roots(now), target);
            search.setRevocationEnabled(false);
            search.setDate(Date.from(now));
            search.addCertStore(
                    CertStore.getInstance(
                            "Collection",
                            new CollectionCertStoreParameters(
                                    Stream.of(List.of(own), intermediates, certificates)
                                            .flatMap(List::stream)
                                            .toList())));
            var found =
                    (PKIXCertPathBuilderResult) CertPathBuilder.getInstance("PKIX").build(search);
            List<X509Certificate> chain =
                    found.getCertPath().getCertificates().stream()
                            .map(X509Certificate.class::cast)
                            .toList();
            requireAcceptedByOpenSsl(chain, found.getTrustAnchor().getTrustedCert(), file);
            return chain.isEmpty() ? List.of(own) : chain;
        } catch (GeneralSecurityException | IOException e) {
            throw new CtlException(
                    "no valid chain leads from the certificate in %s, which %s has signed, to the root %s. Add the files of the intermediate CAs, and check their dates and the names that they permit"
                            .formatted(
                                    file,
                                    own.getIssuerX500Principal(),
                                    roots(now).stream()
                                            .map(root ->
                                                    root.getTrustedCert().getSubjectX500Principal())
                                            .toList()),
                    e);
        }
    }

    private static void requireSuitsServer(X509Certificate own, Path file, Instant now) {
        if (!isValid(own, now)) {
            throw new CtlException(
                    "the certificate in %s is valid only from %s to %s. Check this machine's clock, or ask your CA for another"
                            .formatted(
                                    file,
                                    own.getNotBefore().toInstant(),
                                    own.getNotAfter().toInstant()));
        }
        boolean[] uses = own.getKeyUsage();
        if (uses != null && !uses[0]) {
            throw new CtlException(
                    "the certificate in "
                            + file
                            + " isn't for a server. Ask your CA for one with the key usage digitalSignature");
        }
    }

    /** PostgreSQL and libpq check more than Java does, and also apply the root's own limits. */
    private static void requireAcceptedByOpenSsl(
            List<X509Certificate> chain, X509Certificate root, Path file)
            throws GeneralSecurityException, IOException {
        List<X509Certificate> whole = Stream.concat(chain.stream(), Stream.of(root)).toList();
        for (X509Certificate one : whole) {
            String which = "%s in the chain of %s ".formatted(one.getSubjectX500Principal(), file);
            List<String> purposes = one.getExtendedKeyUsage();
            if (purposes != null && !purposes.contains(KeyPurposeId.id_kp_serverAuth.getId())) {
                throw new CtlException(
                        which + "isn't for a server. Ask your CA for the purpose serverAuth");
            }
            if (one.getPublicKey() instanceof RSAPublicKey rsa
                    ? rsa.getModulus().bitLength() < RSA_BITS
                    : !(one.getPublicKey() instanceof ECPublicKey)) {
                throw new CtlException(
                        which
                                + "has a key that clients refuse. Use ECDSA, or RSA with at least 2048 bits");
            }
            if (!one.equals(root) && one.getSigAlgName().startsWith("SHA1")) {
                throw new CtlException(
                        which
                                + "is signed with SHA-1, which PostgreSQL refuses. Ask your CA for SHA-256");
            }
        }
        byte[] constraints = root.getExtensionValue(Extension.nameConstraints.getId());
        X509CertSelector permitted = new X509CertSelector();
        permitted.setNameConstraints(
                constraints == null ? null : ASN1OctetString.getInstance(constraints).getOctets());
        if (!permitted.match(whole.getFirst())) {
            throw new CtlException(
                    "the root doesn't permit all names in %s, which are %s. If it permits no addresses, give HAProxy a name with client_names in cluster.yml"
                            .formatted(file, namesIn(whole.getFirst())));
        }
    }

    /**
     * The certificate's host names, and its addresses in Java's form. Drivers differ in whether the
     * subject counts, so it doesn't.
     */
    static List<String> namesIn(X509Certificate certificate) {
        try {
            return Objects.requireNonNullElse(
                            certificate.getSubjectAlternativeNames(), List.<List<?>>of())
                    .stream()
                    .filter(entry ->
                            entry.getFirst().equals(GeneralName.iPAddress)
                                    || (entry.getFirst().equals(GeneralName.dNSName)
                                            && !IPAddress.isValid(entry.get(1).toString())))
                    .map(entry -> entry.get(1).toString())
                    .toList();
        } catch (CertificateParsingException e) {
            throw new CtlException(
                    "the names of "
                            + certificate.getSubjectX500Principal()
                            + " are damaged: "
                            + e.getMessage(),
                    e);
        }
    }

    static boolean names(X509Certificate certificate, String host) {
        List<String> wanted =
                IPAddress.isValid(host)
                        ? List.of(InetAddress.ofLiteral(host).getHostAddress())
                        : List.of(host, host.replaceFirst("^[^.]+\\.", "*."));
        return namesIn(certificate).stream()
                .anyMatch(name -> wanted.stream().anyMatch(name::equalsIgnoreCase));
    }
}
