package io.kumki.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.common.tls.CertificateInUse;
import io.kumki.common.tls.CertificateReport;
import io.kumki.common.tls.CertificateUse;
import io.kumki.common.versions.Version;
import io.kumki.dcs.OperatorStore.ServerHealth;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.LeaderChanges;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.dcs.cluster.Roster;
import io.kumki.dcs.cluster.Verified;
import io.kumki.dcs.json.JsonText;
import io.kumki.dcs.json.LeaderChangesJson;
import io.kumki.dcs.json.Parsed;
import io.kumki.dcs.json.RosterJson;
import io.kumki.dcs.json.VerifiedJson;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each finding, and what it does to the three answers. */
class VerdictTest {

    private final Scene scene = new Scene();

    @Test
    void aHealthyClusterHasNoFindingAndThreeReasons() {
        assertThat(scene.verdict().findings()).isEmpty();
        assertThat(scene.summary()).isEqualTo("healthy yes yes yes");
        assertThat(scene.verdict().questions())
                .extracting(question -> scene.verdict().reply(question).reason())
                .containsExactly(
                        "postgresql0 is the primary; checked just now",
                        "postgresql1 would take over with every synchronous commit; checked just now",
                        "up to about 2030-01-01 11:59:00 UTC; no test restore has run yet; checked just now");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    0 | 'state': 'crashed' | isn't ready | critical no at_risk unknown
                    1 | 'state': 'stopped' | no standby could take over | critical yes no yes
                    2 | 'state': 'stopped' | isn't running | warning yes at_risk yes
                    2 | 'xlog': {'location': 1} | without being the leader | critical at_risk no yes
                    2 | 'replication_state': null | isn't streaming | warning yes at_risk yes
                    2 | 'impaired': 'a slow disk' | a slow disk | warning yes at_risk yes
                    2 | 'standstill': {'reason': 'x'} | is stalled | warning yes at_risk yes
                    2 | 'no_readers': 'behind' | gets no readers | warning yes at_risk yes
                    2 | 'xlog': {'replayed_location': 1} | lacks 8.6 MB | warning yes at_risk yes
                    1 | 'xlog': {'received_location': 999000000} | must replay | warning yes at_risk yes
                    2 | 'timeline': 2, 'foreign_timeline': 'x' | is on timeline 2 | warning yes at_risk yes
                    2 | 'watchdog_failed': true | required watchdog | warning yes at_risk yes
                    2 | 'pending_restart': true | needs a restart | warning yes yes yes
                    2 | 'parameter_problems': ['no such name'] | no such name | warning yes yes yes
                    2 | 'logical_slots_ready': {'feed': false} | feed isn't ready | warning yes yes yes
                    2 | 'dumps': {'failing': true} | dumps on postgresql2 fail | warning yes yes yes
                    2 | 'dumps': {'overdue': true} | overdue | warning yes yes yes
                    2 | 'pooler': {'primary': {'state': 'down'}} | isn't running | warning at_risk yes yes
                    2 | 'pooler': {'primary': {'state': 'down'}, 'problems': ['port taken']} | port taken | warning at_risk yes yes
                    0 | 'volumes': {'data': {'free_bytes': 1, 'total_bytes': 100}} | 1 byte free | critical at_risk yes yes
                    0 | 'backup': {} | hasn't found a complete backup | unknown yes yes unknown
                    0 | 'backup': {'failing': true} | backups on postgresql0 fail | warning yes yes no
                    0 | 'backup': {'last_success': '2029-12-30T12:00:00Z', 'age_seconds': 172800, 'interval_seconds': 86400} | 48 hours old | warning yes yes at_risk
                    0 | 'backup': null, 'backup_verification': null | has backups off | critical yes yes no
                    2 | 'backup_verification': null | has backups off | warning yes yes at_risk
                    2 | 'backup_verification': {'last_verdict': {'ended': '2030-01-01T02:00:00Z', 'outcome': 'failed'}} | verification of a backup failed | critical yes yes no
                    """)
    void aMembersStatus(int member, String fields, String problem, String summary) {
        scene.status(member, fields);
        assertFound(problem, summary);
    }

    @Test
    void aMisfitInTheLeadersLogCountsOnlyIfAnyPoolerWasUsed() {
        scene.status(1, "'pooler': {'used': false, 'misfits': ['a client has lost a cursor']}");
        assertThat(scene.verdict().findings()).isEmpty();

        scene.status(2, "'pooler': {'used': true}");

        assertThat(JsonText.write(VerdictJson.write(scene.verdict(), Optional.empty())))
                .contains("a client has lost a cursor", "pooler-misfit");
    }

    @Test
    void onlyThePoolersProblemWithItsRulesHasTheCodeThatTheChartMatches() {
        scene.status(2, "'pooler': {'problems': ['rules', 'port'], 'hba_problem': 'rules'}");

        String json = JsonText.write(VerdictJson.write(scene.verdict(), Optional.empty()));

        assertThat(FactsJson.parse(json).path("findings"))
                .extracting(finding -> finding.path("code").asText())
                .containsExactly("pooler-hba-rules", "");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    'error': 'secret' | secret | unknown unknown yes unknown
                    'parameters': {'work_mem': 'secret'} | secret | warning yes yes yes
                    'parameters': {'synchronous_commit': 'local'} | synchronous_commit | warning yes at_risk yes
                    'parameters': {'archive_mode': 'off'} | archive_mode | critical yes yes at_risk
                    'slots': [{'name': 'secret', 'lost': true}] | secret | warning yes yes yes
                    'archiver_fails_on': 'secret' | secret | warning yes yes at_risk
                    'socket_in_data': 'secret' | secret | warning yes yes yes
                    'sections': {'backup': {'enabled': 'true', 'stanza': 'secret'}} | secret | warning yes yes at_risk
                    'sections': {'pgbouncer': {'enabled': 'true', 'pool_mode': 'secret'}} | secret | warning yes yes yes
                    'findings': [{'check': 'newer', 'severity': 'newer', 'problem': 'secret', 'remedy': 'secret', 'open_problem': 'x'}] | secret | unknown yes yes yes
                    """)
    void theLeadersFactsStayConfidential(String fields, String problem, String summary) {
        scene.facts(0, fields);
        assertFound(problem, summary);
        assertThat(
                        JsonText.write(
                                VerdictJson.write(scene.verdict(), Optional.of(scene.evidence()))))
                .contains("kumkictl doctor shows the details")
                .doesNotContain(problem);
    }

    @Test
    void theSettings() {
        scene.config("'pause': true");
        assertFound("maintenance mode is on", "warning yes no yes");
        scene.config("'synchronous_node_count': 2");
        assertFound("synchronous_node_count is 2", "warning yes at_risk yes");
        scene.config("'ttl': 'soon'");
        assertFound("soon", "warning yes yes yes");
        scene.config("'fast_failover': true, 'synchronous_mode_strict': true");
        scene.vanish(2);
        assertFound("the loss of either blocks commits", "warning yes no yes");
        scene.vanish(1);
        assertFound("commits are blocked", "critical no no yes");
    }

    @Test
    void aVanishedMemberCountsUntilItIsForgotten() {
        scene.vanish(2);
        scene.roster =
                RosterJson.read(
                                RosterJson.write(
                                        scene.roster.seeing(
                                                scene.view.members().keySet(), Scene.NOW)),
                                1)
                        .value();
        assertFound("postgresql2 left the cluster 2 minutes ago", "warning yes at_risk yes");
        scene.roster = scene.roster.without(Set.of(Scene.NAMES.getLast()));
        assertThat(scene.verdict().findings()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "[1]", "{\"a/b\": {}}", "{\"a\": {\"left\": 99999999999999999}}"})
    void aDamagedRosterCanBeReplaced(String text) {
        Parsed<Roster> parsed = RosterJson.read(text, 7);
        assertThat(parsed.problems()).hasSize(1);
        assertThat(parsed.value()).isEqualTo(new Roster(new TreeMap<>(), 7));
    }

    @ParameterizedTest
    @CsvSource({"0, at_risk", "2, no"})
    void aLostEtcdMemberIsWorseIfTheLeadersMachineHasAnother(int lost, String answer) {
        scene.etcd.set(
                lost,
                new ServerHealth(
                        scene.etcd.get(lost).endpoint(), Optional.empty(), List.of("refused")));
        assertFound("doesn't answer", "warning yes " + answer + " yes");
    }

    @Test
    void anUntestedEtcdIsOneNote() {
        scene.etcd.replaceAll(server ->
                new ServerHealth(
                        server.endpoint(), server.latency(), List.of(), Version.in("3.99.1")));
        assertFound(
                "etcd 3.99.1 is newer than the versions that Kumki was tested with",
                "healthy yes yes yes");
        assertThat(scene.verdict().findings())
                .filteredOn(one -> one.check() == Finding.Check.versions)
                .hasSize(1);
    }

    @Test
    void aPgBackRestIsNamedIfItIsTooOldOrUntested() {
        assertThat(VersionCheck.ofPgBackRest(Version.of(2, 55, 1), 19).orElseThrow().problem())
                .contains("needs 2.60");
        assertThat(VersionCheck.ofPgBackRest(Version.of(2, 55, 1), 18)).isEmpty();
        assertThat(VersionCheck.ofPgBackRest(Version.of(9, 0), 18).orElseThrow().problem())
                .contains("is newer");
    }

    @Test
    void whatWasNotCheckedIsNeverAYes() {
        scene.etcd.removeLast();
        assertFound("only 2 of etcd's 3 members", "unknown yes unknown yes");
        assertThat(
                        scene.verdict()
                                .without(List.of(Finding.Check.etcd))
                                .reply(Question.failover)
                                .answer())
                .isEqualTo(Question.Answer.unknown);
        scene.silence(0);
        assertFound("can't be asked", "critical unknown unknown unknown");
        assertThat(Question.values())
                .allMatch(question ->
                        Verdict.withoutEtcd(Scene.NOW, "silent").reply(question).answer()
                                == Question.Answer.unknown);
    }

    @Test
    void missingBackupsCountUnlessThatIsOnPurpose() {
        List.of(0, 1, 2)
                .forEach(member ->
                        scene.status(member, "'backup': null, 'backup_verification': null"));
        assertFound("takes no backups", "warning yes yes no");
        scene.facts(0, "'parameters': {'archive_mode': 'on'}");
        assertFound("another tool", "healthy yes yes unknown");
        assertThat(scene.verdict().findings()).allMatch(one -> one.severity().exitCode() == 0);
        scene.facts(0, "'sections': {'backup': {'enabled': 'false'}}");
        assertThat(scene.summary()).isEqualTo("healthy yes yes off");
    }

    @Test
    void aSwitchoverIsNoOutageUnlessAnAgentDies() {
        scene.view =
                scene.view.withFailover(
                        new FailoverRequest(
                                scene.view.leader(), Optional.empty(), Optional.empty(), 1));
        scene.status(0, "'state': 'stopping'");
        assertFound("a planned switchover", "changing changing changing changing");
        scene.silence(0);
        assertThat(scene.summary()).startsWith("critical");
    }

    @Test
    void aRollingRestartExplainsOneStandbyThatIsDown() {
        scene.view =
                scene.view.withProcedures(
                        ProcedureState.NONE.with(
                                new ProcedureRun(
                                        ProcedureKind.ROLLING_RESTART,
                                        1,
                                        ProcedureRun.Phase.RUNNING,
                                        "restart",
                                        new TreeMap<>(),
                                        new TreeMap<>(),
                                        "")));
        scene.status(1, "'state': 'restarting'");
        assertFound("rolling restart is in progress", "changing yes changing yes");
        scene.status(2, "'state': 'crashed'");
        assertThat(scene.summary()).startsWith("critical yes no");
    }

    @Test
    void aLaterSwitchoverDoesNotExplainACrash() {
        scene.view =
                scene.view.withFailover(
                        new FailoverRequest(
                                scene.view.leader(),
                                Optional.empty(),
                                Optional.of("2030-01-02T00:00:00+00:00"),
                                1));
        scene.status(0, "'state': 'stopped'");
        assertThat(scene.summary()).startsWith("critical no");
    }

    @ParameterizedTest
    @CsvSource({"19, changing changing", "20, critical no"})
    void aSwitchoverWithoutASuccessorBecomesAnOutage(int seconds, String summary) {
        LeaderChanges.Resignation resignation =
                new LeaderChanges.Resignation(
                        Scene.NAMES.getFirst(),
                        1,
                        "",
                        Optional.empty(),
                        List.of(),
                        Optional.of(Scene.NOW.minusSeconds(seconds)));
        scene.changes =
                new LeaderChanges(
                        List.of(),
                        1,
                        LeaderChangesJson.readResignation(LeaderChangesJson.write(resignation))
                                .value());
        scene.view = scene.view.withLeadership(new Leadership.Vacant());
        scene.status(0, "'state': 'stopped'");
        assertThat(scene.summary()).startsWith(summary);
    }

    @ParameterizedTest
    @CsvSource({
        "31, healthy yes",
        "29, warning yes",
        "6, critical at_risk",
        "-1, critical unknown"
    })
    void aCertificateNearItsEnd(int days, String summary) {
        CertificateInUse certificate =
                new CertificateInUse(
                        CertificateUse.ETCD,
                        "secret:2379",
                        "CN=secret",
                        "CN=ca",
                        Instant.EPOCH,
                        Scene.NOW.plus(Duration.ofDays(days)));
        Verdict verdict =
                scene.verdict()
                        .with(
                                CertificateChecks.of(
                                        new CertificateReport(List.of(certificate), List.of()),
                                        Scene.NOW))
                        .toOpen();
        assertThat(verdict.status() + " " + verdict.reply(Question.write).answer())
                .isEqualTo(summary);
        assertThat(verdict.toString()).doesNotContain("secret");
    }

    @Test
    void uncheckedCertificatesAreNotHealthy() {
        Verdict verdict =
                scene.verdict()
                        .with(CertificateChecks.of(CertificateReport.NONE.outdated(), Scene.NOW));

        assertThat(verdict.status()).hasToString("unknown");
    }

    @Test
    void aFailedVerificationOutlastsItsMember() {
        scene.verified =
                Optional.of(
                        VerifiedJson.read(VerifiedJson.write(new Verified(Scene.NOW, false, 0)), 1)
                                .value());
        assertFound("verification of a backup failed", "critical yes yes no");
    }

    @Test
    void citusNeedsARecentRestorePoint() {
        scene.status(0, "'citus': {'role': 'coordinator'}");
        scene.facts(0, "'archived_until': '2030-01-01T00:00:00Z'");
        assertFound("is 12 hours old", "warning unknown yes at_risk");
        assertThat(scene.verdict().restorableUntil())
                .contains(Instant.parse("2030-01-01T00:00:00Z"));
        scene.facts(0, "'slots': []");
        assertFound("no archived restore point", "unknown unknown yes unknown");
    }

    @Test
    void aCitusClusterIsAsHealthyAsItsWorstGroup() {
        scene.status(0, "'state': 'crashed'");
        assertThat(
                        Verdict.ofGroups(
                                        new TreeMap<>(
                                                Map.of(
                                                        0,
                                                        new Scene().verdict(),
                                                        1,
                                                        scene.verdict())))
                                .reply(Question.write))
                .isEqualTo(
                        new Verdict.Reply(
                                Question.Answer.no,
                                "group 1: the leader postgresql0 isn't ready (crashed)"));
    }

    private void assertFound(String problem, String summary) {
        assertThat(scene.verdict().findings())
                .anyMatch(finding -> finding.problem().contains(problem));
        assertThat(scene.summary()).as("%s", scene.verdict().findings()).isEqualTo(summary);
    }

    @Test
    void saysWhyTheLeaseDecides() {
        scene.guard(2, "");
        assertThat(scene.summary()).isEqualTo("healthy yes yes yes");
        assertThat(scene.verdict().findings().toString())
                .contains("isn't supported by postgresql2");
        scene.guard(2, "'guard': {}");
        assertThat(scene.verdict().findings()).isEmpty();
        scene.guard(0, "'guard': {'key': '%032d', 'unanswered': ['postgresql1']}".formatted(0));
        assertFound("gets no answer from postgresql1", "warning yes yes yes");
        scene.guard(1, "'guard': {'key': 'no key'}");
        assertFound("no lease guard is ready on postgresql1", "warning yes yes yes");
        scene.config("'fast_failover': false");
        assertThat(scene.summary()).isEqualTo("healthy yes yes yes");
        assertThat(scene.verdict().findings().toString()).contains("-s fast_failover=null");
    }

    @Test
    void saysWhyFastFailoverHasNoEffect() {
        scene.guard(0, "");
        scene.guard(1, "");
        scene.config("'fast_failover': true");
        assertThat(scene.summary()).isEqualTo("warning yes yes yes");
        assertThat(scene.verdict().findings().toString())
                .contains("isn't supported by postgresql0, postgresql1");
        scene.vanish(2);
        assertThat(scene.verdict().findings().toString()).doesNotContain("it needs");
        scene.config("'fast_failover': true, 'synchronous_mode_strict': true");
        assertThat(scene.verdict().findings().toString())
                .contains("in strict mode it needs three members");
        scene.config("'fast_failover': true, 'synchronous_mode': false");
        assertThat(scene.verdict().findings().toString())
                .contains("because replication is asynchronous");
    }
}
