package io.kumki.ctl.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ctl.CommandLineUnderTest;
import io.kumki.ctl.CommandLineUnderTest.Result;
import io.kumki.ctl.FakeApi;
import io.kumki.ctl.FakeStore;
import io.kumki.ctl.Views;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.SyncState;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The output of {@code rehearse}, {@code doctor}, {@code wait} and {@code events}, for a leader
 * with two standbys.
 */
class CheckCommandsTest {

    private static final long END = 0x40004E8L;

    private final List<FakeApi> apis = List.of(new FakeApi(), new FakeApi(), new FakeApi());
    private final FakeStore store = new FakeStore();
    private final CommandLineUnderTest kumkictl = new CommandLineUnderTest(store.asBatman());
    private final Views views = Views.batman().standby("postgresql2", 5434);

    CheckCommandsTest() throws IOException {}

    @BeforeEach
    void aHealthyCluster() {
        for (int i = 0; i < apis.size(); i++) {
            views.api("postgresql" + i, apis.get(i).url());
            apis.get(i).answers("GET /facts", 200, "{\"sections\": {}, \"evidence\": {}}");
        }
        primary(
                ", 'backup': {'last_success': '2026-11-21T01:00:00Z', 'age_seconds': 0, 'interval_seconds': 86400}");
        apis.getFirst().answers("GET /metrics", 200, "kumki_watchdog_armed{name=\"a\"} 1.0\n");
        standby(1, 0, "");
        standby(2, 0, "");
    }

    @AfterEach
    void stop() {
        apis.forEach(FakeApi::close);
    }

    private void reports(int member, String fields) {
        apis.get(member)
                .answers(
                        "GET /patroni",
                        200,
                        ("{'kumki': {}, 'state': 'running', 'timeline': 5, " + fields + "}")
                                .replace('\'', '"'));
    }

    private void primary(String more) {
        reports(0, "'xlog': {'location': " + END + "}" + more);
    }

    private void standby(int member, long lagBytes, String more) {
        String backups = ", 'backup': {}";
        standbyWithoutBackups(member, lagBytes, more.contains("backup") ? more : more + backups);
    }

    private void standbyWithoutBackups(int member, long lagBytes, String more) {
        reports(
                member,
                "'replication_state': 'streaming', 'xlog': {'received_since_start': true, 'replayed_location': "
                        + (END - lagBytes)
                        + "}"
                        + more);
    }

    private Result run(String line) {
        store.set(views.build());
        return kumkictl.run(line.split(" ", -1));
    }

    @Test
    void the_standby_with_most_wal_would_win() {
        standby(1, 4096, "");
        standby(2, 2048, ", 'logical_slots_ready': {'orders': false}");
        assertThat(run("rehearse"))
                .isEqualTo(
                        new Result(
                                0,
                                """
                                +-------------+---------+--------------+--------------------------------------+
                                | Member      | Role    | Bytes behind | Result                               |
                                +-------------+---------+--------------+--------------------------------------+
                                | postgresql1 | Replica |         4096 | would lose: postgresql2 has more WAL |
                                | postgresql2 | Replica |         2048 | would win                            |
                                +-------------+---------+--------------+--------------------------------------+
                                If postgresql0 failed now, postgresql2 would take over when its lease runs out (at most 30 s).
                                About 2.0 kB of WAL would be lost, because replication is asynchronous.
                                The consumer of logical slot orders could miss changes on postgresql2.
                                """,
                                ""));
    }

    @Test
    void a_rehearsal_shows_the_evidence_against_a_candidate() {
        apis.get(2)
                .answers(
                        "GET /facts",
                        200,
                        "{'sections': {}, 'evidence': {'tests': [{'test': 'repository', 'age_seconds': 0, 'error': 'denied'}]}}"
                                .replace('\'', '"'));
        String risk = "postgresql2 can't use the backups' repository";
        assertThat(run("rehearse").out()).contains("Warning: " + risk, "denied");
        assertThat(run("rehearse -f json").out()).contains("\"Risks\": \"" + risk);
    }

    @Test
    void an_unpublished_timeline_outranks_longer_wal() {
        standby(2, 64, ", 'timeline': 99");
        assertThat(run("rehearse").out())
                .contains("would lose: postgresql2 is on a later timeline");
    }

    @Test
    void a_rehearsal_names_a_restored_etcd() {
        views.config(Map.of("synchronous_mode", true))
                .sync(SyncState.ROLLBACK_MARK + "postgresql0)");
        assertThat(run("rehearse").out()).contains("etcd was restored");
    }

    @Test
    void a_standby_cluster_without_its_source_is_not_healthy() {
        views.config(Map.of("standby_cluster", Map.of("host", "source")));
        views.status(
                "postgresql0",
                Member.Status.of(ServerState.RUNNING, ServerRole.STANDBY_LEADER, "4.1.4"));
        standby(0, 0, "");
        assertThat(run("wait --timeout 0").exitCode()).isZero();
        reports(0, "'xlog': {'replayed_location': " + END + "}");
        assertUnhealthy("the standby leader postgresql0 isn't streaming from source:5432");
    }

    @Test
    void a_streaming_standby_without_progress_is_not_healthy() {
        standby(1, 0, ", 'standstill': {'reason': 'nothing arrives'}");
        assertUnhealthy("postgresql1 is stalled: nothing arrives");
        reports(1, "'replication_state': 'streaming', 'xlog': {'paused': true}");
        assertUnhealthy("postgresql1 has paused its replay");
    }

    private void assertUnhealthy(String problem) {
        assertThat(run("wait --timeout 0").err()).contains(problem);
        assertThat(run("doctor --skip sql,clocks").out()).contains(problem);
    }

    @Test
    void wait_does_not_count_the_key_of_a_dead_agent() {
        apis.get(2).close();
        assertThat(run("wait --for leader --members 3 --timeout 0").err())
                .contains("2 of 3 members");
    }

    @Test
    void a_running_replica_is_chosen_before_a_stopped_one() {
        views.status("postgresql1", Member.nameOnly(new MemberName("postgresql1")).status());
        assertThat(run("dsn -r replica").out()).contains("port=5434");
    }

    @Test
    void priority_breaks_a_tie() {
        assertThat(run("rehearse").out()).contains("postgresql1 or postgresql2 would take over");
        views.tags("postgresql2", Map.of("failover_priority", 2));
        assertThat(run("rehearse").out())
                .contains("would lose: postgresql2 has a higher failover_priority");
    }

    @Test
    void a_synchronous_standby_would_win_whatever_its_lag() {
        views.config(Map.of("synchronous_mode", true)).sync("postgresql0", "postgresql1");
        standby(1, 5_000_000, "");
        assertThat(run("rehearse").out())
                .contains(
                        "now, postgresql1 would take over",
                        "it isn't a synchronous standby",
                        "No synchronous commit would be lost.",
                        "About 4.8 MB of other WAL would be lost");
    }

    @Test
    void a_quorum_standby_needs_the_other_voter() {
        views.config(Map.of("synchronous_mode", "quorum"))
                .sync("postgresql0", "postgresql1", "postgresql2")
                .syncQuorum(1);
        assertThat(run("rehearse").exitCode()).isZero();
        apis.get(2).close();
        assertThat(run("rehearse").out())
                .contains("too few quorum standbys", "no member would take over");
    }

    @Test
    void a_voter_that_may_have_more_wal_than_it_reports_has_no_vote() {
        views.config(Map.of("synchronous_mode", "quorum"))
                .sync("postgresql0", "postgresql1", "postgresql2")
                .syncQuorum(1);
        reports(2, "'xlog': {'received_location': " + (END - 8) + "}");
        assertThat(run("rehearse").out())
                .contains("too few quorum standbys", "no member would take over");
    }

    @Test
    void reinit_reports_how_the_copy_ended() {
        apis.get(1).answers("POST /reinitialize", 200, "reinitialize started");
        String command = "reinit batman postgresql1 --force --wait";
        event(
                1,
                "operation-end",
                "01",
                "'operation': 'reinitialize', 'outcome': 'failed: no room'");
        Result refused = run(command);
        assertThat(refused.out())
                .endsWith("Failed: reinitialize for member postgresql1, no room\n");
        assertThat(refused.exitCode()).isEqualTo(1);

        event(1, "operation-end", "02", "'operation': 'reinitialize', 'outcome': 'done: copied'");
        Result copied = run(command);
        assertThat(copied.out()).endsWith("Reinitialize is completed on: postgresql1\n");
        assertThat(copied.exitCode()).isZero();
    }

    @Test
    void a_rehearsal_without_a_winner_fails() {
        views.tags("postgresql1", Map.of("nofailover", true));
        standby(2, 5_000_000, "");
        Result result = run("rehearse");
        assertThat(result.out())
                .contains("it is tagged nofailover", "it lags more than maximum_lag_on_failover");
        assertThat(result.exitCode()).isEqualTo(1);
    }

    @Test
    void doctor_finds_nothing_in_a_healthy_cluster() {
        views.withLeaseGuards()
                .config(Map.of("synchronous_mode", true))
                .sync("postgresql0", "postgresql1");
        assertThat(run("doctor --skip sql,clocks"))
                .isEqualTo(
                        new Result(
                                0,
                                """
                                No problems found.

                                Can clients write?                             yes: postgresql0 is the primary; checked just now
                                Would we survive the loss of the primary now?  yes: postgresql1 would take over with every synchronous commit; checked just now
                                Could we restore, and to when?                 yes: up to about 2026-11-21 01:00:00 UTC; no test restore has run yet; checked just now
                                """,
                                ""));
    }

    @Test
    void doctor_reports_missing_failing_and_late_backups() {
        standbyWithoutBackups(1, 0, "");
        standbyWithoutBackups(2, 0, "");
        primary("");
        assertThat(doctor()).contains("WARNING   backups: Kumki takes no backups");
        standby(1, 0, "");
        standby(2, 0, "");
        primary(", 'backup': {'failing': true}");
        assertThat(doctor()).contains("no complete backup", "the backups on postgresql0 fail");
        primary(", 'backup': {'age_seconds': 129601, 'interval_seconds': 86400}");
        assertThat(doctor()).contains("WARNING   backups: the newest backup is 36 hours old");
        primary(", 'backup': {'age_seconds': 129600, 'interval_seconds': 86400}");
        assertThat(doctor()).doesNotContain("backups:");
        apis.getFirst().close();
        assertThat(doctor()).contains("the backups weren't checked");
    }

    @Test
    void doctor_names_the_members_that_have_backups_off() {
        primary("");
        standbyWithoutBackups(2, 0, "");
        assertThat(doctor())
                .contains(
                        "CRITICAL  backups: postgresql0 has backups off",
                        "WARNING   backups: postgresql2 has backups off");
        apis.get(2).answers("GET /patroni", 200, "{\"state\": \"running\"}"); // Patroni
        assertThat(doctor()).doesNotContain("postgresql2 has backups off");
    }

    @Test
    void the_newest_verification_of_all_members_counts() {
        verified(1, "last_verdict", 19, "failed");
        verified(2, "last", 20, "could_not_run");
        assertThat(doctor())
                .contains(
                        "CRITICAL  backups: the last verification of a backup failed",
                        "couldn't run",
                        "no backup has been verified for");
        verified(2, "last_verdict", 21, "passed");
        assertThat(doctor()).doesNotContain("backups:");
    }

    @Test
    void doctor_says_what_it_could_not_check_about_backups() {
        primary(", 'backup': {'age_seconds': 9999999}");
        standby(1, 0, ", 'backup_verification': {'interval_seconds': 3600}");
        assertThat(doctor())
                .contains(
                        "the age of the backups wasn't checked",
                        "no member reports a completed one");
    }

    private void verified(int member, String field, int day, String outcome) {
        standby(
                member,
                0,
                ", 'backup_verification': {'interval_seconds': 3600, '%s': {'ended': '2026-11-%dT00:00:00Z', 'outcome': '%s'}}"
                        .formatted(field, day, outcome));
    }

    private String doctor() {
        return run("doctor --skip sql,clocks").out();
    }

    @Test
    void doctor_prints_the_worst_first() {
        views.archiverStuck("postgresql0", "000000050000000000000003");
        standby(
                1,
                0,
                ", 'pending_restart': true, 'pending_restart_reason': {'shared_buffers': {}}, 'volumes': {'data': {'free_bytes': 5120, 'total_bytes': 102400}}");
        standby(2, 5 << 20, ", 'timeline': 4");
        apis.getFirst().answers("GET /metrics", 200, "kumki_lease_guard_running{name=\"a\"} 0.0\n");
        apis.getFirst().answers("GET /facts", 200, "{}"); // Patroni
        OperatorStore.ServerHealth quick =
                new OperatorStore.ServerHealth("e2", Optional.of(Duration.ZERO), List.of());
        store.health(
                new OperatorStore.StoreHealth(
                        3,
                        List.of(
                                quick,
                                quick,
                                new OperatorStore.ServerHealth(
                                        "e1", Optional.of(Duration.ofMillis(900)), List.of()))));
        assertThat(run("doctor --skip sql,clocks"))
                .isEqualTo(
                        new Result(
                                2,
                                """
                                CRITICAL  archiver: the archiver of postgresql0 is stuck on 000000050000000000000003, so WAL piles up and backups are incomplete
                                          Check archive_command and PostgreSQL's log.
                                WARNING   fencing: postgresql0: it has neither a watchdog nor a lease guard, so a hung agent can leave two primaries
                                          Set lease_guard: required, or see docs/options/watchdog.md.
                                WARNING   lag: postgresql2 lacks 5.0 MB of WAL, more than maximum_lag_on_failover
                                          Check its network and disk.
                                WARNING   timelines: postgresql2 is on timeline 4, the leader on 5
                                          kumkictl why postgresql2 shows what it waits for.
                                WARNING   restarts: postgresql1 needs a restart to apply shared_buffers
                                          Run kumkictl restart --pending.
                                WARNING   disk: the data volume of postgresql1 has 5.0 kB free
                                          Free some space, or enlarge the volume.
                                WARNING   etcd: etcd at e1 took 900 ms for one read, and retry_timeout is 10 s
                                          Check its disk and network, or raise retry_timeout and ttl.
                                UNKNOWN   security: postgresql0: its security, certificates and local settings weren't checked, because its agent doesn't report them
                                          This needs Kumki 0.4 or newer there. Its restapi.authentication and restapi.allowlist must admit the caller.
                                NOTE      members: postgresql0 reports no self-tests
                                          This needs Kumki there, which must admit the caller.
                                NOTE      sync: replication is asynchronous, so a failover can lose the last commits
                                          To prevent that: kumkictl edit-config -s synchronous_mode=true
                                1 critical, 6 warnings, 2 notes, 1 unknown

                                Can clients write?                             unknown: postgresql0 reports no self-tests
                                Would we survive the loss of the primary now?  unknown: postgresql0 reports no self-tests
                                Could we restore, and to when?                 unknown: postgresql0 reports no self-tests
                                """,
                                ""));
    }

    /** The members answer with the real time, and the command's clock is fixed. */
    @Test
    void a_wrong_clock_is_a_warning() {
        Result result = run("doctor --skip sql -f json");
        assertThat(result.out())
                .startsWith(
                        "[{\"Severity\": \"WARNING\", \"Check\": \"clocks\", \"Problem\": \"the clock of postgresql0 is ");
        assertThat(result.exitCode()).isEqualTo(1);
    }

    @Test
    void a_second_primary_and_a_silent_etcd_are_critical() {
        reports(2, "'xlog': {'location': 1}");
        assertThat(run("doctor --skip sql").out())
                .startsWith(
                        "CRITICAL  leader: postgresql2 takes writes without being the leader\n");
        store.fallSilent();
        assertThat(run("doctor").exitCode()).isEqualTo(2);
    }

    @Test
    void wait_returns_once_the_condition_holds() {
        store.beforeEachRead(_ ->
                (kumkictl.pauses().size() < 3 ? views.noLeader() : views.leader("postgresql0"))
                        .build());
        assertThat(run("wait")).isEqualTo(new Result(0, "Cluster batman is healthy\n", ""));
        assertThat(kumkictl.pauses()).hasSize(3);
    }

    @Test
    void wait_says_what_is_missing() {
        reports(2, "'state': 'creating replica', 'clone': {'bytes': 1024, 'total_bytes': 4096}");
        assertThat(run("wait --timeout 1"))
                .isEqualTo(
                        new Result(
                                1,
                                "",
                                "Error: timed out after 1 s: postgresql2 isn't streaming (creating replica, 1.0 kB of 4.0 kB)\n"));
        assertThat(run("wait --for streaming -m postgresql1").out())
                .isEqualTo("postgresql1 is streaming\n");
        assertThat(run("wait --for leader").out()).isEqualTo("Cluster batman has a leader\n");
        assertThat(run("wait --timeout 0 --members 4").err())
                .endsWith("the cluster has 3 of 4 members\n");
    }

    @Test
    void wait_does_not_trust_the_key_of_a_dead_leader() {
        apis.getFirst().close();
        assertThat(run("wait --for leader --timeout 0").err())
                .contains("the leader postgresql0 isn't ready (unreachable");
    }

    @ParameterizedTest
    @CsvSource({
        "postgresql0, starting, primary, wait --for leader",
        "postgresql0, running, replica, wait --for leader",
        "postgresql0, starting, primary, wait -m postgresql1",
        "postgresql2, starting, replica, wait"
    })
    void wait_returns_only_when_the_keys_show_what_the_members_say(
            String member, String state, String role, String command) {
        views.status(
                member, Member.Status.of(new ServerState(state), new ServerRole(role), "4.1.4"));
        assertThat(run(command + " --timeout 0"))
                .isEqualTo(
                        new Result(
                                1,
                                "",
                                "Error: timed out after 0 s: "
                                        + member
                                        + " runs, but hasn't written that to its key yet\n"));
    }

    @Test
    void wait_ignores_the_late_key_of_a_standby_that_it_was_not_asked_about() {
        views.status(
                "postgresql2", Member.Status.of(ServerState.STARTING, ServerRole.REPLICA, "4.1.4"));
        assertThat(run("wait --for leader --timeout 0").out())
                .isEqualTo("Cluster batman has a leader\n");
        assertThat(run("wait -m postgresql1 --timeout 0").out())
                .isEqualTo("postgresql1 is healthy\n");
    }

    @Test
    void healthy_includes_the_synchronous_standby() {
        views.config(Map.of("synchronous_mode", true));
        assertThat(run("wait --timeout 0").err()).endsWith("there is no synchronous standby\n");
    }

    @Test
    void recent_events_of_all_members_are_merged_by_time() {
        event(0, "leader", "02", "'known': true, 'leader': 'postgresql1'");
        event(1, "role", "01", "'before': 'replica', 'role': 'primary'");
        assertThat(run("events --recent"))
                .isEqualTo(
                        new Result(
                                0,
                                """
                                2026-11-21 05:00:01  postgresql1  role: replica -> primary
                                2026-11-21 05:00:02  postgresql0  sees postgresql1 as the leader
                                """,
                                "postgresql2: GET /events gave no event stream (status 501). The member runs Patroni, or has too many subscribers\n"));
        assertThat(run("events postgresql1 --recent -f json").out())
                .endsWith("\"role\":\"primary\",\"type\":\"role\"}\n");
    }

    private void event(int member, String type, String second, String fields) {
        apis.get(member)
                .answers(
                        "GET /events",
                        200,
                        "event: %s\ndata: {'id': '7-1', 'time': '2026-11-21T05:00:%sZ', 'node': 'postgresql%d', %s}\n\n"
                                .formatted(type, second, member, fields)
                                .replace('\'', '"'));
    }
}
