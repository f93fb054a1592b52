package io.kumki.health;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kumki.dcs.cluster.Tags;
import io.kumki.dcs.json.JsonText;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the members' self-tests and access rules do to the three answers. */
class ProofsTest {

    private static final DamageCheck DAMAGE = new DamageCheck(List.of("the database secret"));

    private final Scene scene = new Scene();

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    2 | 'test': 'repository', 'age_seconds': 1800 | healthy yes yes yes
                    2 | 'test': 'repository', 'age_seconds': 1801 | unknown yes unknown yes
                    2 | 'test': 'repository', 'running_seconds': 59 | healthy yes unknown yes
                    2 | 'test': 'repository', 'running_seconds': 60 | unknown yes unknown yes
                    2 | 'test': 'repository', 'age_seconds': 0, 'error': 'secret' | warning yes at_risk yes
                    2 | 'test': 'libraries', 'subject': 'secret', 'age_seconds': 0, 'error': 'secret' | warning yes at_risk yes
                    2 | 'test': 'libraries', 'age_seconds': 0, 'error': 'secret' | unknown yes unknown yes
                    2 | 'test': 'rewind', 'subject': 'postgresql0', 'age_seconds': 0, 'error': 'secret' | warning yes at_risk yes
                    0 | 'test': 'rewind', 'subject': 'postgresql2', 'age_seconds': 0, 'error': 'secret' | warning yes at_risk yes
                    0 | 'test': 'rewind', 'subject': 'gone', 'age_seconds': 0, 'error': 'secret' | healthy yes yes yes
                    1 | 'test': 'rest_port', 'subject': 'postgresql2', 'age_seconds': 0, 'error': 'secret' | warning yes at_risk yes
                    1 | 'test': 'rest_port', 'subject': 'postgresql2', 'running_seconds': 1 | healthy yes yes yes
                    1 | 'test': 'rest_port', 'subject': 'gone', 'age_seconds': 0, 'error': 'secret' | healthy yes yes yes
                    2 | 'test': 'network_login', 'subject': 'postgresql0', 'age_seconds': 0, 'error': 'secret' | warning at_risk yes yes
                    2 | 'test': 'pooled_login', 'age_seconds': 0, 'error': 'secret' | warning at_risk yes yes
                    2 | 'test': 'pooled_login', 'age_seconds': 121 | unknown unknown yes yes
                    0 | 'test': 'backup_files', 'age_seconds': 0, 'error': 'secret' | critical yes yes no
                    0 | 'test': 'backup_files', 'subject': 'older', 'age_seconds': 0, 'error': 'secret' | warning yes yes at_risk
                    0 | 'test': 'backup_files', 'age_seconds': 3601 | unknown yes yes unknown
                    0 | 'test': 'replay', 'age_seconds': 0, 'error': 'secret' | warning yes yes at_risk
                    0 | 'test': 'archive', 'age_seconds': 0, 'error': 'secret' | warning yes yes at_risk
                    2 | 'test': 'collations', 'subject': 'secret', 'age_seconds': 0, 'error': 'secret' | warning yes at_risk yes
                    0 | 'test': 'collations', 'subject': 'secret', 'age_seconds': 0, 'error': 'secret' | warning yes yes yes
                    2 | 'test': 'databases', 'subject': 'secret', 'age_seconds': 0, 'error': 'secret' | warning yes at_risk yes
                    0 | 'test': 'databases', 'subject': 'secret', 'age_seconds': 0, 'error': 'secret' | warning at_risk yes yes
                    0 | 'test': 'of a newer agent', 'age_seconds': 0, 'error': 'secret' | healthy yes yes yes
                    """)
    void oneTest(int member, String test, String summary) {
        tests(member, test);

        assertThat(scene.summary()).as("%s", scene.verdict().findings()).isEqualTo(summary);
        assertThat(open()).doesNotContain("secret");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    'test': 'citus_groups', 'age_seconds': 120 | yes
                    'test': 'citus_groups', 'age_seconds': 121 | unknown
                    'test': 'citus_groups', 'running_seconds': 1 | unknown
                    'test': 'citus_groups', 'age_seconds': 0, 'error': 'secret' | at_risk
                    'test': 'citus_roles', 'age_seconds': 0 | unknown
                    'test': 'citus_groups', 'age_seconds': 0}, {'test': 'citus_roles', 'subject': 'secret', 'age_seconds': 0, 'error': 'refused' | at_risk
                    """)
    void aCoordinatorsYesNeedsAQueryThatReachedEveryGroup(String test, Question.Answer write) {
        scene.status(0, "'citus': {'role': 'coordinator'}");
        tests(0, test);

        assertThat(scene.verdict().reply(Question.write).answer()).isEqualTo(write);
        assertThat(open()).doesNotContain("secret");
    }

    @Test
    void aCoordinatorHasTheAnswersOfItsWorstWorkerGroup() {
        assertThat(WorkerVerdicts.of(1, FactsJson.parse(open()))).isEmpty();
        scene.status(0, "'state': 'crashed'");
        Verdict coordinator = new Scene().verdict();

        assertThat(
                        coordinator
                                .with(WorkerVerdicts.of(1, FactsJson.parse(open())))
                                .reply(Question.write))
                .isEqualTo(
                        new Verdict.Reply(
                                Question.Answer.no,
                                "group 1: " + scene.verdict().reply(Question.write).reason()));
        assertThat(
                        coordinator
                                .with(WorkerVerdicts.of(1, FactsJson.parse("{}")))
                                .reply(Question.write)
                                .answer())
                .isEqualTo(Question.Answer.unknown);
        assertThat(coordinator.with(List.of(WorkerVerdicts.missing(1, "refused"))).status())
                .isEqualTo(Verdict.Status.unknown);
    }

    @Test
    void aStandbyWithAllLibrariesOfTheLeaderNeedsNoVisitToEachDatabase() {
        String unread = "'tests': [{'test': 'libraries', 'age_seconds': 0, 'error': 'unread'}]";
        scene.facts(0, "'evidence': {'libraries': ['a.so', 'b.so']}");
        scene.facts(2, "'evidence': {'libraries': ['a.so', 'b.so', 'c.so'], " + unread + "}");
        assertThat(scene.summary()).isEqualTo("healthy yes yes yes");

        scene.facts(2, "'evidence': {'libraries': ['a.so'], " + unread + "}");
        assertThat(scene.summary()).isEqualTo("unknown yes unknown yes");
    }

    @Test
    void aYesShowsTheAgeOfItsOldestTest() {
        tests(1, "'test': 'repository', 'age_seconds': 600");
        tests(2, "'test': 'libraries', 'age_seconds': 30");

        Verdict.Reply reply = scene.verdict().reply(Question.failover);

        assertThat(reply.reason()).endsWith("; checked 10 minutes ago");
        assertThat(reply.evidenceAge()).contains(Duration.ofMinutes(10));
        assertThat(FactsJson.parse(open()).at("/answers/failover/evidence_age_seconds").asInt())
                .isEqualTo(600);
    }

    @Test
    void anOlderAgentGivesNoYesAndNoAlarm() {
        scene.facts(2, "'evidence': null");
        assertThat(scene.summary()).isEqualTo("healthy yes unknown yes");
        scene.facts(0, "'evidence': null");
        assertThat(scene.summary()).isEqualTo("healthy unknown unknown unknown");
    }

    @Test
    void oneStandbyThatConnectsShowsThatThePrimarysPortWorks() {
        tests(1, "'test': 'network_login', 'subject': 'postgresql0', 'age_seconds': 0");
        tests(
                2,
                "'test': 'network_login', 'subject': 'postgresql0', 'age_seconds': 0, 'error': 'x'");

        assertThat(scene.summary()).isEqualTo("healthy yes yes yes");
    }

    @Test
    void aLibraryThatTheLeaderLacksTooIsNoRiskOfAFailover() {
        String test = "'test': 'libraries', 'subject': 'gone', 'age_seconds': 0, 'error': 'x'";
        tests(0, test);
        tests(1, test);

        assertThat(scene.summary()).isEqualTo("healthy yes yes yes");
    }

    @Test
    void aMemberThatIsDownIsReportedOnlyAsThat() {
        tests(0, "'test': 'rewind', 'subject': 'postgresql2'");
        tests(2, "'test': 'repository'");
        scene.status(2, "'state': 'stopped'");

        assertThat(scene.verdict().findings()).hasSize(1);
    }

    @Test
    void aFailedPooledLoginIsOneFinding() {
        tests(2, "'test': 'pooled_login', 'age_seconds': 0, 'error': 'refused'");
        ((ObjectNode) scene.reports.get(2).status())
                .putObject("pooler")
                .putArray("problems")
                .add("new clients can't log in through the pooler; see the agent's log");

        assertThat(scene.verdict().findings()).hasSize(1);
    }

    /** Each rule is a role and a method. */
    @ParameterizedTest
    @CsvSource({
        "a=md5 b=md5, a=md5 b=md5, ''",
        "a=md5 b=md5, b=md5 a=md5, ''",
        "a=md5, a=md5 reports=md5, ''",
        "a=md5 b=md5, a=md5, lacks the leader's rule 'host all b all md5'",
        "a=md5, a=cert, lacks the leader's rule 'host all a all md5'",
        "all=md5, a=reject all=md5, has the additional rule 'host all a all reject'",
        "a=md5 all=reject, all=reject a=md5, in another place"
    })
    void aStandbysAccessRules(String leaders, String standbys, String difference) {
        rules(0, leaders);
        rules(2, standbys);

        assertThat(scene.summary())
                .isEqualTo(
                        difference.isEmpty() ? "healthy yes yes yes" : "warning yes at_risk yes");
        assertThat(scene.evidence().proofs().against(scene.reports.get(2)).toString())
                .contains(difference);
        assertThat(open()).doesNotContain("host all");
    }

    @ParameterizedTest
    @CsvSource({
        "host, all, app, 10.0.0.0, 255.255.255.0, false",
        "host, all, app, 10.0.1.0, 255.255.255.0, true",
        "host, all, app, ::, ::, true",
        "hostssl, shop, all, all, '', false",
        "host, other, all, all, '', true",
        "host, all, other, all, '', true",
        "host, all, +group, all, '', false",
        "host, all, all, example.org, '', false",
        "local, all, all, '', '', true"
    })
    void whetherOneRuleLeavesAClientOut(
            String type,
            String database,
            String role,
            String address,
            String mask,
            boolean refused) {
        AccessRule rule =
                new AccessRule(type, List.of(database), List.of(role), address, mask, "md5");

        assertThat(
                        AccessRule.evaluator(List.of(rule))
                                .locksOutClient("shop", "app", Optional.of("10.0.0.7")))
                .isEqualTo(refused);
    }

    @ParameterizedTest
    @CsvSource({"host, app, true", "hostnossl, app, false", "host, +group, false"})
    void anEarlierRejectionCountsOnlyIfItIsCertain(String type, String role, boolean refused) {
        List<String> all = List.of("all");
        List<AccessRule> rules =
                List.of(
                        new AccessRule(type, all, List.of(role), "all", "", "reject"),
                        new AccessRule("host", all, all, "all", "", "md5"));

        assertThat(
                        AccessRule.evaluator(rules)
                                .locksOutClient("shop", "app", Optional.of("10.0.0.7")))
                .isEqualTo(refused);
    }

    @Test
    void aStandbyWithDamagedPagesIsUnfit() {
        reportsItself(2, DAMAGE.ofStandby("kumkictl reinit", Tags.NONE));
        Proofs proofs = scene.evidence().proofs();

        assertThat(scene.summary()).isEqualTo("warning yes at_risk yes");
        assertThat(scene.verdict().findings())
                .filteredOn(finding -> finding.check() == Finding.Check.checksums)
                .isEqualTo(proofs.unfit(scene.reports.get(2)))
                .isEqualTo(proofs.against(scene.reports.get(2)))
                .extracting(Finding::problem)
                .containsExactly(
                        "postgresql2: PostgreSQL has found damaged pages in the database secret");
        assertThat(proofs.unfit(scene.reports.get(1))).isEmpty();
        assertThat(open()).contains("damaged pages").doesNotContain("secret");
    }

    @Test
    void damagedPagesOnAStandbyThatNeverLeadsThreatenNoFailover() {
        reportsItself(2, DAMAGE.ofStandby("kumkictl reinit", Tags.of(Map.of("nofailover", true))));

        assertThat(scene.summary()).isEqualTo("warning yes yes yes");
    }

    @Test
    void damagedPagesOnTheLeaderAreCritical() {
        reportsItself(0, DAMAGE.ofLeader("/secret/data.kumki-damaged"));

        assertThat(scene.summary()).isEqualTo("critical at_risk yes at_risk");
        assertThat(open()).doesNotContain("secret");
    }

    @Test
    void onlyTheFirstOfManyDamagedDatabasesAreNamed() {
        List<String> places = IntStream.range(0, 500).mapToObj(i -> "db" + i).toList();

        assertThat(new DamageCheck(places).ofLeader("mark").problem())
                .endsWith(" in db0, db1, db2, db3, db4 and 495 more");
    }

    private void reportsItself(int member, Finding finding) {
        // the scene takes each apostrophe for a quotation mark
        String json = JsonText.write(FactsJson.write(finding)).replace("'", "");
        scene.facts(member, "'findings': [" + json + "]");
    }

    private void tests(int member, String test) {
        scene.facts(member, "'evidence': {'tests': [{" + test + "}]}");
    }

    private void rules(int member, String rules) {
        scene.facts(
                member,
                Stream.of(rules.split(" ", -1))
                        .map(rule ->
                                "{'type': 'host', 'databases': ['all'], 'address': 'all', 'roles': ['%s'], 'method': '%s'}"
                                        .formatted((Object[]) rule.split("=", -1)))
                        .collect(Collectors.joining(", ", "'evidence': {'access_rules': [", "]}")));
    }

    private String open() {
        return JsonText.write(VerdictJson.write(scene.verdict(), Optional.of(scene.evidence())));
    }
}
