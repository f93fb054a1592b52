package io.kumki.restapi.server;

import io.kumki.dcs.tls.Pem;
import io.kumki.restapi.RestConfig;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.X509TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The contents of the TLS files, compared at a reload to detect a renewed certificate. {@code
 * toString} hides them.
 *
 * @param key PEM, not encrypted
 * @param suites empty for the JDK's defaults
 */
record TlsMaterial(
        RestConfig.Tls config,
        Buffer certificates,
        Buffer key,
        Optional<Buffer> trusted,
        List<String> suites) {

    private static final Logger LOG = LoggerFactory.getLogger(TlsMaterial.class);

    /**
     * Without {@code cafile} no client is trusted. The JDK's default authorities must not grant
     * access.
     */
    private static final X509TrustManager TRUST_NONE =
            new X509TrustManager() {
                @Override
                public void checkClientTrusted(X509Certificate[] chain, String type)
                        throws CertificateException {
                    throw new CertificateException(
                            "restapi.cafile isn't set: no client certificate can be verified");
                }

                @Override
                public void checkServerTrusted(X509Certificate[] chain, String type)
                        throws CertificateException {
                    throw new CertificateException("this is a server");
                }

                @Override
                public X509Certificate[] getAcceptedIssuers() {
                    return new X509Certificate[0];
                }
            };

    /**
     * Reads the files; blocks.
     *
     * @throws IllegalArgumentException if one can't be read or decrypted; the message names the key
     */
    static TlsMaterial load(RestConfig.Tls tls) {
        Buffer certificates = file("certfile", tls.certfile());
        Buffer key = tls.keyfile().map(path -> file("keyfile", path)).orElse(certificates);
        return new TlsMaterial(
                tls,
                certificates,
                decrypted(key, tls),
                tls.cafile().map(path -> file("cafile", path)),
                suites(tls));
    }

    ServerSSLOptions options() {
        ServerSSLOptions options = new ServerSSLOptions();
        options.setKeyCertOptions(
                new PemKeyCertOptions().addCertValue(certificates).addKeyValue(key));
        options.setTrustOptions(
                trusted.<TrustOptions>map(pem -> new PemTrustOptions().addCertValue(pem))
                        .orElse(TrustOptions.wrap(TRUST_NONE)));
        options.setClientAuth(
                switch (config.verifyClient()) {
                    case NONE -> ClientAuth.NONE;
                    case OPTIONAL -> ClientAuth.REQUEST;
                    case REQUIRED -> ClientAuth.REQUIRED;
                });
        suites.forEach(options::addEnabledCipherSuite);
        return options;
    }

    /** Empty for the JDK's defaults. */
    private static List<String> suites(RestConfig.Tls tls) {
        if (tls.ciphers().isEmpty()) {
            return List.of();
        }
        CipherList list = CipherList.parse(tls.ciphers());
        if (!list.unknown().isEmpty()) {
            LOG.atWarn()
                    .addKeyValue("key", "restapi.ciphers")
                    .addKeyValue("unknown", list.unknown())
                    .addKeyValue("used", list.suites())
                    .log(
                            "ignoring cipher suites that the JDK doesn't have; use"
                                    + " OpenSSL or IANA names");
        }
        return list.suites();
    }

    private static Buffer file(String key, Path path) {
        try {
            return Buffer.buffer(Files.readAllBytes(path));
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    "restapi." + key + ": can't read \"" + path + "\" (" + e + ")", e);
        }
    }

    /** Vert.x reads every form of key except encrypted ones. */
    private static Buffer decrypted(Buffer file, RestConfig.Tls tls) {
        String pem = file.toString(StandardCharsets.ISO_8859_1);
        if (Pem.blocks(pem, "ENCRYPTED PRIVATE KEY").isEmpty()) {
            return file;
        }
        if (tls.keyfilePassword().isEmpty()) {
            throw new IllegalArgumentException(
                    "restapi.keyfile_password is missing: the private key is encrypted");
        }
        try {
            byte[] key = Pem.privateKey(pem, tls.keyfilePassword()).getEncoded();
            return Buffer.buffer(
                    "-----BEGIN PRIVATE KEY-----\n"
                            + Base64.getMimeEncoder().encodeToString(key)
                            + "\n-----END PRIVATE KEY-----\n");
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "restapi.keyfile: can't decrypt the private key with"
                            + " restapi.keyfile_password ("
                            + e.getMessage()
                            + "); check the password, or convert the key (openssl pkcs8 -topk8)",
                    e);
        }
    }

    @Override
    public String toString() {
        return "TlsMaterial[" + config + "]";
    }
}
