package io.kumki.common.tls;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/** Asks the system's CAs, and then the {@link ServerPins}. */
final class PinningTrust extends X509ExtendedTrustManager {

    private final ServerPins pins;

    PinningTrust(ServerPins pins) {
        this.pins = pins;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        try {
            system().checkServerTrusted(chain, type, engine);
            pins.verified();
        } catch (CertificateException refusal) {
            pins.check(engine.getPeerHost() + "_" + engine.getPeerPort(), chain, type, refusal);
        }
    }

    /** Loaded only at a handshake, because most agents never need these CAs. */
    private static X509ExtendedTrustManager system() throws CertificateException {
        X509ExtendedTrustManager system;
        try {
            system = (X509ExtendedTrustManager) ServerTrust.system()[0];
        } catch (GeneralSecurityException e) {
            throw new CertificateException("the system's CAs can't be read", e);
        }
        if (system.getAcceptedIssuers().length == 0) {
            throw new CertificateException("no CA is configured, and the system has none");
        }
        return system;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        throw otherUse();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        throw otherUse();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        throw otherUse();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        throw otherUse();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        throw otherUse();
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }

    private static CertificateException otherUse() {
        return new CertificateException("pins verify only the server of an SSLEngine");
    }
}
