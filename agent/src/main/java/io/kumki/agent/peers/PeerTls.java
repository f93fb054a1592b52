package io.kumki.agent.peers;

import io.kumki.agent.config.CtlSettings;
import io.kumki.common.tls.Pem;
import io.kumki.common.tls.PemFile;
import io.kumki.common.tls.TlsIdentity;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;

/**
 * TLS for calls between members, from the {@code ctl} section.
 *
 * <p>As in Patroni, no server is verified without {@code ctl.certfile}. With it, the certificate is
 * presented and the server's chain is verified. The host name isn't, because members use whatever
 * address is in etcd.
 */
public final class PeerTls {

    private PeerTls() {}

    /**
     * Reads the files, so that a renewed one shows as a difference.
     *
     * @throws IllegalArgumentException if one can't be used; the message names its key
     */
    public static ClientSSLOptions options(CtlSettings ctl) {
        ClientSSLOptions options = new ClientSSLOptions().setHostnameVerificationAlgorithm("");
        if (ctl.certfile().isEmpty()) {
            return options.setTrustAll(true);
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
}
