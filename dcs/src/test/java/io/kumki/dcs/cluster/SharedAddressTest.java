package io.kumki.dcs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The addresses are only compared, and none is contacted. */
class SharedAddressTest {

    @ParameterizedTest
    @CsvSource({
        "[fd00::1]:5432/a, [FD00:0:0:0:0:0:0:0001]:5432/a, true",
        "[::ffff:192.0.2.1]:5432/a, 192.0.2.1:5432/a, true",
        "DB_1.example.:5432/a, db_1.example:5432/a, true",
        "db1/a, db1:5432/b, true",
        "localhost:5432/a, 127.0.0.1:5432/a, true",
        "0.0.0.0:5432/a, [::1]:5432/a, true",
        "127.0.0.1:5432/a, 127.0.0.2:5432/a, false",
        "db1:5432/a, db1:5433/a, false",
        "[fd00::1]:5432/a, [fd00::1:0]:5432/a, false",
        "no url, no url, false"
    })
    void serversAreComparedByHostAndPort(String one, String other, boolean shared) {
        assertThat(SharedAddress.among(List.of(server("a", one), server("b", other))))
                .hasSize(shared ? 1 : 0);
    }

    @ParameterizedTest
    @CsvSource({
        "http://a:8008/patroni, https://A:8008/patroni, true",
        "https://a/patroni, https://a:443/patroni, true",
        "http://a/patroni, https://a/patroni, false"
    })
    void anAgentsDefaultPortDependsOnTheScheme(String one, String other, boolean shared) {
        assertThat(SharedAddress.among(List.of(agent("a", one), agent("b", other))))
                .hasSize(shared ? 1 : 0);
    }

    @Test
    void aMemberSharesNothingWithItsOwnKey() {
        List<Member> keys =
                List.of(
                        server("a", "db1/x"),
                        server("b", "db2/x"),
                        server("c", "db3/x"),
                        server("d", "db3/x"));

        assertThat(SharedAddress.of(server("b", "db2/x"), keys)).isEmpty();
        assertThat(SharedAddress.of(server("b", "DB1:5432/x"), keys))
                .extracting(SharedAddress::text)
                .containsExactly("a and b have the same postgresql.connect_address (db1)");
    }

    private static Member agent(String name, String url) {
        return Member.reachedBy(new MemberName(name), url);
    }

    private static Member server(String name, String address) {
        return Member.nameOnly(new MemberName(name))
                .withAddresses(
                        new Member.Addresses(
                                Optional.of("postgres://" + address),
                                Optional.empty(),
                                Optional.empty()));
    }
}
