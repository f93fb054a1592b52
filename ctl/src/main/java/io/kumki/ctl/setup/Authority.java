package io.kumki.ctl.setup;

import io.kumki.common.tls.TlsIdentity;
import io.kumki.ctl.console.CtlException;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/**
 * A certificate authority. Bouncy Castle encodes the certificates, and the JDK makes the keys and
 * signatures (ECDSA with P-256).
 */
record Authority(TlsIdentity identity) {

    static final Duration CERTIFICATE_LIFE = Duration.ofDays(730);
    private static final Duration LIFE = Duration.ofDays(3650);

    /** For machines whose clocks are behind. */
    private static final Duration BACKDATING = Duration.ofHours(1);

    private static final int SERIAL_BITS = 127;
    private static final SecureRandom RANDOM = new SecureRandom();

    static Authority create(String cluster, String purpose, Instant now) {
        return create(cluster, purpose, now, LIFE);
    }

    /** The subject has a random part, because verifiers confuse CAs of the same name. */
    static Authority create(String cluster, String purpose, Instant now, Duration life) {
        X500Principal subject =
                new X500Principal("CN=%s %08x, O=%s".formatted(purpose, RANDOM.nextInt(), cluster));
        try {
            KeyPair keys = newKeys();
            X509v3CertificateBuilder draft =
                    draft(subject, subject, keys, now, now.plus(life))
                            .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                            .addExtension(
                                    Extension.keyUsage,
                                    true,
                                    new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
            return new Authority(sign(draft, keys, keys.getPrivate()));
        } catch (GeneralSecurityException | IOException | OperatorCreationException e) {
            throw new CtlException("can't create a CA: " + e.getMessage(), e);
        }
    }

    /** Whether this is a CA of {@code kumkictl init}, or a certificate that one has signed. */
    static boolean isOwn(X509Certificate certificate) {
        return certificate
                .getIssuerX500Principal()
                .getName()
                .matches("CN=(etcd-|citus-)?ca \\p{XDigit}{8},O=[\\w-]+");
    }

    Instant validUntil() {
        return identity.chain().getFirst().getNotAfter().toInstant();
    }

    /** A new key, and a certificate for both a server and a client. */
    TlsIdentity issue(String name, List<String> hosts, Instant now) {
        return issue(name, hosts, now, CERTIFICATE_LIFE, KeyPurpose.SERVER_AND_CLIENT);
    }

    /** A new key, and a certificate that ends no later than this CA. */
    TlsIdentity issue(String name, List<String> hosts, Instant now, Duration life, KeyPurpose use) {
        X509Certificate own = identity.chain().getFirst();
        Instant end = Collections.min(List.of(now.plus(life), validUntil()));
        try {
            KeyPair keys = newKeys();
            X509v3CertificateBuilder draft =
                    draft(
                                    own.getSubjectX500Principal(),
                                    new X500Principal("CN=" + name),
                                    keys,
                                    now,
                                    end)
                            .addExtension(
                                    Extension.basicConstraints, true, new BasicConstraints(false))
                            .addExtension(
                                    Extension.keyUsage,
                                    true,
                                    new KeyUsage(KeyUsage.digitalSignature))
                            .addExtension(
                                    Extension.extendedKeyUsage,
                                    false,
                                    new ExtendedKeyUsage(purposes(use)))
                            .addExtension(
                                    Extension.authorityKeyIdentifier,
                                    false,
                                    new JcaX509ExtensionUtils()
                                            .createAuthorityKeyIdentifier(own.getPublicKey()))
                            .addExtension(
                                    Extension.subjectAlternativeName,
                                    false,
                                    alternativeNames(hosts));
            return sign(draft, keys, identity.key());
        } catch (GeneralSecurityException | IOException | OperatorCreationException e) {
            throw new CtlException(
                    "can't create the certificate of " + name + ": " + e.getMessage(), e);
        }
    }

    private static KeyPurposeId[] purposes(KeyPurpose use) {
        return switch (use) {
            case SERVER -> new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth};
            case SERVER_AND_CLIENT ->
                    new KeyPurposeId[] {
                        KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
                    };
        };
    }

    /** An IPv4 address is also listed as a name, because libpq before 15 reads only names. */
    private static GeneralNames alternativeNames(List<String> hosts) {
        return new GeneralNames(
                Stream.concat(
                                hosts.stream()
                                        .filter(host -> !IPAddress.isValidIPv6(host))
                                        .map(host -> new GeneralName(GeneralName.dNSName, host)),
                                hosts.stream()
                                        .filter(IPAddress::isValid)
                                        .map(host -> new GeneralName(GeneralName.iPAddress, host)))
                        .distinct()
                        .toArray(GeneralName[]::new));
    }

    private static X509v3CertificateBuilder draft(
            X500Principal issuer, X500Principal subject, KeyPair keys, Instant now, Instant end)
            throws GeneralSecurityException, IOException {
        return new JcaX509v3CertificateBuilder(
                        issuer,
                        new BigInteger(SERIAL_BITS, RANDOM).add(BigInteger.ONE),
                        Date.from(now.minus(BACKDATING)),
                        Date.from(end),
                        subject,
                        keys.getPublic())
                .addExtension(
                        Extension.subjectKeyIdentifier,
                        false,
                        new JcaX509ExtensionUtils().createSubjectKeyIdentifier(keys.getPublic()));
    }

    private static TlsIdentity sign(X509v3CertificateBuilder draft, KeyPair keys, PrivateKey signer)
            throws GeneralSecurityException, OperatorCreationException {
        var signed = draft.build(new JcaContentSignerBuilder("SHA256withECDSA").build(signer));
        return new TlsIdentity(
                List.of(new JcaX509CertificateConverter().getCertificate(signed)),
                keys.getPrivate());
    }

    static KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"), RANDOM);
        return generator.generateKeyPair();
    }
}
