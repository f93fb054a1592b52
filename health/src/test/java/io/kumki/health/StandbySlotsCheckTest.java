package io.kumki.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StandbySlotsCheckTest {

    @ParameterizedTest
    @CsvSource({
        "16.4, true, true, 0",
        "17.6 (Debian 17.6-1), true, true, 1",
        "17.7, true, true, 0",
        "17.10, true, true, 0",
        "18.0, true, true, 1",
        "18.1, true, true, 0",
        "19.0, true, true, 0",
        "17.6, false, true, 0",
        "17.6, true, false, 0"
    })
    void onlyAnAffectedServerWhoseListKumkiManagesGetsAWarning(
            String version, boolean synchronous, boolean managed, int expected) {
        ClusterSettings settings =
                ClusterSettings.of(
                        Map.of(
                                "synchronous_mode", synchronous,
                                "manage_synchronized_standby_slots", managed));
        ServerFacts facts =
                new ServerFacts(
                        new TreeMap<>(Map.of("server_version", version)),
                        List.of(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty());

        assertThat(
                        StandbySlotsCheck.of(
                                settings, Map.of(Member.nameOnly(new MemberName("a")), facts)))
                .hasSize(expected)
                .allMatch(finding -> finding.severity() == Finding.Severity.WARNING);
    }
}
