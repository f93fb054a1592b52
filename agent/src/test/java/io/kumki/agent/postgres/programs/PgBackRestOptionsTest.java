package io.kumki.agent.postgres.programs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PgBackRestOptionsTest {

    @Test
    void aCallKeepsTheRepositoryButNoChoiceOfWhatToDo() {
        ProgramCall call =
                ProgramCall.of(List.of("env"))
                        .with("PGBACKREST_REPO1_PATH", "/backups")
                        .with("PGBACKREST_SET", "20270101-000000F")
                        .with("PGBACKREST_DRY_RUN", "y")
                        .with("PGBACKREST_ARCHIVE_ASYNC", "y");

        assertThat(Programs.run(PgBackRestOptions.fixed(call)).stdout())
                .contains("PGBACKREST_REPO1_PATH=/backups", "PGBACKREST_ARCHIVE_ASYNC=n")
                .doesNotContain("PGBACKREST_SET", "PGBACKREST_DRY_RUN");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    pgbackrest --archive-async --archive-push-queue-max=4GB archive-push %p | pgbackrest --reset-archive-push-queue-max archive-push %p
                    pgbackrest archive-push %p --archive-queue-max 1024                     | pgbackrest --reset-archive-push-queue-max archive-push %p
                    pgbackrest --no-archive-async archive-get %f %p                         | pgbackrest --no-archive-async archive-get %f %p
                    pgbackrest.sh archive-push %p                                           | pgbackrest.sh archive-push %p
                    other --archive-async %p                                                | other --archive-async %p
                    """)
    void aUsersCommandLosesOnlyTheQueue(String command, String expected) {
        assertThat(PgBackRestOptions.withoutQueue(command)).isEqualTo(expected);
    }
}
