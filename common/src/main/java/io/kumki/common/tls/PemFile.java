package io.kumki.common.tls;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * A file with certificates or a key. Each method reads it again. If it can't be used, an {@link
 * IllegalArgumentException} names the setting, the file and the remedy.
 *
 * @param setting the key that names the file, such as {@code restapi.certfile}
 */
public record PemFile(String setting, Path path) {

    /** At least one. The file may hold a key too. */
    public List<X509Certificate> certificates() {
        try {
            List<X509Certificate> certificates = Pem.certificates(text());
            if (certificates.isEmpty()) {
                throw unusable("it holds no certificate. Name a PEM file", null);
            }
            return certificates;
        } catch (CertificateException e) {
            throw unusable("it holds a damaged certificate (" + e.getMessage() + ")", e);
        }
    }

    /** Trusts what these certificates have signed. */
    public TrustManagerFactory authorities() {
        try {
            TrustManagerFactory managers =
                    TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            managers.init(ServerTrust.store(certificates()));
            return managers;
        } catch (GeneralSecurityException e) {
            throw unusable("its certificates can't be trusted (" + e.getMessage() + ")", e);
        }
    }

    PrivateKey privateKey(Optional<String> password, String passwordHint) {
        String pem = text();
        try {
            return Pem.privateKey(pem, password);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw unusable(
                    "it holds no usable private key: "
                            + e.getMessage()
                            + (pem.contains("ENCRYPTED PRIVATE KEY") ? passwordHint : ""),
                    e);
        }
    }

    /**
     * Changes when the file is written or replaced, or gets another mode, also behind a symbolic
     * link.
     */
    public String stamp() {
        try {
            return new TreeMap<>(Files.readAttributes(path, "unix:ino,size,ctime")).toString();
        } catch (IOException e) {
            return e.getClass().getSimpleName();
        }
    }

    public String text() {
        try {
            return Files.readString(path, StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw unusable("can't read it (" + e + "). Check its name and its permissions", e);
        }
    }

    IllegalArgumentException unusable(String why, @Nullable Throwable cause) {
        return new IllegalArgumentException(setting + " = " + path + ": " + why, cause);
    }
}
