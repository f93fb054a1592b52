package io.kumki.agent.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.CtlSettings;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.VertxClock;
import io.kumki.common.tls.ServerPins;
import io.kumki.common.tls.TestKeys;
import io.kumki.dcs.TimeLimit;
import io.kumki.dcs.cluster.ApiToken;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.json.Recipient;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.restapi.NodeControl.FailsafeCall;
import io.kumki.restapi.Versions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The calls between members against a server that asks for certificates. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
class PeerTlsTest {

    private static final Duration LIMIT = Duration.ofSeconds(15);

    private final Vertx vertx = Vertx.vertx();
    private final LoopClock clock = new VertxClock(vertx, vertx.getOrCreateContext());
    private Path directory;
    private TestKeys keys;
    private HttpServer strict;

    @BeforeAll
    void open(@TempDir Path home) {
        directory = home;
        keys = new TestKeys(directory.resolve("ours"));
        keys.certificate("server", "server", "-newkey", "rsa:2048")
                .certificate("member", "member", "-newkey", "rsa:2048");
        keys.openssl(
                "pkcs8",
                "-topk8",
                "-passout",
                "pass:hush",
                "-in",
                keys.file("member.key"),
                "-out",
                keys.file("member.locked"));
        strict =
                vertx.createHttpServer(
                                new HttpServerOptions()
                                        .setSsl(true)
                                        .setClientAuth(ClientAuth.REQUIRED)
                                        .setKeyCertOptions(
                                                new PemKeyCertOptions()
                                                        .addCertPath(keys.file("server.crt"))
                                                        .addKeyPath(keys.file("server.key")))
                                        .setTrustOptions(
                                                new PemTrustOptions()
                                                        .addCertPath(keys.file("ca.crt"))))
                        .requestHandler(request ->
                                request.response()
                                        .end(
                                                "{\"state\": \"running\", \"role\": \"replica\","
                                                        + " \"xlog\": {\"received_location\": 42}}"))
                        .listen(0, "127.0.0.1")
                        .await();
    }

    @AfterAll
    void close() {
        vertx.close().await();
    }

    @Test
    void withoutACertificateAMemberThatRequiresOneCantBeAsked() {
        assertThat(ask(options(ctl(null, null, null)))).isInstanceOf(PeerAnswer.Unreachable.class);
    }

    @Test
    void theCertificateOfCtlOpensAMemberThatRequiresOne() {
        assertThat(ask(options(ctl("member.key", null, "ca.crt"))))
                .isNotInstanceOf(PeerAnswer.Unreachable.class);
        assertThat(ask(options(ctl("member.locked", "hush", "ca.crt"))))
                .isNotInstanceOf(PeerAnswer.Unreachable.class);
    }

    @Test
    void aNewConfigurationCountsAtTheNextCall() {
        AtomicReference<ClientSSLOptions> tls =
                new AtomicReference<>(options(ctl(null, null, null)));
        HttpPeers peers = new HttpPeers(vertx, clock, Optional::empty, tls::get);
        assertThat(ask(peers)).isInstanceOf(PeerAnswer.Unreachable.class);
        tls.set(options(ctl("member.key", null, "ca.crt")));
        assertThat(ask(peers)).isNotInstanceOf(PeerAnswer.Unreachable.class);
    }

    @Test
    void withACertificateTheServersChainIsVerified() {
        TestKeys others = new TestKeys(directory.resolve("others"));
        CtlSettings wrong =
                new CtlSettings(
                        Optional.empty(),
                        true,
                        Optional.of(Path.of(others.file("ca.crt"))),
                        Optional.of(Path.of(keys.file("member.crt"))),
                        Optional.of(Path.of(keys.file("member.key"))),
                        Optional.empty());
        assertThat(ask(options(wrong)))
                .isInstanceOfSatisfying(
                        PeerAnswer.Unreachable.class,
                        answer ->
                                assertThat(answer.why()).contains("isn't from a CA in ctl.cacert"));
        assertThat(ask(options(ctl("member.key", null, null))))
                .as("without cacert and cafile the system's authorities count")
                .isInstanceOf(PeerAnswer.Unreachable.class);
    }

    @Test
    void aServerIsVerifiedWithoutAClientCertificateToo() {
        HttpServer server = serve();
        String url = "https://127.0.0.1:" + server.actualPort() + "/patroni";
        CtlSettings insecure =
                new CtlSettings(
                        Optional.empty(),
                        true,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty());

        assertThat(answers(url, options(ctl(null, null, null)))).isFalse();
        assertThat(answers(url, options(ctl(null, null, "member.crt")))).isFalse();
        assertThat(answers(url, options(ctl(null, null, "ca.crt")))).isTrue();
        assertThat(answers(url, options(insecure))).isTrue();
    }

    @Test
    void aMemberWithDataPinsTheFirstCertificateAtAnAddress() throws IOException {
        ServerPins pins = new ServerPins(directory.resolve("first-pins"), directory);
        HttpServer server = serve();
        String url = "https://127.0.0.1:" + server.actualPort() + "/patroni";
        assertThat(answers(url, PeerTls.withoutFiles(pins))).isTrue();
        assertThat(pins.inUse()).isTrue();
        assertThat(answers(url, PeerTls.withoutFiles(pins))).isTrue();

        Files.copy(
                path("member.crt"),
                pins.directory().resolve("127.0.0.1_" + server.actualPort() + ".crt"),
                StandardCopyOption.REPLACE_EXISTING);

        assertThat(answers(url, PeerTls.withoutFiles(pins))).isFalse();
    }

    /** A member that asks for no certificate. */
    private HttpServer serve() {
        return await(
                vertx.createHttpServer(
                                new HttpServerOptions()
                                        .setSsl(true)
                                        .setKeyCertOptions(
                                                new PemKeyCertOptions()
                                                        .addCertPath(keys.file("server.crt"))
                                                        .addKeyPath(keys.file("server.key"))))
                        .requestHandler(request -> request.response().end("{}"))
                        .listen(0, "127.0.0.1"));
    }

    private boolean answers(String url, ClientSSLOptions tls) {
        HttpPeers peers = new HttpPeers(vertx, clock, Optional::empty, () -> tls);
        return await(
                peers.read(Member.reachedBy(new MemberName("n2"), url), "/patroni", LIMIT)
                        .map(reply -> reply.status() == 200)
                        .otherwise(false));
    }

    /** Of a member without data, which pins nothing. */
    private ClientSSLOptions options(CtlSettings ctl) {
        return PeerTls.options(ctl, new ServerPins(path("pins"), path("no-data")));
    }

    @Test
    void aFileThatCantBeUsedIsRefusedWithItsKey() {
        assertThatThrownBy(() -> options(ctl("nowhere.key", null, null)))
                .hasMessageContaining("ctl.keyfile = ")
                .hasMessageContaining("nowhere.key");
        assertThatThrownBy(() -> options(ctl("member.locked", null, null)))
                .hasMessageContaining("ctl.keyfile = ")
                .hasMessageContaining("ctl.keyfile_password");
        assertThatThrownBy(() -> options(ctl("member.key", null, "nowhere.crt")))
                .hasMessageContaining("ctl.cacert = ");
    }

    @Test
    void aNameIsTakenByWhoeverAnswersAndByWhoeverRefusesOurCertificate() {
        ClientSSLOptions without = options(ctl(null, null, null));
        ClientSSLOptions with = options(ctl("member.key", null, "ca.crt"));
        assertThat(nameCheck(url(), with))
                .hasValueSatisfying(how -> assertThat(how).isEqualTo("answers"));
        assertThat(nameCheck(url(), without)).isPresent();
        assertThat(
                        nameCheck(
                                url(),
                                new ClientSSLOptions().setHostnameVerificationAlgorithm("HTTPS")))
                .as("its chain isn't known to us, but it is there")
                .isPresent();
        assertThat(nameCheck("https://127.0.0.1:1/patroni", without)).isEmpty();
        assertThat(nameCheck("nonsense", without)).isEmpty();
    }

    @Test
    void aProxyThatClosesWithoutAWordOfTlsIsNobody() {
        NetServer proxy =
                vertx.createNetServer()
                        .connectHandler(socket -> socket.handler(_ -> socket.close()))
                        .listen(0, "127.0.0.1")
                        .await();
        assertThat(
                        nameCheck(
                                "https://127.0.0.1:" + proxy.actualPort() + "/patroni",
                                options(ctl(null, null, null))))
                .isEmpty();
    }

    /** What stands in the store was written by others. */
    @Test
    void anAddressThatIsNoUrlIsAMemberOutOfReach() {
        HttpPeers peers = new HttpPeers(vertx, clock, Optional::empty, ClientSSLOptions::new);
        MemberName name = new MemberName("n2");
        for (String url : List.of("nonsense", "", "http://", "http://a b/", "https://[::1")) {
            assertThat(await(peers.ask(List.of(Member.reachedBy(name, url)), LIMIT)).get(name))
                    .as(url)
                    .isInstanceOf(PeerAnswer.Unreachable.class);
            assertThat(
                            await(
                                            peers.askFailsafe(
                                                    new TreeMap<>(Map.of(name, url)),
                                                    new FailsafeCall(
                                                            new MemberName("n1"),
                                                            "postgres://a/",
                                                            "http://b/",
                                                            Optional.empty()),
                                                    LIMIT))
                                    .get(name))
                    .as(url)
                    .isInstanceOf(Peers.FailsafeReply.Refused.class);
        }
    }

    @Test
    void eachCallSaysWhoAsksAndWithWhatRight() {
        List<String> asked = Collections.synchronizedList(new ArrayList<>());
        HttpServer server =
                await(
                        vertx.createHttpServer()
                                .requestHandler(request -> {
                                    asked.add(
                                            request.method()
                                                    + " "
                                                    + request.uri()
                                                    + " "
                                                    + request.getHeader("User-Agent")
                                                    + " "
                                                    + request.getHeader("Authorization"));
                                    request.response().end("{}");
                                })
                                .listen(0, "127.0.0.1"));
        String url = "http://127.0.0.1:" + server.actualPort() + "/patroni";
        HttpPeers peers =
                new HttpPeers(vertx, clock, () -> Optional.of("Basic eA=="), ClientSSLOptions::new);
        MemberName name = new MemberName("n2");
        FailsafeCall call =
                new FailsafeCall(new MemberName("n1"), "postgres://a/", url, Optional.empty());
        await(peers.ask(List.of(Member.reachedBy(name, url)), LIMIT));
        await(peers.askFailsafe(new TreeMap<>(Map.of(name, url)), call, LIMIT));
        assertThat(nameCheck(url, new ClientSSLOptions())).contains("answers");
        String agent = "Patroni/4.1.4 Kumki/" + Versions.own();
        assertThat(asked)
                .containsExactly(
                        "GET /patroni?fresh=true " + agent + " Basic eA==",
                        "POST /failsafe " + agent + " Basic eA==",
                        "GET /liveness " + agent + " null");
    }

    @Test
    void aCallShowsTheReceiversTokenOrElseItsOwn() {
        List<String> shown = Collections.synchronizedList(new ArrayList<>());
        HttpServer server =
                await(
                        vertx.createHttpServer()
                                .requestHandler(request -> {
                                    shown.add(String.valueOf(request.getHeader(ApiToken.HEADER)));
                                    request.response().end("{}");
                                })
                                .listen(0, "127.0.0.1"));
        String url = "http://127.0.0.1:" + server.actualPort() + "/patroni";
        String own = "a".repeat(32);
        String theirs = "b".repeat(32);
        HttpPeers peers =
                new HttpPeers(
                        vertx,
                        clock,
                        Optional::empty,
                        ClientSSLOptions::new,
                        Optional.of(new HttpPeers.Caller("shop", new ApiToken(own))));
        Member member =
                Member.nameOnly(new MemberName("n2"))
                        .withAddresses(
                                new Member.Addresses(
                                        Optional.empty(),
                                        Optional.of(url),
                                        Optional.empty(),
                                        ApiToken.parse(theirs)));

        await(peers.read(member, "/facts", LIMIT));
        await(peers.upgradeFiles(member, 0, LIMIT));

        assertThat(shown).containsExactly(theirs, own);
    }

    /** The server ignores the names in a request, as Patroni does. */
    @Test
    void aMemberAtAnotherOnesAddressNeitherVotesNorAgreesForIt() {
        List<Recipient> named = Collections.synchronizedList(new ArrayList<>());
        String status = "{\"patroni\": {\"scope\": \"shop\", \"name\": \"n2\"}}";
        HttpServer server =
                await(
                        vertx.createHttpServer()
                                .requestHandler(request -> {
                                    named.add(Recipient.ofHeaders(request::getHeader));
                                    boolean failsafe = request.uri().equals("/failsafe");
                                    request.response().end(failsafe ? "Accepted" : status);
                                })
                                .listen(0, "127.0.0.1"));
        String url = "http://127.0.0.1:" + server.actualPort() + "/patroni";
        HttpPeers peers =
                new HttpPeers(
                        vertx,
                        clock,
                        Optional::empty,
                        ClientSSLOptions::new,
                        Optional.of(new HttpPeers.Caller("shop", new ApiToken("a".repeat(32)))));
        MemberName owner = new MemberName("n2");
        MemberName clone = new MemberName("n3");
        FailsafeCall call =
                new FailsafeCall(new MemberName("n1"), "postgres://a/", url, Optional.empty());

        SortedMap<MemberName, PeerAnswer> votes =
                await(
                        peers.ask(
                                List.of(Member.reachedBy(owner, url), Member.reachedBy(clone, url)),
                                LIMIT));
        SortedMap<MemberName, Peers.FailsafeReply> replies =
                await(
                        peers.askFailsafe(
                                new TreeMap<>(Map.of(owner, url, clone, url)), call, LIMIT));

        assertThat(votes.get(owner)).isInstanceOf(PeerAnswer.NoPosition.class);
        assertThat(votes.get(clone)).asString().contains("belongs to member n2 of cluster shop");
        assertThat(replies.get(clone)).isInstanceOf(Peers.FailsafeReply.Refused.class);
        assertThat(named)
                .containsOnly(
                        Recipient.of(Optional.of("shop"), owner),
                        Recipient.of(Optional.of("shop"), clone));
        assertThat(await(peers.memberAt(url, LIMIT)))
                .contains(Recipient.of(Optional.of("shop"), owner));
    }

    private Optional<String> nameCheck(String url, ClientSSLOptions tls) {
        return await(NameCheck.answers(vertx, clock, url, tls, LIMIT));
    }

    private PeerAnswer ask(ClientSSLOptions tls) {
        return ask(new HttpPeers(vertx, clock, Optional::empty, () -> tls));
    }

    private PeerAnswer ask(HttpPeers peers) {
        MemberName name = new MemberName("n2");
        Member member = Member.reachedBy(name, url());
        return Objects.requireNonNull(await(peers.ask(List.of(member), LIMIT)).get(name));
    }

    private static <T> T await(Future<T> future) {
        long seconds = TimeLimit.scaled(Duration.ofSeconds(20)).toSeconds();
        try {
            return Objects.requireNonNull(future.await(seconds, TimeUnit.SECONDS));
        } catch (TimeoutException e) {
            throw new AssertionError("not within " + seconds + " s: an answer", e);
        }
    }

    private String url() {
        return "https://127.0.0.1:" + strict.actualPort() + "/patroni";
    }

    private CtlSettings ctl(
            @Nullable String key, @Nullable String password, @Nullable String authority) {
        return new CtlSettings(
                Optional.empty(),
                false,
                Optional.ofNullable(authority).map(this::path),
                Optional.ofNullable(key).map(_ -> path("member.crt")),
                Optional.ofNullable(key).map(this::path),
                Optional.ofNullable(password));
    }

    private Path path(String name) {
        return Path.of(keys.file(name));
    }
}
