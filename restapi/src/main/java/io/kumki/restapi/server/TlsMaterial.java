package io.kumki.restapi.server;

import io.kumki.common.tls.Pem;
import io.kumki.common.tls.PemFile;
import io.kumki.common.tls.TlsIdentity;
import io.kumki.restapi.RestConfig;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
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
        TlsIdentity own =
                TlsIdentity.ofSection(
                        "restapi", tls.certfile(), tls.keyfile(), tls.keyfilePassword());
        return new TlsMaterial(
                tls,
                Buffer.buffer(own.chainText()),
                Buffer.buffer(own.keyText()),
                tls.cafile()
                        .map(path ->
                                Buffer.buffer(
                                        Pem.text(
                                                new PemFile("restapi.cafile", path)
                                                        .certificates()))),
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

    @Override
    public String toString() {
        return "TlsMaterial[" + config + "]";
    }
}
