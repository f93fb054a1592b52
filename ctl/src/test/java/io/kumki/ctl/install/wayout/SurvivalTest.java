package io.kumki.ctl.install.wayout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.dcs.cluster.MemberName;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SurvivalTest {
    private static final MemberName SELF = new MemberName("b");

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '~',
            textBlock =
                    """
                    a | {"leader":"a","sync_standby":"b"} | has all synchronous commits until then. If a continued
                    a | {"leader":"a","sync_standby":"c"} | the last ones may be missing
                    a | {"leader":"a","sync_standby":"b,c","quorum":1} | the last ones may be missing
                    c | {"leader":"a","sync_standby":"b"} | the last ones may be missing
                    a | {} | the last ones may be missing
                    b | {} | If another member led after that
                    """)
    void saysWhichCommitsMayBeMissing(String leader, String sync, String expected) {
        assertThat(LastKnown.of(Map.of("leader", leader, "sync", sync)).missingCommits(SELF))
                .contains(expected);
    }

    @Test
    void promisesNothingWithoutEtcdsKeys() {
        assertThat(LastKnown.of(Map.of()).missingCommits(SELF)).contains("can't tell");
    }

    @ParameterizedTest
    @CsvSource({"api_url, https, agent", "conn_url, postgres, PostgreSQL"})
    void refusesWhileAMemberAnswersThatOnlyEtcdNames(String field, String scheme, String service)
            throws IOException {
        Set<OtherMachines.Service> all = EnumSet.allOf(OtherMachines.Service.class);
        try (ServerSocket port = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            String member =
                    "{\"%s\":\"%s://127.0.0.1:%d/x\"}"
                            .formatted(field, scheme, port.getLocalPort());
            OtherMachines others =
                    new OtherMachines(
                            SELF,
                            Optional.empty(),
                            LastKnown.of(Map.of("members/b", member, "members/c", member))
                                    .members());
            assertThatThrownBy(() -> others.requireSilent(all, "Stop it"))
                    .hasMessage("other machines answer: c (" + service + "). Stop it");
        }
    }
}
