package io.kumki.ctl.command.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.CommandLineUnderTest;
import io.kumki.ctl.CommandLineUnderTest.Result;
import io.kumki.ctl.FakeApi;
import io.kumki.ctl.FakeStore;
import io.kumki.ctl.Views;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(30)
class BackupCommandTest {

    private final FakeStore store = new FakeStore();
    private final FakeApi api = new FakeApi();
    private final CommandLineUnderTest kumkictl = new CommandLineUnderTest((_, _, _, _) -> store);

    BackupCommandTest() throws IOException {}

    @BeforeEach
    void the_members_accept_a_request() {
        store.set(Views.batman().api(api.url()).build());
        api.answers("POST /backup", 202, "{\"id\": \"7\"}");
    }

    @AfterEach
    void stop() {
        api.close();
    }

    @Test
    void the_chosen_standby_is_asked_and_its_progress_is_printed_once() {
        api.answers(
                "GET /backup",
                200,
                "{\"taken_by\": \"postgresql1\", \"status\": {\"percent\": 42}, \"request\": {\"id\": \"7\"}}");

        Result result =
                kumkictl.interruptedAfter(3).run("backup", "run", "batman", "--type", "full");

        assertThat(api.requests()).contains("POST /backup {\"type\": \"full\"}");
        assertThat(result.out()).contains("on postgresql1");
        assertThat(result.err()).containsOnlyOnce("42 % copied");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    200 | {}                                                            | The result is unknown
                    200 | {"request": {"id": "7", "error": "no space"}}                 | failed: no space
                    200 | {"request": {"id": "7", "backup": {"checksum_errors": true}}} | wrong checksums
                    409 | {"error": "backups are off"}                                  | postgresql0: backups are off
                    401 | not authenticated                                             | not authenticated (status 401)
                    503 | {"patroni": {}}                                               | runs Patroni
                    """)
    void only_a_sound_backup_is_a_success(int status, String answer, String message) {
        api.answers("GET /backup", status, answer);

        Result result = kumkictl.run("backup", "run", "batman");

        assertThat(result.exitCode()).isOne();
        assertThat(result.err()).contains(message);
    }

    @Test
    void without_a_leader_the_list_works_and_the_check_fails() {
        store.set(Views.batman().api(api.url()).noLeader().build());
        api.answers("GET /backups", 200, "[{\"stored_bytes\": 2048}]");
        api.answers("POST /checkbackup", 200, "[{\"ok\": true, \"text\": \"fine\"}]");

        assertThat(kumkictl.run("backup", "list", "batman", "-f", "json").out())
                .contains("\"Stored\": 2048");
        assertThat(kumkictl.run("backup", "check", "batman").exitCode()).isOne();
    }
}
