package io.kumki.ctl.rest;

import io.kumki.common.tls.PemFile;
import io.kumki.common.tls.TlsIdentity;
import io.kumki.ctl.config.CtlConfig.RestAccess;
import io.kumki.ctl.console.CtlException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * How servers are verified and what certificate is shown to them.
 *
 * <p>Ordinarily chain and host name are verified. {@code insecure} verifies nothing, and together
 * with a client certificate everything but the host name.
 */
final class ApiTls {

    private ApiTls() {}

    /** Empty if the platform's own settings will do. */
    static Optional<SSLContext> context(RestAccess access) {
        if (!access.insecure() && access.caFile().isEmpty() && access.certFile().isEmpty()) {
            return Optional.empty();
        }
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keyManagers(access), trustManagers(access), null);
            return Optional.of(context);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new CtlException("cannot set up TLS: " + e.getMessage(), e);
        }
    }

    private static KeyManager @Nullable [] keyManagers(RestAccess access) {
        return access.certFile()
                .map(file ->
                        TlsIdentity.ofSection(
                                        "ctl",
                                        Path.of(file),
                                        access.keyFile().map(Path::of),
                                        access.keyPassword())
                                .keyManagers()
                                .getKeyManagers())
                .orElse(null);
    }

    private static TrustManager @Nullable [] trustManagers(RestAccess access)
            throws GeneralSecurityException {
        if (access.insecure() && access.certFile().isEmpty()) {
            return new TrustManager[] {new ChainOnly(null)};
        }
        TrustManagerFactory factory = authorities(access);
        if (!access.insecure()) {
            return factory.getTrustManagers();
        }
        for (TrustManager manager : factory.getTrustManagers()) {
            if (manager instanceof X509TrustManager x509) {
                return new TrustManager[] {new ChainOnly(x509)};
            }
        }
        throw new GeneralSecurityException("the platform offers no X.509 trust manager");
    }

    private static TrustManagerFactory authorities(RestAccess access)
            throws GeneralSecurityException {
        if (access.caFile().isPresent()) {
            return new PemFile("ctl.cacert", Path.of(access.caFile().get())).authorities();
        }
        TrustManagerFactory system =
                TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        system.init((@Nullable KeyStore) null);
        return system;
    }

    /** Verifies the chain by {@code chain}, or nothing without one; never the host name. */
    private static final class ChainOnly extends X509ExtendedTrustManager {

        private final @Nullable X509TrustManager chain;

        ChainOnly(@Nullable X509TrustManager chain) {
            this.chain = chain;
        }

        @Override
        public void checkServerTrusted(X509Certificate[] certificates, String type)
                throws CertificateException {
            if (chain != null) {
                chain.checkServerTrusted(certificates, type);
            }
        }

        @Override
        public void checkServerTrusted(X509Certificate[] certificates, String type, Socket socket)
                throws CertificateException {
            checkServerTrusted(certificates, type);
        }

        @Override
        public void checkServerTrusted(
                X509Certificate[] certificates, String type, SSLEngine engine)
                throws CertificateException {
            checkServerTrusted(certificates, type);
        }

        @Override
        public void checkClientTrusted(X509Certificate[] certificates, String type)
                throws CertificateException {
            throw new CertificateException("this is a client");
        }

        @Override
        public void checkClientTrusted(X509Certificate[] certificates, String type, Socket socket)
                throws CertificateException {
            checkClientTrusted(certificates, type);
        }

        @Override
        public void checkClientTrusted(
                X509Certificate[] certificates, String type, SSLEngine engine)
                throws CertificateException {
            checkClientTrusted(certificates, type);
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return chain == null ? new X509Certificate[0] : chain.getAcceptedIssuers();
        }
    }
}
