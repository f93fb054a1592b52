package io.kumki.agent.peers;

import io.kumki.agent.config.CtlSettings;
import io.kumki.common.tls.Pem;
import io.kumki.common.tls.PemFile;
import io.kumki.common.tls.ServerPins;
import io.kumki.common.tls.TlsIdentity;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.TrustOptions;

/**
 * TLS for calls between members, from the {@code ctl} section.
 *
 * <p>A configured CA verifies the server's chain. The host name isn't checked then, because members
 * use whatever address is in etcd. The system's CAs sign for anyone, so with them it is.
 */
public final class PeerTls {

    private PeerTls() {}

    /**
     * Reads the files, so that a renewed one shows as a difference.
     *
     * @throws IllegalArgumentException if one can't be used; the message names its key
     */
    public static ClientSSLOptions options(CtlSettings ctl, ServerPins pins) {
        ClientSSLOptions options = verifying(ctl, pins);
        if (ctl.certfile().isEmpty()) {
            return options;
        }
        TlsIdentity own =
                TlsIdentity.ofSection(
                        "ctl", ctl.certfile().get(), ctl.keyfile(), ctl.keyfilePassword());
        options.setKeyCertOptions(
                new PemKeyCertOptions()
                        .addCertValue(Buffer.buffer(own.chainText()))
                        .addKeyValue(Buffer.buffer(own.keyText())));
        return options;
    }

    /** Verifies with the system's CAs and the pins, and shows no certificate. */
    public static ClientSSLOptions withoutFiles(ServerPins pins) {
        return new ClientSSLOptions()
                .setHostnameVerificationAlgorithm("HTTPS")
                .setTrustOptions(TrustOptions.wrap(pins.trustManager()));
    }

    /**
     * As in {@code kumkictl}, {@code insecure} with a client certificate still checks the chain.
     */
    private static ClientSSLOptions verifying(CtlSettings ctl, ServerPins pins) {
        ClientSSLOptions anyName = new ClientSSLOptions().setHostnameVerificationAlgorithm("");
        if (ctl.insecure() && ctl.certfile().isEmpty()) {
            return anyName.setTrustAll(true);
        }
        if (ctl.cacert().isPresent()) {
            String pem = Pem.text(new PemFile("ctl.cacert", ctl.cacert().get()).certificates());
            return anyName.setTrustOptions(new PemTrustOptions().addCertValue(Buffer.buffer(pem)));
        }
        return ctl.insecure() ? anyName : withoutFiles(pins);
    }
}
