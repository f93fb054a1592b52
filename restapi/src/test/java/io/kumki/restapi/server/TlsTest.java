package io.kumki.restapi.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.restapi.RestConfig;
import io.kumki.restapi.RestConfig.Credentials;
import io.kumki.restapi.RestConfig.Tls;
import io.kumki.restapi.RestConfig.VerifyClient;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class TlsTest {

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void stop() {
        vertx.close().await();
    }

    @ParameterizedTest
    @CsvSource({
        "server.pem, server.key, ",
        "server.pem, server.encrypted.key, hush",
        "server.both.pem, , ",
    })
    void servesHttpsWithItsKeyWhereverItIs(String cert, String key, String password)
            throws Exception {
        Tls tls = tls(file(cert), Optional.ofNullable(key), password, VerifyClient.NONE);
        try (Api api = Api.start(RestConfig.of("127.0.0.1", 0).withTls(Optional.of(tls)))) {
            assertThat(status(api, HttpMethod.GET, "/primary", false)).isEqualTo(200);
            assertThat(status(api, HttpMethod.POST, "/reload", false)).isEqualTo(202);
        }
    }

    @Test
    void optionalCertificatesAreNeededForUnsafeRequests() throws Exception {
        try (Api api = Api.start(verifying(VerifyClient.OPTIONAL));
                AuditLines lines = new AuditLines()) {
            assertThat(status(api, HttpMethod.GET, "/primary", false)).isEqualTo(200);
            assertThat(status(api, HttpMethod.POST, "/reload", false)).isEqualTo(403);
            assertThat(status(api, HttpMethod.POST, "/reload", true)).isEqualTo(202);
            assertThat(lines.all).last().asString().contains("certificate=CN=");
        }
        RestConfig both =
                verifying(VerifyClient.OPTIONAL)
                        .withAuthentication(Optional.of(new Credentials("u", "p")));
        try (Api api = Api.start(both)) {
            assertThat(status(api, HttpMethod.POST, "/reload", true)).isEqualTo(401);
        }
    }

    /** The JDK's own list of authorities isn't the operator's. */
    @ParameterizedTest
    @CsvSource({"OPTIONAL", "REQUIRED"})
    void withoutCafileNoClientCertificateCounts(VerifyClient verify) throws Exception {
        Tls tls =
                new Tls(
                        file("server.both.pem"),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        List.of(),
                        verify);
        assertThat(TlsMaterial.load(tls).options().getTrustOptions()).isNotNull();
        try (Api api = Api.start(RestConfig.of("127.0.0.1", 0).withTls(Optional.of(tls)))) {
            assertThatThrownBy(() -> status(api, HttpMethod.POST, "/reload", true))
                    .isNotInstanceOf(AssertionError.class);
            assertThat(api.node.asked).isEmpty();
        }
    }

    @Test
    void requiredCertificatesAreNeededForEverything() throws Exception {
        try (Api api = Api.start(verifying(VerifyClient.REQUIRED))) {
            assertThatThrownBy(() -> status(api, HttpMethod.GET, "/primary", false))
                    .isNotNull()
                    .isNotInstanceOf(AssertionError.class);
            assertThat(status(api, HttpMethod.GET, "/primary", true)).isEqualTo(200);
            assertThat(status(api, HttpMethod.GET, "/events", true)).isEqualTo(200);
        }
    }

    @Test
    void aRenewedCertificateIsTakenAtTheNextReload(@TempDir Path dir) throws Exception {
        Path cert = dir.resolve("cert.pem");
        Path key = dir.resolve("key.pem");
        Files.copy(file("server.pem"), cert);
        Files.copy(file("server.key"), key);
        RestConfig config =
                RestConfig.of("127.0.0.1", 0)
                        .withTls(
                                Optional.of(
                                        new Tls(
                                                cert,
                                                Optional.of(key),
                                                Optional.empty(),
                                                Optional.empty(),
                                                List.of(),
                                                VerifyClient.NONE)));
        try (Api api = Api.start(config)) {
            assertThat(subject(api)).contains("CN=server");
            int port = api.server.port();
            Files.copy(file("renewed.pem"), cert, StandardCopyOption.REPLACE_EXISTING);
            Files.copy(file("renewed.key"), key, StandardCopyOption.REPLACE_EXISTING);
            api.server.reconfigure(config).await(10, TimeUnit.SECONDS);
            assertThat(subject(api)).contains("CN=renewed");
            assertThat(api.server.port()).as("a new socket would get another port").isEqualTo(port);
            Files.writeString(cert, "rubbish");
            assertThatThrownBy(() -> api.server.reconfigure(config).await(10, TimeUnit.SECONDS))
                    .isNotNull();
            assertThat(subject(api)).as("the old one serves on").contains("CN=renewed");
        }
    }

    @Test
    void aReloadChangesWhichClientsNeedACertificateOnTheSameSocket() throws Exception {
        try (Api api = Api.start(verifying(VerifyClient.NONE))) {
            int port = api.server.port();
            assertThat(status(api, HttpMethod.GET, "/primary", false)).isEqualTo(200);

            api.server.reconfigure(verifying(VerifyClient.REQUIRED)).await(10, TimeUnit.SECONDS);
            assertThatThrownBy(() -> status(api, HttpMethod.GET, "/primary", false))
                    .isNotInstanceOf(AssertionError.class);
            assertThat(status(api, HttpMethod.POST, "/reload", true)).isEqualTo(202);

            api.server.reconfigure(verifying(VerifyClient.NONE)).await(10, TimeUnit.SECONDS);
            assertThat(status(api, HttpMethod.POST, "/reload", false)).isEqualTo(202);
            assertThat(api.server.port()).isEqualTo(port);
        }
    }

    @Test
    void filesThatCantBeUsedAreNamed() {
        assertThatThrownBy(() ->
                        Api.start(
                                        RestConfig.of("127.0.0.1", 0)
                                                .withTls(
                                                        Optional.of(
                                                                tls(
                                                                        Path.of("/no/such.pem"),
                                                                        Optional.empty(),
                                                                        null,
                                                                        VerifyClient.NONE))))
                                .close())
                .hasMessageContaining("restapi.certfile = /no/such.pem: can't read");
        assertThatThrownBy(() ->
                        TlsMaterial.load(
                                tls(
                                        file("server.pem"),
                                        Optional.of("server.encrypted.key"),
                                        "wrong",
                                        VerifyClient.NONE)))
                .hasMessageContainingAll("restapi.keyfile = ", "the password doesn't open the key")
                .hasMessageNotContaining("wrong");
        assertThatThrownBy(() ->
                        TlsMaterial.load(
                                tls(
                                        file("server.pem"),
                                        Optional.of("server.encrypted.key"),
                                        null,
                                        VerifyClient.NONE)))
                .hasMessageContainingAll("there is no password", "restapi.keyfile_password");
    }

    static RestConfig verifying(VerifyClient verify) throws Exception {
        return RestConfig.of("127.0.0.1", 0)
                .withTls(Optional.of(tls(file("server.both.pem"), Optional.empty(), null, verify)));
    }

    private static Tls tls(
            Path cert,
            Optional<String> key,
            @org.jspecify.annotations.Nullable String password,
            VerifyClient verify)
            throws Exception {
        return new Tls(
                cert,
                key.isPresent() ? Optional.of(file(key.get())) : Optional.empty(),
                Optional.ofNullable(password),
                Optional.of(file("ca.pem")),
                List.of(),
                verify);
    }

    private int status(Api api, HttpMethod method, String path, boolean withCertificate)
            throws Exception {
        return call(api, method, path, withCertificate, HttpClientResponse::statusCode);
    }

    private String subject(Api api) throws Exception {
        return call(
                api,
                HttpMethod.GET,
                "/primary",
                false,
                response -> {
                    try {
                        return response.request()
                                .connection()
                                .peerCertificates()
                                .getFirst()
                                .toString();
                    } catch (javax.net.ssl.SSLPeerUnverifiedException e) {
                        throw new IllegalStateException(e);
                    }
                });
    }

    private <T> T call(
            Api api,
            HttpMethod method,
            String path,
            boolean withCertificate,
            java.util.function.Function<HttpClientResponse, T> what)
            throws Exception {
        HttpClientOptions options =
                new HttpClientOptions()
                        .setSsl(true)
                        .setKeepAlive(false)
                        .setTrustOptions(
                                new PemTrustOptions().addCertPath(file("ca.pem").toString()));
        if (withCertificate) {
            options.setKeyCertOptions(
                    new PemKeyCertOptions()
                            .addCertPath(file("client.pem").toString())
                            .addKeyPath(file("client.key").toString()));
        }
        HttpClient client = vertx.createHttpClient(options);
        Future<T> answer =
                client.request(method, api.server.port(), "127.0.0.1", path)
                        .compose(request -> request.send())
                        .map(what);
        return answer.await(10, TimeUnit.SECONDS);
    }

    private static Path file(String name) throws Exception {
        return Path.of(
                Objects.requireNonNull(
                                TlsTest.class.getResource("/io/kumki/restapi/tls/" + name), name)
                        .toURI());
    }
}
