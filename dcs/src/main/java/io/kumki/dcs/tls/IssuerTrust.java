package io.kumki.dcs.tls;

import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.CertificateException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import javax.net.ssl.X509TrustManager;

/** Trusts servers whose certificate these CAs have issued, even after it has expired. */
public record IssuerTrust(List<X509Certificate> authorities) implements X509TrustManager {

    public boolean trusts(List<X509Certificate> chain) {
        try {
            verify(chain);
            return true;
        } catch (CertificateException _) {
            return false;
        }
    }

    private void verify(List<X509Certificate> chain) throws CertificateException {
        try {
            X509CertSelector target = new X509CertSelector();
            target.setCertificate(chain.getFirst());
            PKIXBuilderParameters parameters =
                    new PKIXBuilderParameters(ServerTrust.store(authorities), target);
            parameters.setRevocationEnabled(false);
            parameters.setDate(
                    Collections.max(chain, Comparator.comparing(X509Certificate::getNotBefore))
                            .getNotBefore());
            parameters.addCertStore(
                    CertStore.getInstance("Collection", new CollectionCertStoreParameters(chain)));
            CertPathBuilder.getInstance("PKIX").build(parameters);
        } catch (GeneralSecurityException e) {
            throw new CertificateException(
                    "the certificate of "
                            + chain.getFirst().getSubjectX500Principal()
                            + " isn't from a trusted CA",
                    e);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        verify(List.of(chain));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        throw new CertificateException("this is a client");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return authorities.toArray(X509Certificate[]::new);
    }
}
