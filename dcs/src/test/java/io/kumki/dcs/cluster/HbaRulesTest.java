package io.kumki.dcs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HbaRulesTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    host replication rep 10.0.0.0/8 md5                                      | false
                    hostssl shop, replication a,"rep" 10.0.0.0 255.0.0.0 cert                | false
                    host replication +standbys all md5                                       | false
                    host @databases /^re all md5                                             | false
                    include_dir rules                                                        | false
                    hostnossl replication all all reject;host replication rep all md5        | false
                    host replication +old all reject;host replication rep all md5            | false
                    host replication all 0.0.0.0/0 reject;host replication rep ::1/128 md5   | false
                    host all all all reject;host replication rep all md5                     | false
                    host all all all md5                                                     | true
                    host replication all 10.0.0.0 255.0.0.0 reject;host replication rep 10.1.0.0/16 md5 | true
                    host replication all 10.1.0.0/16 reject;host replication rep 10.0.0.0/8 md5 | false
                    host "replication" rep all md5                                           | true
                    host replication replicator all md5 # rep                                | true
                    local replication all trust;# host replication rep all md5               | true
                    host replication all 0.0.0.0/0 reject;host replication rep 10.0.0.0/8 md5| true
                    """)
    void replicationIsLockedOutOnlyIfNoRuleCanAdmitIt(String lines, boolean lockedOut) {
        assertThat(
                        HbaRules.configured(List.of(lines.split(";", -1)))
                                .locksOutReplication(Optional.of("rep")))
                .isEqualTo(lockedOut);
    }

    @ParameterizedTest
    @CsvSource({
        "local all postgres peer, TCP, true",
        "local all postgres peer, TCP_OR_SOCKET, false",
        "host shop all all md5, TCP, true",
        "host sameuser all all md5, TCP, false",
        "host replication all all md5, TCP, true"
    })
    void aSessionNeedsARuleForItsDatabaseAndTransport(
            String line, HbaRules.Transport transport, boolean lockedOut) {
        Optional<String> postgres = Optional.of("postgres");
        assertThat(HbaRules.configured(List.of(line)).locksOut(postgres, postgres, transport))
                .isEqualTo(lockedOut);
    }

    @Test
    void aWrittenConfigurationGetsAWarning() {
        assertThat(findings()).isEmpty();
        assertThat(findings("host shop app all md5", "host replication x all md5")).isEmpty();
        assertThat(findings("host all all all md5"))
                .singleElement()
                .asString()
                .contains("no rule admits replication");
        assertThat(findings("host all all all reject")).hasSize(2);
    }

    private static List<String> findings(String... rules) {
        return SettingsCheck.findings(Map.of("postgresql", Map.of("pg_hba", List.of(rules))));
    }
}
