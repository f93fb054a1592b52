package io.kumki.dcs.etcd;

import io.grpc.netty.GrpcSslContexts;
import io.kumki.common.tls.CertificateInUse;
import io.kumki.common.tls.CertificateUse;
import io.kumki.common.tls.PemFile;
import io.kumki.common.tls.TlsIdentity;
import io.kumki.dcs.etcd.EtcdConfig.Tls;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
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
    private Optional<CertificateInUse> shown = Optional.empty();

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
                known = sslContext();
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
        return Stream.of(
                        file("cacert", tls.caCert()),
                        file("cert", tls.cert()),
                        file("key", tls.key()))
                .flatMap(Optional::stream)
                .map(PemFile::text)
                .toList();
    }

    /**
     * Names the client's certificate if it has expired. etcd often only closes the connection then.
     */
    Optional<String> expired(Instant now) {
        return shown.filter(own -> own.expired(now)).map(own -> own.describe(now));
    }

    private SslContext sslContext() {
        SslContextBuilder builder =
                GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK);
        if (!tls.verify()) {
            builder.trustManager(InsecureTrustManagerFactory.INSTANCE);
        } else if (tls.caCert().isPresent()) {
            builder.trustManager(file("cacert", tls.caCert()).orElseThrow().certificates());
        } else if (tls.pins().isPresent()) {
            builder.trustManager(tls.pins().get().trustManager());
        }
        if (tls.cert().isPresent()) {
            PemFile cert = file("cert", tls.cert()).orElseThrow();
            TlsIdentity own =
                    TlsIdentity.load(cert, file("key", tls.key()).orElse(cert), Optional.empty());
            builder.keyManager(own.key(), own.chain());
            shown =
                    Optional.of(
                            CertificateInUse.ofChain(
                                    CertificateUse.ETCD_CLIENT,
                                    cert.path().toString(),
                                    own.chain()));
        }
        try {
            return builder.build();
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot set up TLS for etcd: " + e.getMessage(), e);
        }
    }

    private static Optional<PemFile> file(String key, Optional<Path> path) {
        return path.map(given -> new PemFile("etcd3." + key, given));
    }
}
