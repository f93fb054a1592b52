package io.kumki.ctl.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.CommandLineUnderTest;
import io.kumki.ctl.CommandLineUnderTest.Result;
import io.kumki.ctl.FakeApi;
import io.kumki.ctl.FakeStore;
import io.kumki.ctl.Views;
import io.kumki.dcs.cluster.LeaderChanges;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.TimelineHistory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Defaults, typos, Citus groups, and the answer of {@code why}. */
class EverydayUseTest {

    private final FakeApi api = new FakeApi().answers("POST /reload", 200, "");
    private final FakeStore store = new FakeStore();
    private final CommandLineUnderTest kumkictl = new CommandLineUnderTest(store.asBatman());

    EverydayUseTest() throws IOException {
        store.set(Views.batman().api(api.url()).build());
    }

    @AfterEach
    void stop() {
        api.close();
    }

    private Result run(String line) {
        return kumkictl.run(line.split(" ", -1));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "lsit | No such command 'lsit'. Did you mean list?",
                "-c a qeury -c b | No such command 'qeury'. Did you mean query?",
                "flsh restart | No such command 'flsh'. Did you mean flush?",
                "citus drian 1 | No such command 'drian'. Did you mean drain?",
                "switchover --canidate=a | Did you mean --candidate?",
                "dsn -r replca | leader, primary, standby-leader, replica, standby, any. Did you mean replica?",
                "wait leader | Did you mean --for leader?",
                "citus remove one | with a number as GROUP, not 'one'.",
                "remove | 'CLUSTER_NAME'"
            })
    void a_wrong_command_line_gets_a_hint(String line, String hint) {
        Result result = run(line);
        assertThat(result.err()).endsWith(hint + "\n");
        assertThat(result.exitCode()).isEqualTo(2);
    }

    @Test
    void the_cluster_name_may_be_left_out() {
        assertThat(run("reload postgresql1 --force").out())
                .endsWith("+\nNo changes to apply on member postgresql1\n");
        assertThat(run("reload --force").out())
                .contains("on member postgresql0", "on member postgresql1");
        assertThat(run("flush switchover").out()).isEqualTo("No pending scheduled switchover\n");
    }

    @Test
    void a_misspelled_name_or_an_empty_time_restarts_nothing() {
        assertThat(run("restart postgresq1 --force").exitCode()).isEqualTo(1);
        assertThat(kumkictl.run("restart", "--force", "--scheduled", "").err())
                .contains("--scheduled is empty");
        assertThat(api.requests()).isEmpty();
    }

    @Test
    void the_nodes_file_counts_only_if_nothing_else_names_etcd(@TempDir Path directory)
            throws IOException {
        Path file =
                Files.writeString(
                        directory.resolve("kumki.yml"), "scope: batman\netcd3: {host: a}\n");
        kumkictl.onNodeWith(file);
        assertThat(run("dsn").out()).isEqualTo("host=127.0.0.1 port=5432\n");
        assertThat(run("-d etcd3://b dsn").err()).contains("Missing argument 'CLUSTER_NAME'");
        Files.writeString(file, "scope: batman", StandardCharsets.UTF_16);
        assertThat(run("dsn").err()).endsWith("is not UTF-8 text: save it as UTF-8\n");
    }

    @Test
    void a_new_unknown_setting_gets_a_warning() {
        assertThat(run("edit-config --force -s loop_wiat=3").err())
                .isEqualTo(
                        "Warning: loop_wiat isn't a known setting, so members ignore it. Did you mean loop_wait?\n");
        assertThat(run("edit-config --force -s ttl=40").err()).isEmpty();
    }

    @Test
    void fast_failover_names_a_stall_limit_that_slows_it() {
        run("edit-config --force -s synchronous_mode=true -s fast_failover=false");
        assertThat(run("edit-config --force -s primary_stall_timeout=30").err()).isEmpty();

        assertThat(run("edit-config --force -s fast_failover=null").err())
                .contains("primary_stall_timeout is 30", "-s primary_stall_timeout=null");
    }

    @Test
    void only_the_extended_list_shows_a_stuck_archiver() {
        store.set(Views.batman().archiverStuck("postgresql0", "000000050000000000000003").build());
        assertThat(run("list -e -f tsv").out())
                .contains("\tTags\tArchiver\n", "\tstuck on 000000050000000000000003\n");
        assertThat(run("list").out()).doesNotContain("Archiver");
    }

    @Test
    void without_a_group_commands_see_all_groups() {
        kumkictl.env("PATRONI_CITUS_GROUP", "1").env("PATRONI_CITUS_DATABASE", "citus");
        store.worker(
                1,
                new Views()
                        .member(Views.member("a", 5440, "primary", Optional.empty(), 0))
                        .leader("a")
                        .config(Map.of("pause", true))
                        .api(api.url())
                        .build());
        assertThat(run("topology").out())
                .isEqualTo(
                        """
                        + Citus cluster: batman +----------------+---------+-----------+----+-------------+-----+------------+-----+
                        | Group | Member        | Host           | Role    | State     | TL | Receive LSN | Lag | Replay LSN | Lag |
                        +-------+---------------+----------------+---------+-----------+----+-------------+-----+------------+-----+
                        |     0 | postgresql0   | 127.0.0.1:5432 | Leader  | running   |  5 |             |     |            |     |
                        |     0 | + postgresql1 | 127.0.0.1:5433 | Replica | streaming |  5 |   0/40004E8 |   0 |  0/40004E8 |   0 |
                        |     1 | a             | 127.0.0.1:5440 | Leader  | running   |  5 |             |     |            |     |
                        +-------+---------------+----------------+---------+-----------+----+-------------+-----+------------+-----+
                        Citus group: 1
                         Maintenance mode: on
                        """);
        assertThat(run("list --all")).isEqualTo(run("list"));
        assertThat(run("dsn").out()).endsWith("port=5432\n");
        assertThat(run("dsn -m a").out()).endsWith("port=5440\n");
        assertThat(run("reload -r leader --force").out())
                .endsWith("member postgresql0\nNo changes to apply on member a\n");
    }

    @Test
    void why_has_a_line_for_each_change_of_leader() {
        store.set(
                Views.batman()
                        .history(
                                new TimelineHistory(
                                        true,
                                        List.of(
                                                ended(1, "04:00", "postgresql1"),
                                                ended(2, "05:00", "postgresql0"))))
                        .build());
        store.changed(
                new LeaderChanges.Entry(
                        Instant.parse("2026-11-21T05:00:01Z"),
                        3,
                        Optional.of(new MemberName("postgresql1")),
                        new MemberName("postgresql0"),
                        "switchover",
                        Optional.of("admin from 10.0.0.7"),
                        "nothing was lost",
                        List.of()));
        assertThat(run("why").out())
                .isEqualTo(
                        """
                        2026-11-21 05:00:01  postgresql0 took over from postgresql1: switchover, requested by admin from 10.0.0.7; nothing was lost
                        2026-11-21 04:00:00  postgresql1 took over: no reason is recorded
                        """);
        assertThat(run("why batman")).isEqualTo(run("why"));
        assertThat(run("why robin").err())
                .startsWith("Error: robin is neither a cluster nor a member");
        assertThat(run("why --changes -f json").out())
                .contains("\"Requested by\": \"admin from 10.0.0.7\"");
        assertThat(run("history -f tsv").out())
                .contains(
                        "1\t1\tno recovery target specified\t",
                        "2\t2\tswitchover, requested by admin");
    }

    private static TimelineHistory.Entry ended(int timeline, String time, String leader) {
        return new TimelineHistory.Entry(
                timeline,
                new Lsn(timeline),
                "no recovery target specified",
                Optional.of("2026-11-21T" + time + ":00+00:00"),
                Optional.of(leader));
    }
}
