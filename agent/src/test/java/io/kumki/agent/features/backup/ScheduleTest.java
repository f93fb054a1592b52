package io.kumki.agent.features.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.BackupSettings;
import io.kumki.restapi.BackupControl;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ScheduleTest {

    static final BackupSettings DEFAULTS =
            new BackupSettings(
                    "s",
                    Optional.empty(),
                    1,
                    new BackupSettings.Cycle(7, OptionalLong.empty()),
                    new BackupSettings.Cycle(1, OptionalLong.empty()),
                    Optional.empty(),
                    new BackupSettings.Verify(
                            Optional.empty(),
                            Optional.empty(),
                            "postgres",
                            Optional.empty(),
                            Optional.empty()),
                    Optional.empty());

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    ''                          | 01T12:00 | FULL
                    FULL 01T12:00               | 02T00:59 |
                    FULL 01T12:00               | 02T01:00 | DIFF
                    FULL 01T12:00,DIFF 02T01:00 | 03T00:59 |
                    FULL 01T12:00,INCR 02T01:10 | 02T18:00 | DIFF
                    FULL 01T01:14,DIFF 07T01:00 | 08T00:59 |
                    FULL 01T01:14,DIFF 07T01:00 | 08T01:00 | FULL
                    FULL 01T01:14,DIFF 20T02:00 | 20T03:00 | FULL
                    """)
    void theRepositoryDecidesWhatIsDue(
            String present, String now, BackupControl.@Nullable BackupType due) {
        List<BackupControl.Stored> backups =
                Stream.of(present.split(",", -1))
                        .filter(text -> !text.isEmpty())
                        .map(text -> text.split(" ", -1))
                        .map(words ->
                                new BackupControl.Stored(
                                        "label",
                                        BackupControl.BackupType.valueOf(words[0]),
                                        at(words[1]),
                                        at(words[1]),
                                        1,
                                        0,
                                        0,
                                        false))
                        .toList();
        assertThat(Schedule.due(DEFAULTS, backups, at(now))).isEqualTo(Optional.ofNullable(due));
    }

    private static Instant at(String time) {
        return Instant.parse("2026-03-" + time + ":00Z");
    }
}
