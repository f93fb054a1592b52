package io.kumki.common.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerPinsTest {

    private static final String[] EC = {"-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"};
    private static final String NO_CA = "unknown to the system";

    @TempDir private static Path keys;

    @BeforeAll
    static void createCertificates() {
        new TestKeys(keys)
                .certificate("first", "etcd", EC)
                .certificate("renewed", "etcd", EC)
                .certificate("another", "shop", EC);
        new TestKeys(keys.resolve("foreign")).certificate("first", "etcd", EC);
    }

    @Test
    void aChainWithItsIssuerCanBeRenewed(@TempDir Path home) throws Exception {
        ServerPins pins = new ServerPins(home.resolve("pins"), home);
        check(pins, "first", "ca");

        check(pins, "renewed", "ca");

        assertThatThrownBy(() -> check(pins, "another", "ca")).hasMessageContaining("pinned in");
        assertThatThrownBy(() -> check(pins, "foreign/first", "foreign/ca"))
                .hasMessageContaining("pinned in");
    }

    @Test
    void aLoneCertificatePinsItsKey(@TempDir Path home) throws Exception {
        ServerPins pins = new ServerPins(home.resolve("pins"), home);
        check(pins, "first");

        check(pins, "first");

        assertThatThrownBy(() -> check(pins, "renewed")).hasMessageContaining("etcd3.cacert");
    }

    @Test
    void aMemberWithoutDataPinsNothing(@TempDir Path home) throws IOException {
        ServerPins pins = new ServerPins(home.resolve("pins"), home.resolve("missing"));

        assertThatThrownBy(() -> check(pins, "first")).hasMessage(NO_CA);
        assertThat(pins.inUse()).isFalse();
    }

    @Test
    void nothingIsPinnedOnceTheSystemHasVerifiedAServer(@TempDir Path home) throws IOException {
        ServerPins pins = new ServerPins(home.resolve("pins"), home);
        pins.verified();

        assertThatThrownBy(() -> check(pins, "first")).hasMessage(NO_CA);
        assertThat(pins.inUse()).isFalse();
    }

    private static void check(ServerPins pins, String... names) throws CertificateException {
        X509Certificate[] chain =
                Stream.of(names)
                        .map(name -> new PemFile(name, keys.resolve(name + ".crt")))
                        .map(file -> file.certificates().getFirst())
                        .toArray(X509Certificate[]::new);
        pins.check("etcd_2379", chain, "UNKNOWN", new CertificateException(NO_CA));
    }
}
