package io.kumki.ctl.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.CommandLineUnderTest;
import io.kumki.ctl.CommandLineUnderTest.Result;
import io.kumki.ctl.FakeApi;
import io.kumki.ctl.FakeStore;
import io.kumki.ctl.Views;
import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.OperatorStore.ServerHealth;
import io.kumki.dcs.OperatorStore.StoreHealth;
import io.kumki.dcs.cluster.Site;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The leader and postgresql2 are in the site a, postgresql1 is in b, and a witness in c. */
class SiteCommandsTest {

    private final List<FakeApi> apis = List.of(new FakeApi(), new FakeApi(), new FakeApi());
    private final FakeStore store = new FakeStore();
    private final CommandLineUnderTest kumkictl = new CommandLineUnderTest(store.asBatman());
    private final Views views = Views.batman().standby("postgresql2", 5434);

    SiteCommandsTest() throws IOException {}

    @BeforeEach
    void twoSitesAndAWitness() {
        for (int i = 0; i < apis.size(); i++) {
            views.api("postgresql" + i, apis.get(i).url())
                    .site("postgresql" + i, i == 1 ? "b" : "a");
            String wal =
                    i == 0
                            ? "'xlog': {'location': 99}"
                            : "'replication_state': 'streaming', 'xlog': {'replayed_location': 99}";
            apis.get(i)
                    .answers("GET /facts", 200, "{\"sections\": {}, \"evidence\": {}}")
                    .answers(
                            "GET /patroni",
                            200,
                            ("{'kumki': {}, 'state': 'running', 'timeline': 5, " + wal + "}")
                                    .replace('\'', '"'));
        }
        views.config(
                        Map.of(
                                "synchronous_mode",
                                true,
                                "etcd_sites",
                                Map.of("e1", "a", "e2", "b", "e3", "c")))
                .sync("postgresql0", "postgresql1");
        store.health(
                new StoreHealth(
                        3,
                        Collections.nCopies(
                                3, new ServerHealth("e", Optional.of(Duration.ZERO), List.of())),
                        false,
                        List.of(),
                        Optional.empty(),
                        Stream.of("e1", "e2", "e3")
                                .map(name ->
                                        new EtcdMember(
                                                name,
                                                List.of(),
                                                EtcdMember.State.ANSWERS,
                                                Optional.of(List.of())))
                                .toList()));
    }

    @AfterEach
    void stop() {
        apis.forEach(FakeApi::close);
    }

    private Result run(String line) {
        store.set(views.build());
        return kumkictl.run(line.split(" ", -1));
    }

    private void assertRefused(String line, String error) {
        Result result = run(line);
        assertThat(result.err()).contains(error);
        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(apis.getFirst().changes()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"list", "topology"})
    void members_are_grouped_by_site(String command) {
        assertThat(run(command).out())
                .containsSubsequence(
                        "| Site | Member",
                        "| a ",
                        "postgresql0",
                        "| a ",
                        "postgresql2",
                        "| b ",
                        "postgresql1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"no", "010", "1e3", "null", "1:30", "2026-01-01"})
    void a_name_stays_text(String name) {
        views.site("postgresql1", name);
        assertThat(run("list -f yaml").out()).contains("Site: '" + name + "'");
        assertThat(run("list -f json").out()).contains("\"Site\": \"" + name + "\"");
        assertThat(run("list -f tsv").out()).contains("\tSite\n", "\t" + name + "\n");
    }

    @Test
    void a_site_narrows_the_list_and_the_candidates_of_a_failover() {
        assertThat(run("list --site b").out())
                .contains("postgresql1")
                .doesNotContain("postgresql2");
        assertThat(run("failover --site b").out()).contains("Candidate ['postgresql1']");
        assertRefused("failover --site b --candidate postgresql1", "exclude each other");
    }

    @Test
    void a_lost_witness_is_listed_and_waited_for() {
        store.health(
                new StoreHealth(
                        2,
                        List.of(),
                        false,
                        List.of(),
                        Optional.empty(),
                        List.of(
                                new EtcdMember(
                                        "e1",
                                        List.of("127.0.0.1"),
                                        EtcdMember.State.ANSWERS,
                                        Optional.of(List.of())),
                                new EtcdMember(
                                        "e3",
                                        List.of("witness"),
                                        EtcdMember.State.SILENT,
                                        Optional.of(List.of())))));

        assertThat(run("list").err()).isEqualTo("Witness e3 in the site c: unreachable\n");
        assertThat(run("list -f json").toString()).doesNotContain("e3");
        assertRefused("wait --timeout 0", "the etcd server e3 doesn't answer");
        assertRefused("wait --timeout 0", "give --ignore-etcd");
        assertThat(List.of("--for leader", "--member postgresql1", "--ignore-etcd"))
                .allMatch(option -> run("wait --timeout 0 " + option).exitCode() == 0);
    }

    @ParameterizedTest
    @CsvSource({
        "switchover --force, POST /switchover",
        "failover --force --candidate postgresql1, POST /failover",
        "restart --force, POST /restart",
        "reload --force, POST /reload",
        "reinit --force batman postgresql1, POST /reinitialize",
        "pause, PATCH /config"
    })
    void a_refusal_fails_only_a_strict_command(String command, String request) {
        apis.forEach(api -> api.answers(request, 503, "no"));

        assertThat(run(command).exitCode()).isZero();
        assertThat(run(command + " --strict").exitCode()).isEqualTo(1);
    }

    @Test
    void a_strict_command_that_is_accepted_succeeds() {
        apis.forEach(api -> api.answers("POST /reload", 202, ""));

        assertThat(run("reload --force --strict").exitCode()).isZero();
    }

    @Test
    void two_forms_of_an_accent_name_the_same_site() {
        assertThat(new Site("Zu\u0308rich").essence()).isEqualTo(new Site("Z\u00fcrich").essence());
    }

    @Test
    void a_rehearsal_shows_members_and_etcd() {
        assertThat(run("rehearse --site a"))
                .isEqualTo(
                        new Result(
                                0,
                                """
                                +------+-------------+--------------+---------------+
                                | Site | Member      | Role         | Result        |
                                +------+-------------+--------------+---------------+
                                | a    | postgresql0 | Leader       | would be lost |
                                | b    | postgresql1 | Sync Standby | would win     |
                                | a    | postgresql2 | Replica      | would be lost |
                                | a    | e1          | etcd         | would be lost |
                                | b    | e2          | etcd         | would stay    |
                                | c    | e3          | etcd         | would stay    |
                                +------+-------------+--------------+---------------+
                                Without the site a, postgresql1 would take over when the lease runs out (at most 30 s), with every synchronous commit. etcd would keep 2 of 3 servers.
                                """,
                                ""));
        assertThat(run("rehearse --site b").out())
                .contains(
                        "postgresql0 would stay the leader, and commits would wait a few seconds");
        assertThat(run("rehearse --site c").out()).contains("postgresql0 would stay the leader. ");
        assertRefused("rehearse --site A", "The sites are \"a\", \"b\", \"c\"");
    }

    @Test
    void a_local_synchronous_standby_is_a_no() {
        views.sync("postgresql0", "postgresql2");
        assertRefused("rehearse --site a -f json", "synchronous_cross_site=prefer_remote");
        assertThat(run("doctor").out())
                .containsPattern("loss of a site\\? +no: without the site a");
    }

    @Test
    void a_switchover_names_the_site_and_no_candidate() {
        apis.getFirst().answers("POST /switchover", 202, "Switchover scheduled");
        run("switchover --site b --scheduled 2099-01-01T00:00+00:00 --force");
        assertThat(apis.getFirst().changes())
                .singleElement()
                .asString()
                .containsPattern("\"candidate\": ?null.*\"site\": ?\"b\".*scheduled_at");
    }

    @Test
    void the_site_reaches_etcd_if_the_leader_is_silent() {
        apis.getFirst().close();
        run("switchover --site b --force");
        assertThat(store.view().failover().site()).contains(new Site("b"));
    }

    @Test
    void mistakes_change_nothing() {
        assertRefused("switchover --site b --candidate postgresql1 --force", "exclude each other");
        assertRefused("switchover --site= --force", "--site is \"\", but must be a text");
        assertRefused("switchover --site B --force", "The sites are \"a\", \"b\"");
        views.tags("postgresql1", Map.of("nofailover", true)).site("postgresql1", "b");
        assertRefused("switchover --site b --force", "postgresql1 is tagged nofailover");
        assertRefused(
                "edit-config -s synchronous_cross_site=remote --force",
                "Nothing was changed: synchronous_cross_site must be one of");
        assertRefused(
                "edit-config -s etcd_sites.e1=010 --force",
                "Nothing was changed: etcd_sites must be");
    }
}
