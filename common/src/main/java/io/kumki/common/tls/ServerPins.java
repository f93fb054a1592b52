package io.kumki.common.tls;

import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies servers for which the configuration names no CA. The system's CAs count first.
 *
 * <p>A member that has data may depend on a server that those don't verify, and a refusal would
 * stop its primary. So it pins the first chain that it sees at each address. Afterwards it accepts
 * only that key, or the same subject from an issuer in that chain. It pins nothing more once the
 * system's CAs have verified one of these servers.
 *
 * @param directory has one PEM file for each address
 * @param data exists if the member has data
 */
public record ServerPins(Path directory, Path data) {

    private static final Logger LOG = LoggerFactory.getLogger(ServerPins.class);

    private static final String PIN = ".crt";
    private static final String VERIFIED = "verified";

    /** For clients that use an {@code SSLEngine}. Each handshake looks at the directory. */
    public TrustManager trustManager() {
        return new PinningTrust(this);
    }

    /** Whether a certificate is pinned. */
    public boolean inUse() throws IOException {
        if (!Files.isDirectory(directory)) {
            return false;
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.anyMatch(file -> file.toString().endsWith(PIN));
        }
    }

    /** Records that the system's CAs have verified a server. */
    void verified() {
        Path mark = directory.resolve(VERIFIED);
        if (!Files.exists(mark)) {
            save(mark, "");
        }
    }

    /**
     * Checks a chain that the system's CAs don't verify.
     *
     * @param refusal their reason, which is thrown if nothing is or may be pinned
     */
    void check(String address, X509Certificate[] chain, String type, CertificateException refusal)
            throws CertificateException {
        Path file = directory.resolve(URLEncoder.encode(address, StandardCharsets.UTF_8) + PIN);
        if (Files.exists(file)) {
            compare(file, chain, type);
        } else if (Files.exists(data) && !Files.exists(directory.resolve(VERIFIED))) {
            LOG.atWarn()
                    .addKeyValue("address", address)
                    .addKeyValue("file", file)
                    .log(
                            "no known CA has signed this server's certificate, so it is pinned. Set etcd3.cacert or ctl.cacert before the certificate is renewed");
            save(file, Pem.text(List.of(chain)));
        } else {
            throw refusal;
        }
    }

    private static void compare(Path file, X509Certificate[] chain, String type)
            throws CertificateException {
        List<X509Certificate> pinned;
        try {
            pinned = new PemFile("the pinned certificate", file).certificates();
        } catch (IllegalArgumentException e) {
            throw new CertificateException(e.getMessage(), e);
        }
        X509Certificate first = pinned.getFirst();
        if (Arrays.equals(
                first.getPublicKey().getEncoded(), chain[0].getPublicKey().getEncoded())) {
            return;
        }
        boolean renewed =
                pinned.size() > 1
                        && first.getSubjectX500Principal()
                                .equals(chain[0].getSubjectX500Principal())
                        && isSigned(chain, type, pinned.subList(1, pinned.size()));
        if (!renewed) {
            throw new CertificateException(
                    "it isn't the one that is pinned in "
                            + file
                            + ". Name its CA in etcd3.cacert or ctl.cacert, and reload");
        }
    }

    private static boolean isSigned(
            X509Certificate[] chain, String type, List<X509Certificate> issuers) {
        try {
            TrustManager[] trust =
                    ServerTrust.verified(issuers, Optional.empty(), Optional.empty());
            ((X509TrustManager) trust[0]).checkServerTrusted(chain, type);
            return true;
        } catch (GeneralSecurityException _) {
            return false; // the caller's message names the pin and the remedy
        }
    }

    /** A full or read-only disk must not cut the member off from etcd. */
    private void save(Path file, String content) {
        try {
            Files.createDirectories(directory, AtomicFiles.PRIVATE_DIRECTORY);
            AtomicFiles.replace(file, content, AtomicFiles.Access.OWNER);
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("file", file)
                    .addKeyValue("error", e.toString())
                    .log(
                            "can't record a server's certificate, so another one would be accepted too. Set etcd3.cacert or ctl.cacert");
        }
    }
}
