package io.kumki.dcs.etcd;

import io.grpc.netty.GrpcSslContexts;
import io.kumki.dcs.etcd.EtcdConfig.Tls;
import io.kumki.dcs.tls.Pem;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS context of the configured PEM files. They are read for each connection, so renewed
 * certificates need no restart. Used only on the store's context.
 */
final class TlsFiles {

    private static final Logger LOG = LoggerFactory.getLogger(TlsFiles.class);

    private final Tls tls;
    private List<String> contents = List.of();
    private @Nullable SslContext context;
    private String lastProblem = "";

    TlsFiles(Tls tls) {
        this.tls = tls;
    }

    /**
     * The context for the current files. If they are unusable, perhaps in mid-renewal, it returns
     * the previous one.
     *
     * @throws IllegalArgumentException if a file is unusable and there is no previous context; the
     *     message names the file
     */
    SslContext current() {
        SslContext known = context;
        try {
            List<String> now = contents(tls);
            if (known == null || !now.equals(contents)) {
                known = sslContext(tls);
                context = known;
                contents = now;
            }
            lastProblem = "";
        } catch (IllegalArgumentException e) {
            if (known == null) {
                throw e;
            }
            if (!lastProblem.equals(e.getMessage())) {
                lastProblem = String.valueOf(e.getMessage());
                LOG.atWarn()
                        .addKeyValue("error", lastProblem)
                        .log("etcd's TLS files can't be used; the previous ones stay in force");
            }
        }
        return known;
    }

    private static List<String> contents(Tls tls) {
        return Stream.of(tls.caCert(), tls.cert(), tls.key())
                .flatMap(Optional::stream)
                .map(TlsFiles::read)
                .toList();
    }

    private static SslContext sslContext(Tls tls) {
        SslContextBuilder builder =
                GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK);
        if (tls.caCert().isPresent()) {
            builder.trustManager(certificates(tls.caCert().get()));
        } else {
            LOG.atWarn()
                    .log(
                            "etcd's certificate is not verified: set etcd3.cacert to the file of"
                                    + " the authority that signed it");
            builder.trustManager(InsecureTrustManagerFactory.INSTANCE);
        }
        if (tls.cert().isPresent()) {
            Path cert = tls.cert().get();
            builder.keyManager(key(tls.key().orElse(cert)), certificates(cert));
        }
        try {
            return builder.build();
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot set up TLS for etcd: " + e.getMessage(), e);
        }
    }

    private static X509Certificate[] certificates(Path file) {
        try {
            // only the certificates, as the key may be in the same file
            List<X509Certificate> certificates = Pem.certificates(read(file));
            if (certificates.isEmpty()) {
                throw new IllegalArgumentException(
                        "etcd TLS file " + file + " holds no certificate");
            }
            return certificates.toArray(X509Certificate[]::new);
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException(
                    "etcd TLS file " + file + " holds no readable certificate: " + e.getMessage(),
                    e);
        }
    }

    private static PrivateKey key(Path file) {
        try {
            return Pem.privateKey(read(file), Optional.empty());
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException(
                    "etcd TLS file " + file + " holds no usable private key: " + e.getMessage(), e);
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file, StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot read the etcd TLS file " + file, e);
        }
    }
}
