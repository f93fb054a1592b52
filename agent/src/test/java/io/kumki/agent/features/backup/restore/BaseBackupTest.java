package io.kumki.agent.features.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.TimelineHistory;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BaseBackupTest {

    /** Timeline 3 left timeline 1 at 0/500. An undo abandoned timeline 2. */
    private static final TimelineHistory HISTORY =
            new TimelineHistory(
                    true,
                    List.of(
                            new TimelineHistory.Entry(
                                    1,
                                    Lsn.parse("0/500"),
                                    "",
                                    Optional.empty(),
                                    Optional.empty())));

    private static String backup(String label, int database, int timeline, String lsn, int second) {
        return """
        {"label": "%s", "database": {"id": %d, "repo-key": 1}, "archive": {"stop": "%08X0000000000000000"},
         "lsn": {"stop": "%s"}, "timestamp": {"stop": %d}}\
        """
                .formatted(label, database, timeline, lsn, second);
    }

    @ParameterizedTest
    @CsvSource({"15, none", "20, none", "21, ancestor", "35, ancestor", "45, ancestor", "55, own"})
    void choosesTheNewestBackupThatLeadsToThePresentData(int target, String expected)
            throws IOException {
        JsonNode stanza =
                new ObjectMapper()
                        .readTree(
                                """
                                {"db": [{"id": 1, "repo-key": 1, "system-id": 11}, {"id": 2, "repo-key": 1, "system-id": 22}], "backup": %s}\
                                """
                                        .formatted(
                                                List.of(
                                                        backup(
                                                                "before the upgrade",
                                                                1,
                                                                3,
                                                                "0/100",
                                                                10),
                                                        backup("ancestor", 2, 1, "0/500", 20),
                                                        backup("after the fork", 2, 1, "0/501", 30),
                                                        backup("abandoned", 2, 2, "0/400", 40),
                                                        backup("own", 2, 3, "0/900", 50))));

        Optional<BaseBackup> chosen =
                BaseBackup.before(
                        Instant.ofEpochSecond(target), BaseBackup.usable(stanza, "22", 3, HISTORY));

        assertThat(chosen.map(BaseBackup::label).orElse("none")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"15, first, true", "35, sound, false"})
    void choosesADamagedBackupOnlyIfThereIsNoOther(int target, String label, boolean damaged)
            throws IOException {
        String error = "\"error\": true, \"lsn\"";
        List<String> backups =
                List.of(
                        backup("first", 1, 3, "0/600", 10).replace("\"lsn\"", error),
                        backup("sound", 1, 3, "0/700", 20),
                        backup("last", 1, 3, "0/800", 30).replace("\"lsn\"", error));
        JsonNode stanza =
                new ObjectMapper()
                        .readTree(
                                "{\"db\": [{\"id\": 1, \"repo-key\": 1, \"system-id\": 22}], \"backup\": "
                                        + backups
                                        + "}");

        BaseBackup chosen =
                BaseBackup.before(
                                Instant.ofEpochSecond(target),
                                BaseBackup.usable(stanza, "22", 3, HISTORY))
                        .orElseThrow();

        assertThat(chosen.label()).isEqualTo(label);
        assertThat(chosen.damaged()).isEqualTo(damaged);
    }
}
