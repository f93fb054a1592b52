package io.kumki.ctl.setup;

import io.kumki.common.tls.Pem;
import io.kumki.ctl.console.CtlException;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.util.List;
import java.util.Optional;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.pkcs.PKCS10CertificationRequestBuilder;
import org.bouncycastle.util.IPAddress;

/** A request for a server's certificate (PKCS #10), and its keys. */
final class SigningRequest {

    private static final String PUBLIC_KEY = "PUBLIC KEY";
    private static final int LONGEST_SUBJECT = 64;

    private SigningRequest() {}

    /** A private and a public key as PEM. They are of the root's kind, which its CA will sign. */
    static String newKeys(String algorithmOfRoot) {
        try {
            KeyPairGenerator rsa = KeyPairGenerator.getInstance("RSA");
            rsa.initialize(CompanyCa.RSA_BITS);
            KeyPair keys =
                    algorithmOfRoot.equals("EC") ? Authority.newKeys() : rsa.generateKeyPair();
            return Pem.block("PRIVATE KEY", keys.getPrivate().getEncoded())
                    + Pem.block(PUBLIC_KEY, keys.getPublic().getEncoded());
        } catch (GeneralSecurityException e) {
            throw new CtlException("can't create a key: " + e.getMessage(), e);
        }
    }

    /**
     * @param keys the file with the result of {@link #newKeys}
     */
    static String text(Path keys, List<String> hosts) throws IOException {
        String pem = Disk.read(keys);
        try {
            PrivateKey key = Pem.privateKey(pem, Optional.empty());
            String shown =
                    Pem.blocks(pem, PUBLIC_KEY).stream()
                            .findFirst()
                            .orElseThrow(
                                    () -> new GeneralSecurityException("it has no public key"));
            ExtensionsGenerator wanted = new ExtensionsGenerator();
            wanted.addExtension(
                    Extension.extendedKeyUsage,
                    false,
                    new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth));
            wanted.addExtension(
                    Extension.subjectAlternativeName,
                    false,
                    new GeneralNames(
                            hosts.stream()
                                    .map(host ->
                                            new GeneralName(
                                                    IPAddress.isValid(host)
                                                            ? GeneralName.iPAddress
                                                            : GeneralName.dNSName,
                                                    host))
                                    .toArray(GeneralName[]::new)));
            String first = hosts.getFirst();
            return Pem.block(
                    "CERTIFICATE REQUEST",
                    new PKCS10CertificationRequestBuilder(
                                    new X500Name(
                                            "CN="
                                                    + (first.length() > LONGEST_SUBJECT
                                                            ? first.replaceFirst("\\..*", "")
                                                            : first)),
                                    SubjectPublicKeyInfo.getInstance(Pem.bytes(shown)))
                            .addAttribute(
                                    PKCSObjectIdentifiers.pkcs_9_at_extensionRequest,
                                    wanted.generate())
                            .build(
                                    new JcaContentSignerBuilder(
                                                    key.getAlgorithm().equals("EC")
                                                            ? "SHA256withECDSA"
                                                            : "SHA256withRSA")
                                            .build(key))
                            .getEncoded());
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new CtlException(
                    "can't write a request with %s (%s). Remove that file to get a new key"
                            .formatted(keys, e.getMessage()),
                    e);
        }
    }
}
