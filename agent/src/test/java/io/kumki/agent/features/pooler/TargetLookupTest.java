package io.kumki.agent.features.pooler;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TargetLookupTest {

    /** Docker lists the addresses of a container's own name in any order. */
    @ParameterizedTest
    @CsvSource({
        "172.20.0.2 172.21.0.2, 172.21.0.7, 172.21.0.2",
        "172.21.0.2 172.20.0.2, 172.21.0.7, 172.21.0.2",
        "192.168.16.2 192.168.0.2, 192.168.15.9, 192.168.0.2",
        "fd00:2::2 172.20.0.2 fd00:1::2, fd00:1::7, fd00:1::2",
        "192.168.0.2 10.0.0.2, 127.0.0.1, 192.168.0.2",
        "192.168.0.2 10.0.0.2, '', 192.168.0.2"
    })
    void aSidecarGetsTheAddressInItsOwnNetwork(String server, String sidecar, String expected) {
        assertThat(TargetLookup.nearest(addresses(server), addresses(sidecar)))
                .isEqualTo(InetAddress.ofLiteral(expected));
    }

    private static List<InetAddress> addresses(String words) {
        return Stream.of(words.split(" "))
                .filter(word -> !word.isEmpty())
                .map(InetAddress::ofLiteral)
                .toList();
    }
}
