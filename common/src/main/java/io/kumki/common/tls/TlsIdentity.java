package io.kumki.common.tls;

import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;

/**
 * A certificate with its chain, and the private key that belongs to it. Every TLS client and server
 * loads its own here.
 */
public record TlsIdentity(List<X509Certificate> chain, PrivateKey key) {

    private static final char[] NO_PASSWORD = new char[0];

    public TlsIdentity {
        chain = List.copyOf(chain);
    }

    /**
     * Loads a section's {@code certfile}, {@code keyfile} and {@code keyfile_password}. Without a
     * key file, the key is in the other one.
     */
    public static TlsIdentity ofSection(
            String section, Path certfile, Optional<Path> keyfile, Optional<String> password) {
        PemFile certificates = new PemFile(section + ".certfile", certfile);
        return load(
                certificates,
                keyfile.map(path -> new PemFile(section + ".keyfile", path)).orElse(certificates),
                password,
                ". See " + section + ".keyfile_password");
    }

    /**
     * @throws IllegalArgumentException if a file can't be used, or the two don't belong together
     */
    public static TlsIdentity load(PemFile certificates, PemFile key, Optional<String> password) {
        return load(certificates, key, password, "");
    }

    private static TlsIdentity load(
            PemFile certificates, PemFile key, Optional<String> password, String passwordHint) {
        TlsIdentity identity =
                new TlsIdentity(
                        certificates.certificates(), key.privateKey(password, passwordHint));
        String mismatch =
                "the key doesn't match the certificate in "
                        + certificates.path()
                        + ". Replace both files together";
        try {
            if (identity.matches()) {
                return identity;
            }
        } catch (GeneralSecurityException e) {
            throw key.unusable(mismatch, e);
        }
        throw key.unusable(mismatch, null);
    }

    /** Whether the key belongs to the first certificate. */
    public boolean matches() throws GeneralSecurityException {
        Signature signature =
                Signature.getInstance(
                        switch (key.getAlgorithm()) {
                            case "RSA" -> "SHA256withRSA";
                            case "EC" -> "SHA256withECDSA";
                            default -> key.getAlgorithm();
                        });
        signature.initSign(key);
        signature.update((byte) 1);
        byte[] signed = signature.sign();
        signature.initVerify(chain.getFirst().getPublicKey());
        signature.update((byte) 1);
        return signature.verify(signed);
    }

    public KeyManagerFactory keyManagers() {
        try {
            KeyStore store = ServerTrust.store(List.of());
            store.setKeyEntry("own", key, NO_PASSWORD, chain.toArray(X509Certificate[]::new));
            KeyManagerFactory managers =
                    KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            managers.init(store, NO_PASSWORD);
            return managers;
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException(
                    "can't use the certificate of " + this + ": " + e.getMessage(), e);
        }
    }

    /** For Vert.x, which compares options by their text to see a renewal. */
    public String chainText() {
        return Pem.text(chain);
    }

    /** Not encrypted. */
    public String keyText() {
        return Pem.block("PRIVATE KEY", key.getEncoded());
    }

    @Override
    public String toString() {
        return chain.getFirst().getSubjectX500Principal().getName();
    }
}
