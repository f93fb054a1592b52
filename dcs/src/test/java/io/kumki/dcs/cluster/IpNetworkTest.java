package io.kumki.dcs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class IpNetworkTest {

    @ParameterizedTest
    @CsvSource({
        "10.0.0.0/8, 10.255.0.1, true",
        "10.0.0.0/9, 10.128.0.1, false",
        "10.0.0.77/24, 10.0.0.1, true",
        "10.0.0.1/32, 10.0.0.2, false",
        "0.0.0.0/0, 200.1.2.3, true",
        "0.0.0.0/0, ::1, false",
        "::/0, 10.0.0.1, false",
        "fd00::/7, fc00::1, true"
    })
    void containsTheAddressesWithItsPrefix(String network, String address, boolean contained) {
        assertThat(network(network).contains(InetAddress.ofLiteral(address))).isEqualTo(contained);
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.0.0/8, 10.1.0.0/16, true",
        "10.0.0.0/16, 10.0.0.0/8, false",
        "::/0, 10.0.0.0/8, false"
    })
    void containsOnlySmallerNetworks(String network, String other, boolean contained) {
        assertThat(network(network).contains(network(other))).isEqualTo(contained);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "10.0.0.1", "10.0.0.0/", "10.0.0.0/33", "10.0.0.0/-1", "::/129", "db/8"})
    void anotherTextIsNoNetwork(String text) {
        assertThat(IpNetwork.parse(text)).isEmpty();
    }

    private static IpNetwork network(String text) {
        return IpNetwork.parse(text).orElseThrow();
    }
}
