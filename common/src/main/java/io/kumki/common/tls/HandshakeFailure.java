package io.kumki.common.tls;

import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.PKIXReason;
import java.util.Optional;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Says in plain words why a TLS handshake failed. */
public final class HandshakeFailure {

    private static final String REFUSED_BY_SERVER =
            ".*Received fatal alert:.*(certificate|unknown_ca).*";

    private HandshakeFailure() {}

    /** Whether either side has refused a certificate. */
    public static boolean isByCertificate(@Nullable Throwable failure) {
        return failure != null
                && (failure instanceof GeneralSecurityException
                        || String.valueOf(failure.getMessage()).matches(REFUSED_BY_SERVER)
                        || isByCertificate(failure.getCause()));
    }

    /**
     * Empty if the failure has nothing to do with TLS.
     *
     * @param server such as "etcd"
     * @param caSetting the key that names the trusted CAs
     * @param certSetting the key that names the client's certificate
     */
    public static Optional<String> explain(
            @Nullable Throwable failure, String server, String caSetting, String certSetting) {
        String foreign = "%s's certificate isn't from a CA in %s".formatted(server, caSetting);
        String text = null;
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String said = String.valueOf(cause.getMessage());
            // the innermost cause is the most exact
            text =
                    switch (cause) {
                        case CertificateExpiredException _ ->
                                "%s's certificate expired on %s; renew it"
                                        .formatted(server, said.replace("NotAfter: ", ""));
                        case CertificateNotYetValidException _ ->
                                "%s's certificate isn't valid before %s; check the clocks"
                                        .formatted(server, said.replace("NotBefore: ", ""));
                        case CertPathBuilderException _ -> foreign;
                        case CertPathValidatorException invalid
                                when invalid.getReason() == PKIXReason.NO_TRUST_ANCHOR ->
                                foreign;
                        case CertificateException _ ->
                                "%s's certificate is refused: %s".formatted(server, said);
                        case SSLException _ when said.contains("not an SSL/TLS record") ->
                                server + " doesn't use TLS on this port";
                        case SSLException _ when said.matches(REFUSED_BY_SERVER) ->
                                "%s wants a valid client certificate from its CA; check %s"
                                        .formatted(server, certSetting);
                        case SSLException _ -> "TLS with %s failed: %s".formatted(server, said);
                        default -> text;
                    };
        }
        return Optional.ofNullable(text);
    }
}
