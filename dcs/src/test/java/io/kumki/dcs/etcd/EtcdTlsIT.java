package io.kumki.dcs.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.common.tls.PemFile;
import io.kumki.common.tls.ServedChain;
import io.kumki.common.tls.ServerPins;
import io.kumki.dcs.StoreUnavailableException;
import io.kumki.dcs.TimeLimit;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.etcd.EtcdConfig.Tls;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An etcd that wants client certificates. */
class EtcdTlsIT {

    @TempDir private static Path directory;
    private static EtcdProcess etcd;
    private static Vertx vertx;

    @BeforeAll
    static void startEtcd() throws IOException {
        authority("ca");
        authority("other");
        certificate("server", "ca", List.of("-newkey", "rsa:2048"));
        certificate("client", "ca", List.of("-newkey", "rsa:2048"));
        certificate(
                "elliptic",
                "ca",
                List.of("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"));
        openssl("rsa", "-traditional", "-in", file("client.key"), "-out", file("client.pkcs1"));
        openssl("ec", "-in", file("elliptic.key"), "-out", file("elliptic.sec1"));
        Files.writeString(
                directory.resolve("both.pem"),
                Files.readString(directory.resolve("client.crt"))
                        + Files.readString(directory.resolve("client.key")));
        etcd = serve(EtcdProcess.Version.INSTALLED, "server");
        vertx = StoreTests.vertx();
    }

    private static EtcdProcess serve(EtcdProcess.Version version, String certificate) {
        return version.singleWithTls(
                "--cert-file=" + file(certificate + ".crt"),
                "--key-file=" + file(certificate + ".key"),
                "--client-cert-auth",
                "--trusted-ca-file=" + file("ca.crt"));
    }

    @AfterAll
    static void end() {
        StoreTests.await(vertx.close());
        etcd.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "client.crt client.key",
                "client.crt client.pkcs1",
                "elliptic.crt elliptic.key",
                "elliptic.crt elliptic.sec1",
                "both.pem both.pem"
            })
    void a_client_certificate_with_a_key_in_any_usual_form_is_accepted(String files) {
        String[] names = files.split(" ", 2);
        assertThat(read(tls("ca.crt", names[0], names[1])).initialize()).isEmpty();
    }

    @Test
    void the_key_may_stand_in_the_certificate_s_file() {
        Tls tls =
                new Tls(
                        Optional.of(directory.resolve("ca.crt")),
                        Optional.of(directory.resolve("both.pem")),
                        Optional.empty());
        assertThat(read(tls).initialize()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void the_servers_report_a_lost_connection(EtcdProcess.Version version) {
        try (EtcdProcess three =
                version.withTls(
                        3,
                        "--cert-file=" + file("server.crt"),
                        "--key-file=" + file("server.key"),
                        "--client-cert-auth",
                        "--trusted-ca-file=" + file("ca.crt"))) {
            EtcdClusterStore store = open(three, tls("ca.crt", "client.crt", "client.key"));
            try {
                awaitCut(store, List.of());
                three.kill(2);
                awaitCut(store, List.of("m2"));
            } finally {
                StoreTests.await(store.close());
            }
        }
    }

    private static void awaitCut(EtcdClusterStore store, List<String> names) {
        Awaitility.await()
                .atMost(TimeLimit.scaled(Duration.ofSeconds(30)))
                .ignoreExceptionsInstanceOf(StoreUnavailableException.class)
                .untilAsserted(() ->
                        assertThat(
                                        StoreTests.await(store.checkHealth())
                                                .members()
                                                .getFirst()
                                                .cutFrom())
                                .contains(names));
    }

    @Test
    void without_an_authority_an_unknown_server_is_refused() {
        ServerPins ofNewMember =
                new ServerPins(directory.resolve("no-pins"), directory.resolve("no-data"));
        assertThatThrownBy(() -> read(withoutAuthority(true, Optional.empty()), StoreTests.SHORT))
                .isInstanceOf(StoreUnavailableException.class);
        assertThatThrownBy(() ->
                        read(withoutAuthority(true, Optional.of(ofNewMember)), StoreTests.SHORT))
                .isInstanceOf(StoreUnavailableException.class);
        assertThat(read(withoutAuthority(false, Optional.empty())).initialize()).isEmpty();
    }

    @Test
    void a_member_with_data_pins_an_unknown_server() throws IOException {
        ServerPins pins = new ServerPins(directory.resolve("pins"), directory);

        assertThat(read(withoutAuthority(true, Optional.of(pins))).initialize()).isEmpty();

        assertThat(pins.inUse()).isTrue();
    }

    private static Tls withoutAuthority(boolean verify, Optional<ServerPins> pins) {
        return new Tls(
                Optional.empty(),
                Optional.of(directory.resolve("client.crt")),
                Optional.of(directory.resolve("client.key")),
                verify,
                pins);
    }

    @Test
    void a_server_that_another_authority_signed_is_refused() {
        assertThatThrownBy(
                        () -> read(tls("other.crt", "client.crt", "client.key"), StoreTests.SHORT))
                .isInstanceOf(StoreUnavailableException.class)
                .hasMessageContaining("UNAVAILABLE")
                .hasMessageNotContaining("Channel Pipeline");
    }

    @Test
    void an_expired_certificate_is_named_and_can_still_be_fetched() throws IOException {
        certificate("ended", "ca", List.of("-newkey", "rsa:2048"));
        try (EtcdProcess ended = serve(EtcdProcess.Version.INSTALLED, "ended")) {
            openssl(
                    "x509",
                    "-req",
                    "-days",
                    "0",
                    "-in",
                    file("ended.csr"),
                    "-CA",
                    file("ca.crt"),
                    "-CAkey",
                    file("ca.key"),
                    "-extfile",
                    file("ended.ext"),
                    "-out",
                    file("ended.crt"));
            assertThat(
                            ServedChain.of(
                                    "127.0.0.1",
                                    ended.endpoints().getFirst().getPort(),
                                    Optional.empty(),
                                    Duration.ofSeconds(30)))
                    .isEqualTo(new PemFile("", directory.resolve("ended.crt")).certificates());
            EtcdClusterStore store = open(ended, tls("ca.crt", "ended.crt", "ended.key"));
            try {
                assertThatThrownBy(() -> StoreTests.await(store.read()))
                        .hasMessageContaining("etcd's certificate expired on ")
                        .hasMessageContaining("ended.crt) expired on ")
                        .hasMessageNotContaining("check that etcd runs");
            } finally {
                StoreTests.await(store.close());
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void renewed_certificates_count_from_the_next_connection_on(EtcdProcess.Version version)
            throws IOException {
        Files.copy(
                directory.resolve("ca.crt"),
                directory.resolve("trusted.crt"),
                StandardCopyOption.REPLACE_EXISTING);
        certificate("renewed", "ca", List.of("-newkey", "rsa:2048"));
        EtcdProcess renewing = serve(version, "renewed");
        EtcdClusterStore store = open(renewing, tls("trusted.crt", "client.crt", "client.key"));
        try (renewing) {
            StoreTests.await(store.read());

            certificate("renewed", "other", List.of("-newkey", "rsa:2048"));
            Files.writeString(directory.resolve("trusted.crt"), "half a certificate");
            renewing.kill(0);
            renewing.restart(0);
            store.configure(StoreTests.SHORT);
            assertThatThrownBy(() -> StoreTests.await(store.read()))
                    .isInstanceOf(StoreUnavailableException.class);

            Files.copy(
                    directory.resolve("other.crt"),
                    directory.resolve("trusted.crt"),
                    StandardCopyOption.REPLACE_EXISTING);
            store.configure(ClusterSettings.Timing.DEFAULT);
            assertThat(StoreTests.await(store.read())).isNotNull();
        } finally {
            StoreTests.await(store.close());
        }
    }

    @Test
    void files_that_cannot_be_used_are_named_at_the_start() {
        assertThatThrownBy(() -> read(tls("missing.crt", "client.crt", "client.key")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("missing.crt");
        assertThatThrownBy(() -> read(tls("client.key", "client.crt", "client.key")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("client.key: it holds no certificate");
        assertThatThrownBy(() -> read(tls("ca.crt", "client.crt", "client.crt")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("no usable private key");
    }

    private static ClusterView read(Tls tls) {
        return read(tls, ClusterSettings.Timing.DEFAULT);
    }

    private static ClusterView read(Tls tls, ClusterSettings.Timing timing) {
        EtcdClusterStore store = open(etcd, tls);
        store.configure(timing);
        try {
            return StoreTests.await(store.read());
        } finally {
            StoreTests.await(store.close());
        }
    }

    private static EtcdClusterStore open(EtcdProcess server, Tls tls) {
        List<URI> endpoints = server.endpoints();
        return StoreTests.open(
                vertx,
                "tls",
                new EtcdConfig(endpoints, Optional.empty(), tls, true, Optional.empty()));
    }

    private static Tls tls(String caCert, String cert, String key) {
        return new Tls(
                Optional.of(directory.resolve(caCert)),
                Optional.of(directory.resolve(cert)),
                Optional.of(directory.resolve(key)));
    }

    private static void authority(String name) {
        openssl(
                "req",
                "-x509",
                "-newkey",
                "rsa:2048",
                "-nodes",
                "-days",
                "2",
                "-subj",
                "/CN=" + name,
                "-keyout",
                file(name + ".key"),
                "-out",
                file(name + ".crt"));
    }

    private static void certificate(String name, String authority, List<String> kind)
            throws IOException {
        java.util.ArrayList<String> request =
                new java.util.ArrayList<>(List.of("openssl", "req", "-nodes", "-subj"));
        request.add("/CN=" + name);
        request.addAll(kind);
        request.addAll(List.of("-keyout", file(name + ".key"), "-out", file(name + ".csr")));
        EtcdProcess.run(request);
        Path extensions = directory.resolve(name + ".ext");
        Files.writeString(
                extensions,
                "subjectAltName=IP:127.0.0.1\nextendedKeyUsage=serverAuth,clientAuth\n");
        openssl(
                "x509",
                "-req",
                "-days",
                "2",
                "-in",
                file(name + ".csr"),
                "-CA",
                file(authority + ".crt"),
                "-CAkey",
                file(authority + ".key"),
                "-CAcreateserial",
                "-extfile",
                extensions.toString(),
                "-out",
                file(name + ".crt"));
    }

    private static void openssl(String... arguments) {
        java.util.ArrayList<String> command = new java.util.ArrayList<>(List.of("openssl"));
        command.addAll(List.of(arguments));
        EtcdProcess.run(command);
    }

    private static String file(String name) {
        return directory.resolve(name).toString();
    }
}
