package io.kumki.ctl.rest;

import io.kumki.dcs.tls.Pem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Certificates and private keys in PEM files; each failure names its file. */
public final class PemFiles {

    private PemFiles() {}

    /** When a certificate expires. */
    public static Instant end(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant();
    }

    public static List<X509Certificate> certificates(String file)
            throws IOException, CertificateException {
        List<X509Certificate> certificates = Pem.certificates(text(file));
        if (certificates.isEmpty()) {
            throw new CertificateException(file + " holds no certificate");
        }
        return certificates;
    }

    static PrivateKey privateKey(String file, Optional<String> password)
            throws IOException, GeneralSecurityException {
        String pem = text(file);
        if (password.isEmpty() && !Pem.blocks(pem, "ENCRYPTED PRIVATE KEY").isEmpty()) {
            throw new InvalidKeyException(file + " is encrypted: set ctl.keyfile_password");
        }
        try {
            return Pem.privateKey(pem, password);
        } catch (GeneralSecurityException e) {
            throw new InvalidKeyException(
                    file + " holds no private key that can be read: " + e.getMessage(), e);
        }
    }

    private static String text(String file) throws IOException {
        return Files.readString(Path.of(file), StandardCharsets.ISO_8859_1);
    }
}
