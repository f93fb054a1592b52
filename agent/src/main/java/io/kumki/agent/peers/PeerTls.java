package io.kumki.agent.peers;

import io.kumki.agent.config.CtlSettings;
import io.kumki.agent.config.RestSettings;
import io.kumki.dcs.tls.IssuerTrust;
import io.kumki.dcs.tls.Pem;
import io.kumki.dcs.tls.PemFile;
import io.kumki.dcs.tls.TlsIdentity;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.TrustOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/**
 * TLS for calls between members, from the {@code ctl} section.
 *
 * <p>With {@code ctl.certfile}, that certificate is presented and the server's chain is verified.
 * Without it, the chain is verified if the CA has issued this member's own certificate, because
 * otherwise the CA may be meant for clients only. Dates don't count then, so that an expired
 * certificate hides no member from an election. The host name is never verified, because members
 * use whatever address is in etcd.
 */
public final class PeerTls {

    private PeerTls() {}

    /**
     * Reads the files, so that a renewed one shows as a difference.
     *
     * @throws IllegalArgumentException if one can't be used; the message names its key
     */
    public static ClientSSLOptions options(CtlSettings ctl, Optional<RestSettings.Tls> served) {
        ClientSSLOptions options = new ClientSSLOptions().setHostnameVerificationAlgorithm("");
        if (ctl.certfile().isEmpty()) {
            Optional<IssuerTrust> trust = served.flatMap(own -> commonAuthority(ctl, own));
            return trust.isPresent()
                    ? options.setTrustOptions(TrustOptions.wrap(trust.get()))
                    : options.setTrustAll(true);
        }
        TlsIdentity own =
                TlsIdentity.ofSection(
                        "ctl", ctl.certfile().get(), ctl.keyfile(), ctl.keyfilePassword());
        options.setKeyCertOptions(
                new PemKeyCertOptions()
                        .addCertValue(Buffer.buffer(own.chainText()))
                        .addKeyValue(Buffer.buffer(own.keyText())));
        ctl.cacert()
                .map(file ->
                        Buffer.buffer(Pem.text(new PemFile("ctl.cacert", file).certificates())))
                .ifPresent(pem -> options.setTrustOptions(new PemTrustOptions().addCertValue(pem)));
        return options;
    }

    private static Optional<IssuerTrust> commonAuthority(CtlSettings ctl, RestSettings.Tls served) {
        // the file may be meant for the user who runs kumkictl
        Optional<Path> file = ctl.cacert().filter(Files::isReadable);
        if (ctl.insecure() || file.isEmpty()) {
            return Optional.empty();
        }
        List<X509Certificate> own =
                TlsIdentity.ofSection(
                                "restapi",
                                served.certfile(),
                                served.keyfile(),
                                served.keyfilePassword())
                        .chain();
        List<X509Certificate> authorities =
                new PemFile(
                                file.equals(served.cafile()) ? "restapi.cafile" : "ctl.cacert",
                                file.get())
                        .certificates();
        return Optional.of(new IssuerTrust(authorities))
                .filter(trust -> !authorities.contains(own.getFirst()) && trust.trusts(own));
    }
}
