package io.kumki.common.tls;

import java.net.InetAddress;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import javax.net.ssl.HostnameVerifier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.postgresql.ssl.PGjdbcHostnameVerifier;

/**
 * pgjdbc's check for {@code sslmode=verify-full}, with IPv6 addresses in any spelling. pgjdbc
 * compares texts, and Java spells a certificate's {@code fd00::1} as {@code fd00:0:0:0:0:0:0:1}.
 */
public final class HostVerifier implements HostnameVerifier {

    /** The type of an alternative name that is an address (RFC 5280). */
    private static final int IP_ADDRESS = 7;

    @Override
    public boolean verify(String host, SSLSession session) {
        return (host.contains(":") && hasAddress(session, host))
                || PGjdbcHostnameVerifier.INSTANCE.verify(host, session);
    }

    private static boolean hasAddress(SSLSession session, String host) {
        String address = InetAddress.ofLiteral(host).getHostAddress().replaceFirst("%.*", "");
        try {
            Collection<List<?>> names =
                    ((X509Certificate) session.getPeerCertificates()[0])
                            .getSubjectAlternativeNames();
            return names != null && names.stream().anyMatch(List.of(IP_ADDRESS, address)::equals);
        } catch (SSLPeerUnverifiedException | CertificateParsingException _) {
            return false; // pgjdbc's check reports the cause
        }
    }
}
