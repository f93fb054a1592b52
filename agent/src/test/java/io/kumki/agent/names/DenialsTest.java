package io.kumki.agent.names;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.dcs.etcd.TestNameServer;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import javax.naming.NamingException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DenialsTest {

    private static final int SERVER_FAILURE = 2;
    private static final List<String> DOMAINS = List.of("svc.cluster.local", "example.com");

    private final TestNameServer dns;

    DenialsTest() throws IOException {
        dns = new TestNameServer();
    }

    @AfterEach
    void stop() {
        dns.close();
    }

    @ParameterizedTest
    @CsvSource({
        "m1, m2, 192.0.2.1, true",
        "m1, m1, 0 0 1 no-address, true",
        "m1., m1.example.com, 192.0.2.1, true",
        "m1., m1, 192.0.2.1, false",
        "m1, m1, fd00::1, false",
        "m1, m1.example.com, 192.0.2.1, false"
    })
    void aHostIsDeniedIfNoneOfItsNamesHasAnAddress(
            String host, String name, String record, boolean denied) throws NamingException {
        dns.put(name, record);

        assertThat(Denials.denied(host, DOMAINS)).isEqualTo(denied);
    }

    @ParameterizedTest
    @CsvSource({"m1, 2", "m1, 5", "m1.svc.cluster.local, 2", "m1.example.com, 2"})
    void aFailureOrARefusalForAnyOfItsNamesIsNoDenial(String name, int code) {
        dns.fail(name, code);

        assertThatThrownBy(() -> Denials.denied("m1", DOMAINS)).isInstanceOf(NamingException.class);
    }

    @Test
    void aDeletedPodIsDeniedWhileAnotherDomainFails() throws NamingException {
        String pod = "pg-0.pg.default.svc.cluster.local";
        dns.fail(pod + ".example.com", SERVER_FAILURE);

        assertThat(Denials.denied(pod, DOMAINS)).isTrue();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                        | search a.org  b.org. # c | m1.x.org | a.org b.org
                        | search a,domain b,search | m1       | b
                        | search .                 | m1.x.org | ''
                        | #search a                | m1.x.org | x.org
                        | nameserver 192.0.2.1     | m1       | ''
                    c d | search a                 | m1.x.org | c d
                    """)
    void findsTheSearchDomains(
            @Nullable String variable, String file, String machine, String domains) {
        assertThat(
                        String.join(
                                " ",
                                Denials.searchDomains(
                                        Optional.ofNullable(variable),
                                        file.replace(',', '\n'),
                                        machine + "\n")))
                .isEqualTo(domains);
    }
}
