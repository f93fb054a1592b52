package io.kumki.common.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.common.background.Background;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Real handshakes, for the rules of {@link LibpqTls} and {@link ServerTrust}, and the words of
 * {@link HandshakeFailure}.
 */
@Tag("slow")
class LibpqTlsTest {

    private static TestKeys keys;

    @BeforeAll
    static void makeKeys(@TempDir Path directory) throws IOException {
        keys = new TestKeys(directory);
        for (String name : List.of("good", "revoked", "expired")) {
            keys.certificate(name, name, "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256");
        }
        keys.openssl(
                "x509 -req -days 0 -CA ca.crt -CAkey ca.key -in expired.csr -out expired.crt"
                        .split(" "));
        keys.openssl("req -x509 -key good.key -subj /CN=other -out other.crt".split(" "));
        keys.revocationList("revoked");
        Files.copy(directory.resolve("ca.crl"), directory.resolve("12345678.r0"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    good    | verify-ca | sslrootcert=ca.crt                                   | connected
                    good    | require   | sslrootcert=missing                                  | connected
                    good    | require   | sslrootcert=other.crt                                | isn't from a CA in sslrootcert
                    good    | verify-ca | sslrootcert=ca.crt sslcrl=ca.crl                     | connected
                    good    | verify-ca | sslrootcert=ca.crt sslcert=good.crt sslkey=good.key  | connected as CN=good
                    revoked | verify-ca | sslrootcert=ca.crt                                   | connected
                    revoked | verify-ca | sslrootcert=ca.crt sslcrl=ca.crl                     | has been revoked
                    revoked | verify-ca | sslrootcert=ca.crt sslcrldir=.                       | has been revoked
                    expired | verify-ca | sslrootcert=ca.crt                                   | certificate expired on
                    """)
    void trustsTheServersThatLibpqTrusts(String server, String mode, String files, String outcome)
            throws Exception {
        assertThat(handshake(server, client(mode, files))).contains(outcome);
    }

    @ParameterizedTest
    @CsvSource({
        "sslrootcert=missing, sslrootcert",
        "sslrootcert=ca.crt sslcrl=missing, sslcrl",
        "sslrootcert=ca.crt sslcrldir=missing, sslcrldir",
        "sslrootcert=ca.crt sslcert=good.crt sslkey=missing, sslkey"
    })
    void aMissingFileIsNamedWithItsOption(String files, String option) {
        assertThatThrownBy(() -> client("verify-ca", files))
                .hasMessageContainingAll(option, keys.file("missing"));
    }

    @ParameterizedTest
    @CsvSource({
        "not an SSL/TLS record: 4854, doesn't use TLS",
        "Received fatal alert: unknown_ca, check sslcert",
        "Received fatal alert: protocol_version, TLS with db failed"
    })
    void explainsTheInnermostCause(String said, String explained) {
        assertThat(explain(new IOException(new SSLException(said))).orElseThrow())
                .contains(explained);
    }

    @ParameterizedTest
    @CsvSource({
        "[::1], true",
        "[0:0:0:0:0:0:0:1], true",
        "[0000::0001%1], true",
        "[::FFFF:7F00:1], true",
        "127.0.0.1, true",
        "localhost, true",
        "[::2], false",
        "[1::], false",
        "127.0.0.2, false",
        "other, false"
    })
    void verifiesAnAddressInAnySpelling(String host, boolean verified) throws IOException {
        SSLSession session = session("good", client("verify-full", "sslrootcert=ca.crt"));

        assertThat(new HostVerifier().verify(host, session)).isEqualTo(verified);
    }

    @Test
    void otherFailuresAreNotExplained() {
        assertThat(explain(new IOException("Connection refused"))).isEmpty();
        assertThat(HandshakeFailure.isByCertificate(new SSLException("timed out"))).isFalse();
    }

    private static LibpqTls client(String mode, String files) {
        Properties options = new Properties();
        options.setProperty("sslmode", mode);
        for (String file : files.split(" ", -1)) {
            String[] pair = file.split("=", 2);
            options.setProperty(
                    Objects.requireNonNull(LibpqTls.JDBC_NAMES.get(pair[0])), keys.file(pair[1]));
        }
        return new LibpqTls(options);
    }

    private static String handshake(String server, LibpqTls client) throws IOException {
        try {
            return "connected as " + session(server, client).getLocalPrincipal();
        } catch (SSLException e) {
            assertThat(HandshakeFailure.isByCertificate(e)).isTrue();
            return explain(e).orElseThrow();
        }
    }

    private static SSLSession session(String server, LibpqTls client) throws IOException {
        InetAddress here = InetAddress.getLoopbackAddress();
        try (var listener = new ServerSocket(0, 1, here);
                var socket = (SSLSocket) client.createSocket(here, listener.getLocalPort());
                var plain = listener.accept()) {
            // only the plain socket is closed, because closing TLS in a handshake can block
            var accepted =
                    (SSLSocket)
                            keys.context(server)
                                    .getSocketFactory()
                                    .createSocket(plain, null, false);
            accepted.setWantClientAuth(true);
            // the client reports the outcome
            var _ = Background.platform("server").run(accepted::startHandshake);
            socket.startHandshake();
            return socket.getSession();
        }
    }

    private static Optional<String> explain(Throwable failure) {
        return HandshakeFailure.explain(failure, "db", "sslrootcert", "sslcert");
    }
}
