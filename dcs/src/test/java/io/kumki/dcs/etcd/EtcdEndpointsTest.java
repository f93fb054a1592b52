package io.kumki.dcs.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Which servers are asked, and in which order: names, addresses, what etcd advertises. */
class EtcdEndpointsTest {

    static final EtcdEndpoint.Connector NONE =
            (uri, _) -> {
                throw new AssertionError("no connection in this test: " + uri);
            };

    private static final long SECOND = 1_000_000_000;

    private final Map<String, List<String>> dns = new HashMap<>();
    private long nanos;

    @Test
    void the_endpoint_that_answered_last_is_asked_first() {
        EtcdEndpoints endpoints = started("http://10.0.0.1:2379", "http://10.0.0.2:2379");
        EtcdEndpoint first = endpoints.preferred().orElseThrow();

        endpoints.failed(first);
        assertThat(endpoints.inOrder().getLast()).isSameAs(first);
        endpoints.answered(first);
        assertThat(endpoints.preferred()).containsSame(first);
    }

    @Test
    void useless_advertised_addresses_do_not_replace_the_configured_ones() {
        EtcdEndpoints endpoints = started("http://10.0.0.1:2379");

        endpoints.discovered(
                List.of(
                        "http://localhost:2379",
                        "http://127.0.0.1:2379",
                        "http://0.0.0.0:2379",
                        "",
                        "unix://x",
                        "http://10.0.0.1:2379/",
                        "http://10.0.0.1:2379",
                        "http://10.0.0.2:2379"));

        assertThat(endpoints.inOrder())
                .extracting(EtcdEndpoint::toString)
                .containsExactly("http://10.0.0.1:2379", "http://10.0.0.2:2379");
    }

    @Test
    void a_client_with_tls_reports_plain_addresses() {
        EtcdEndpoints endpoints = started("https://10.0.0.1:2389");
        List<String> advertised =
                List.of("http://10.0.0.1:2379", "http://localhost:2379", "https://10.0.0.2:2389");

        assertThat(endpoints.withoutTls(advertised)).containsExactly("http://10.0.0.1:2379");
        assertThat(started("http://10.0.0.1:2379").withoutTls(advertised)).isEmpty();
    }

    @Test
    void a_name_with_two_addresses_stands_for_two_servers() {
        dns.put("etcd", List.of("10.0.0.1", "10.0.0.2"));

        assertThat(shown(started("http://etcd:2379")))
                .containsExactly("http://etcd:2379 (10.0.0.1)", "http://etcd:2379 (10.0.0.2)");
    }

    @Test
    void names_may_have_underscores_and_literals_any_form() {
        dns.put("etcd_1", List.of("10.0.0.1"));

        assertThat(shown(started("http://etcd_1:2379", "http://[fe80::1]:2379", "http://10.0.0.9")))
                .containsExactly(
                        "http://etcd_1:2379 (10.0.0.1)",
                        "http://[fe80::1]:2379",
                        "http://10.0.0.9:2379");
    }

    @Test
    void a_server_with_two_names_is_asked_once_unless_its_certificate_must_show_them() {
        dns.put("etcd", List.of("10.0.0.1"));

        assertThat(shown(started("http://etcd:2379", "http://10.0.0.1:2379")))
                .containsExactly("http://etcd:2379 (10.0.0.1)");
        assertThat(shown(started("https://etcd:2379", "https://10.0.0.1:2379"))).hasSize(2);
    }

    @Test
    void a_server_that_moved_is_found_after_its_old_address_failed() {
        dns.put("etcd", List.of("10.0.0.1"));
        EtcdEndpoints endpoints = started("http://etcd:2379");
        endpoints.answered(endpoints.preferred().orElseThrow());

        dns.put("etcd", List.of("10.0.0.7"));
        nanos += SECOND;
        endpoints.failed(endpoints.preferred().orElseThrow());

        assertThat(shown(endpoints)).containsExactly("http://etcd:2379 (10.0.0.7)");
    }

    @Test
    void a_server_that_answers_stays_although_the_resolver_names_only_others() {
        dns.put("etcd", List.of("10.0.0.1", "10.0.0.2"));
        EtcdEndpoints endpoints = started("http://etcd:2379");
        EtcdEndpoint good = endpoints.inOrder().getFirst();
        EtcdEndpoint bad = endpoints.inOrder().getLast();
        endpoints.answered(good);

        dns.put("etcd", List.of("10.0.0.3"));
        nanos += SECOND;
        endpoints.failed(bad);

        assertThat(shown(endpoints))
                .containsExactly("http://etcd:2379 (10.0.0.1)", "http://etcd:2379 (10.0.0.3)");
    }

    @Test
    void addresses_stay_while_the_resolver_knows_nothing() {
        dns.put("etcd", List.of("10.0.0.1"));
        EtcdEndpoints endpoints = started("http://etcd:2379");

        dns.clear();
        nanos += SECOND;
        endpoints.failed(endpoints.preferred().orElseThrow());

        assertThat(shown(endpoints)).containsExactly("http://etcd:2379 (10.0.0.1)");
    }

    @Test
    void an_unknown_host_is_named_and_looked_up_again() {
        EtcdEndpoints endpoints = started("http://etcd:2379");
        assertThat(endpoints.inOrder()).isEmpty();
        assertThat(endpoints).hasToString("http://etcd:2379 (unknown host)");

        dns.put("etcd", List.of("10.0.0.1"));
        endpoints.lookUpMissing();
        assertThat(endpoints.inOrder()).as("not twice within a second").isEmpty();
        nanos += SECOND;
        endpoints.lookUpMissing();
        assertThat(endpoints.inOrder()).hasSize(1);
    }

    private static List<String> shown(EtcdEndpoints endpoints) {
        return endpoints.inOrder().stream().map(EtcdEndpoint::toString).toList();
    }

    private EtcdEndpoints started(String... uris) {
        EtcdEndpoints endpoints =
                new EtcdEndpoints(
                        Stream.of(uris).map(URI::create).toList(),
                        (host, answer) -> answer.accept(addresses(host)),
                        NONE,
                        () -> nanos);
        endpoints.start();
        return endpoints;
    }

    private List<InetAddress> addresses(String host) {
        boolean literal = host.matches("[0-9.]+") || host.contains(":");
        return (literal ? List.of(host) : dns.getOrDefault(host, List.of()))
                .stream().map(InetAddress::ofLiteral).toList();
    }
}
