package io.kumki.dcs.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.etcd.jetcd.api.Member;
import io.etcd.jetcd.api.ResponseHeader;
import io.grpc.Status;
import io.kumki.dcs.cluster.ClusterSettings.Timing;
import io.kumki.dcs.etcd.CallFailure.Kind;
import java.net.InetAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The parts of the adapter that decide something without a network. */
class AdapterPartsTest {

    @Test
    void a_cluster_s_path_has_single_slashes_and_ends_with_one() {
        assertThat(ClusterPath.of("//service/", "batman").prefix()).isEqualTo("/service/batman/");
        assertThat(ClusterPath.of("", "batman").key("leader")).isEqualTo("/batman/leader");
        assertThat(new ClusterPath("service", "c", Optional.of("0")).key("members/a"))
                .isEqualTo("/service/c/0/members/a");
        assertThat(EtcdApi.endOf("/service/batman/").toStringUtf8()).isEqualTo("/service/batman0");
        assertThatThrownBy(() -> new ClusterPath("service", "c", Optional.of("01")))
                .hasMessageContaining("\"01\"");
    }

    static Stream<Arguments> troubles() {
        return Stream.of(
                argumentSet(
                        "refused connection",
                        Status.UNAVAILABLE,
                        "io exception",
                        false,
                        Kind.NOT_APPLIED),
                argumentSet(
                        "broken connection",
                        Status.UNAVAILABLE,
                        "io exception",
                        true,
                        Kind.IN_DOUBT),
                argumentSet(
                        "no leader",
                        Status.UNAVAILABLE,
                        "etcdserver: no leader",
                        true,
                        Kind.NOT_APPLIED),
                argumentSet(
                        "leader changed",
                        Status.UNAVAILABLE,
                        "etcdserver: leader changed",
                        true,
                        Kind.IN_DOUBT),
                argumentSet("no answer", Status.DEADLINE_EXCEEDED, "", true, Kind.IN_DOUBT),
                argumentSet(
                        "never connected", Status.DEADLINE_EXCEEDED, "", false, Kind.NOT_APPLIED),
                argumentSet(
                        "former leader",
                        Status.UNKNOWN,
                        "lease: not a primary lessor",
                        true,
                        Kind.IN_DOUBT),
                argumentSet(
                        "old token",
                        Status.UNAUTHENTICATED,
                        "etcdserver: invalid auth token",
                        true,
                        Kind.AUTHENTICATION),
                argumentSet(
                        "old auth store",
                        Status.INVALID_ARGUMENT,
                        "etcdserver: revision of auth store is old",
                        true,
                        Kind.AUTHENTICATION),
                argumentSet(
                        "wrong password",
                        Status.INVALID_ARGUMENT,
                        "etcdserver: authentication failed, invalid user ID or password",
                        true,
                        Kind.REFUSED),
                argumentSet(
                        "disk quota",
                        Status.RESOURCE_EXHAUSTED,
                        "etcdserver: mvcc: database space exceeded",
                        true,
                        Kind.REFUSED),
                argumentSet(
                        "learner, etcd 3.4 and 3.5",
                        Status.UNAVAILABLE,
                        "etcdserver: rpc not supported for learner",
                        true,
                        Kind.NOT_APPLIED),
                argumentSet(
                        "learner, etcd 3.6",
                        Status.FAILED_PRECONDITION,
                        "etcdserver: rpc not supported for learner",
                        true,
                        Kind.NOT_APPLIED),
                argumentSet(
                        "starting server",
                        Status.UNAVAILABLE,
                        "etcdserver: not capable",
                        true,
                        Kind.NOT_APPLIED),
                argumentSet(
                        "proxy that wants a user",
                        Status.UNAUTHENTICATED,
                        "HTTP status code 401\ninvalid content-type: text/html",
                        true,
                        Kind.NOT_APPLIED),
                argumentSet(
                        "proxy that lets nobody in",
                        Status.PERMISSION_DENIED,
                        "HTTP status code 403\ninvalid content-type: text/html\nPermission denied",
                        true,
                        Kind.NOT_APPLIED),
                argumentSet(
                        "another service",
                        Status.UNIMPLEMENTED,
                        "unknown service etcdserverpb.KV",
                        true,
                        Kind.NOT_APPLIED),
                argumentSet(
                        "proxy without an answer from etcd",
                        Status.UNAVAILABLE,
                        "HTTP status code 504",
                        true,
                        Kind.IN_DOUBT),
                argumentSet(
                        "connection ended because of pings",
                        Status.RESOURCE_EXHAUSTED,
                        "Bandwidth exhausted\nHTTP/2 error code: ENHANCE_YOUR_CALM\nReceived Goaway\ntoo_many_pings",
                        true,
                        Kind.IN_DOUBT),
                argumentSet(
                        "answer too large for us",
                        Status.RESOURCE_EXHAUSTED,
                        "gRPC message exceeds maximum size 67108864: 67108865",
                        true,
                        Kind.IN_DOUBT),
                argumentSet(
                        "request too large for etcd",
                        Status.RESOURCE_EXHAUSTED,
                        "grpc: received message larger than max (2200000 vs. 2097152)",
                        true,
                        Kind.REFUSED),
                argumentSet(
                        "a proxy's own \"not found\"",
                        Status.NOT_FOUND,
                        "no such upstream",
                        true,
                        Kind.IN_DOUBT),
                argumentSet(
                        "overload",
                        Status.RESOURCE_EXHAUSTED,
                        "etcdserver: too many requests",
                        true,
                        Kind.NOT_APPLIED));
    }

    @ParameterizedTest
    @MethodSource("troubles")
    void what_a_failed_try_means(Status code, String text, boolean sent, Kind expected) {
        assertThat(CallFailure.of(code.withDescription(text), sent).kind()).isEqualTo(expected);
    }

    @Test
    void a_dead_lease_is_recognised() {
        Status gone = Status.NOT_FOUND.withDescription("etcdserver: requested lease not found");
        assertThat(CallFailure.of(gone, true).leaseNotFound()).isTrue();
    }

    @Test
    void every_endpoint_gets_its_try_within_the_budget() {
        Timing shortest =
                new Timing(Duration.ofSeconds(5), Duration.ofSeconds(1), Duration.ofSeconds(2));
        for (Timing timing : List.of(Timing.DEFAULT, shortest)) {
            Duration left = timing.retryTimeout();
            for (int notAskedYet = 2; notAskedYet >= 0; notAskedYet--) {
                Duration cold = CallTimes.tryTime(timing, 0, false, notAskedYet, left);
                assertThat(cold).isGreaterThanOrEqualTo(Duration.ofMillis(500));
                left = left.minus(cold);
            }
            assertThat(left).isGreaterThanOrEqualTo(Duration.ZERO);
        }
        assertThat(CallTimes.tryTime(Timing.DEFAULT, 0, true, 2, Duration.ofSeconds(10)))
                .isEqualTo(Duration.ofSeconds(1));
        assertThat(CallTimes.tryTime(Timing.DEFAULT, 2, true, 0, Duration.ofSeconds(6)))
                .as("later tries are longer")
                .isEqualTo(Duration.ofSeconds(4));
        assertThat(CallTimes.pauseBefore(9)).isEqualTo(Duration.ofSeconds(1));
    }

    @Test
    void a_server_whose_raft_term_is_lower_than_what_a_majority_confirmed_is_behind() {
        Terms terms = new Terms();
        assertThat(terms.behind(header(1, 1))).as("nothing confirmed yet").isFalse();

        confirmed(terms, 1, 7, 10);
        assertThat(terms.behind(header(1, 6))).isTrue();
        assertThat(terms.behind(header(1, 7))).isFalse();
        assertThat(terms.behind(header(1, 8))).isFalse();

        confirmed(terms, 1, 8, 20);
        assertThat(terms.behind(header(1, 7))).isTrue();
    }

    @Test
    void an_etcd_that_began_again_with_a_low_raft_term_is_not_behind() {
        Terms terms = new Terms();
        confirmed(terms, 1, 7, 10);

        confirmed(terms, 1, 2, 20);
        assertThat(terms.behind(header(1, 2))).as("the same cluster id").isFalse();
        assertThat(terms.behind(header(1, 1))).isTrue();

        confirmed(terms, 9, 1, 30);
        assertThat(terms.behind(header(9, 1))).as("another cluster id").isFalse();
    }

    @Test
    void a_late_answer_to_an_older_request_does_not_lower_the_raft_term() {
        Terms terms = new Terms();
        confirmed(terms, 1, 7, 10);

        terms.confirmed(anyEndpoint(), header(1, 6), 9, 20);

        assertThat(terms.behind(header(1, 6))).isTrue();
    }

    @Test
    void learners_and_members_that_have_not_started_are_not_asked() {
        Member.Builder member = Member.newBuilder().setName("m1").addClientURLs("http://h1:2379");
        assertThat(
                        Discovery.clientUrls(
                                List.of(
                                        member.build(),
                                        member.clone()
                                                .setIsLearner(true)
                                                .setClientURLs(0, "http://learner:2379")
                                                .build(),
                                        member.clone()
                                                .setName("")
                                                .setClientURLs(0, "http://new:2379")
                                                .build())))
                .containsExactly("http://h1:2379");
    }

    @Test
    void a_password_never_appears_in_a_text() {
        EtcdConfig config =
                new EtcdConfig(
                        List.of(URI.create("http://h:2379")),
                        Optional.of(new EtcdConfig.Credentials("root", "secret")),
                        EtcdConfig.Tls.NONE,
                        true,
                        Optional.empty());
        assertThat(config.toString()).contains("root").doesNotContain("secret");
    }

    @Test
    void an_endpoint_must_be_a_url_without_user() {
        for (String wrong : List.of("h:2379", "ftp://h:1", "http://u:p@h:1", "http:///x")) {
            assertThatThrownBy(() ->
                            new EtcdConfig(
                                    List.of(URI.create(wrong)),
                                    Optional.empty(),
                                    EtcdConfig.Tls.NONE,
                                    true,
                                    Optional.empty()))
                    .hasMessageContaining("http(s)://HOST:PORT");
        }
        assertThatThrownBy(() ->
                        new EtcdConfig(
                                List.of(),
                                Optional.empty(),
                                EtcdConfig.Tls.NONE,
                                true,
                                Optional.empty()))
                .hasMessageContaining("endpoint");
    }

    private static EtcdEndpoint anyEndpoint() {
        InetAddress address = InetAddress.ofLiteral("10.0.0.1");
        return new EtcdEndpoint(
                URI.create("http://10.0.0.1:2379"), address, EtcdEndpointsTest.NONE, () -> 0);
    }

    /** A request that was sent and answered at this moment. */
    private static void confirmed(Terms terms, long cluster, long term, long nanos) {
        terms.confirmed(anyEndpoint(), header(cluster, term), nanos, nanos);
    }

    private static ResponseHeader header(long cluster, long term) {
        return ResponseHeader.newBuilder().setClusterId(cluster).setRaftTerm(term).build();
    }
}
