package io.kumki.health;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.EtcdMember.State;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.json.JsonText;
import io.kumki.dcs.json.RosterJson;
import io.kumki.health.Question.Answer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The fourth answer. Each member of the scene shares its host with an etcd server. */
class SiteLossTest {

    private final Scene scene = new Scene();

    @Test
    void aClusterWithoutSitesHasThreeQuestionsWhateverHappens() {
        scene.silence(1);

        assertReply("critical", "off: no member has a site");
        assertThat(scene.verdict().questions()).doesNotContain(Question.site_loss);
        assertThat(scene.verdict().without(List.of(Finding.Check.standbys)).questions()).hasSize(3);
        assertThat(json().path("findings").toString()).doesNotContain("site");
    }

    @Test
    void oneSiteIsOff() {
        scene.sites("a", "a", "a");
        assertReply("healthy", "off: all members are in the site a");
    }

    @Test
    void threeZonesSurvive() {
        scene.sites("a", "b", "c");
        assertReply(
                "healthy", "yes: without the site a, postgresql1 would take over within seconds");
        scene.config("'fast_failover': false");
        assertReply(
                "healthy",
                "yes: without the site a, postgresql1 would take over when the lease runs out (at most 30 s, and up to 25 s more if the backups' repository is lost too), with every synchronous commit; checked just now");
    }

    @Test
    void aMemberWithoutASiteRaisesNoAlarm() {
        scene.sites("a", "a");
        assertReply("healthy", "unknown: postgresql2 has no site");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    postgresql2 | 0 | 'ttl': 30 | healthy | yes: without the site a, postgresql2 would
                    postgresql1 | 0 | 'ttl': 30 | warning | no: without the site a, no standby elsewhere is sure
                    postgresql1 | 0 | 'synchronous_cross_site': 'prefer_remote' | warning | no: without the site a
                    postgresql1 | 0 | 'synchronous_cross_site': 'local_only' | healthy | no: without the site a
                    postgresql1,postgresql2 | 1 | 'synchronous_mode': 'quorum' | warning | no: without the site a
                    postgresql1,postgresql2 | 0 | 'synchronous_mode': 'quorum', 'synchronous_node_count': 2 | healthy | yes
                    postgresql2 | 0 | 'synchronous_mode_strict': true | warning | no: without the site a, strict mode would block commits, because postgresql2
                    postgresql1 | 0 | 'synchronous_mode': false | healthy | so the last commits may be lost
                    postgresql2 | 0 | 'pause': true | warning | no: maintenance mode is on
                    """)
    void twoSitesAndAWitness(String sync, int quorum, String config, String status, String reply) {
        witness(config);
        scene.sync(sync, quorum);
        assertReply(status, reply);
    }

    @Test
    void aStandbyClusterSaysWhatItMayLack() {
        witness("'standby_cluster': {'host': 'far'}");
        scene.status(0, "'replication_state': 'streaming', 'xlog': {'replayed_location': 9000000}");
        scene.sync("postgresql2", 0);
        assertThat(reply()).startsWith("yes").contains("may lack its source's last commits");
    }

    @Test
    void theRemedyQuotesTheSiteForAShell() {
        scene.sites("Bob's $DC", "b", "c");
        scene.tag(1, "nofailover", true);
        assertThat(scene.verdict().findings())
                .extracting(Finding::remedy)
                .contains("kumkictl rehearse --site='Bob'\\''s $DC' shows the reason for each.");
    }

    @Test
    void strictModeCountsOnlyTheStandbysThatTheValueAllows() {
        scene.sites("a", "b", "c");
        scene.config("'synchronous_mode_strict': true, 'synchronous_cross_site': 'remote_only'");
        assertReply("healthy", "yes");
        scene.tag(2, "nosync", true);
        assertReply("warning", "because postgresql1 would have no synchronous standby");

        scene.tag(2, "nosync", false);
        scene.sites("a", "b", "b");
        assertThat(scene.verdict().findings())
                .extracting(Finding::problem)
                .contains(
                        "without the site a, strict mode would block commits, because postgresql1 would have no synchronous standby that remote_only allows",
                        "without the site b, strict mode would block commits, because postgresql0 would have no synchronous standby that remote_only allows",
                        "after a failover to postgresql1, strict mode would block commits, because remote_only allows none of the other standbys");
    }

    @Test
    void etcdsMajorityInOneSiteIsFatalAndALearnerDoesNotHelp() {
        scene.sites("a", "b", "b");
        scene.etcdMembers.add(
                new EtcdMember("new", List.of("192.0.2.0"), State.LEARNER, Optional.of(List.of())));
        assertReply(
                "warning",
                "no: without the site b, etcd would have no majority, with 1 of 3 servers left");
    }

    @ParameterizedTest
    @CsvSource({"SILENT, 'no: without the site a, etcd'", "UNCHECKED, 'unknown: not every etcd'"})
    void anEtcdServerCountsOnlyIfItAnswers(State state, String reply) {
        scene.sites("a", "b", "c");
        scene.etcdMembers.set(
                2, new EtcdMember("e2", List.of("192.0.2.2"), state, Optional.of(List.of())));
        assertThat(reply()).startsWith(reply);
    }

    @Test
    void anEtcdServerIsPlacedByItsAddressOrByEtcdSites() {
        scene.sites("a", "b", "c");
        scene.etcdMembers.set(
                2,
                new EtcdMember(
                        "e2", List.of("etcd.example"), State.ANSWERS, Optional.of(List.of())));
        assertReply("healthy", "unknown: the etcd server e2 has no site");
        assertThat(json().toString()).doesNotContain("e2");
        scene.config("'etcd_sites': {'e3': 'c'}");
        assertReply("warning", "unknown");
        scene.config("'etcd_sites': {'ETCD.example': 'c'}");
        assertReply("healthy", "yes");
        scene.config("'etcd_sites': {'e2': 'c', 'e0': 'b'}");
        assertReply("warning", "yes");
        scene.config("'ttl': 30");
        scene.hosts = new HostIdentity(Map.of("etcd.example", List.of("192.0.2.2")));
        assertReply("healthy", "yes");
    }

    @Test
    void etcdServersCountOnlyIfTheyReachEachOther() {
        witness("'ttl': 30");
        scene.sync("postgresql2", 0);
        links(2, Optional.of(List.of("w")));
        assertReply(
                "warning",
                "no: without the site a, etcd would have no majority, because the etcd servers e2 and w have no connection");
        assertThat(json().toString()).doesNotContain("e2");
    }

    @ParameterizedTest
    @CsvSource({"e1, warning yes no yes", "e0, warning yes at_risk yes"})
    void aBrokenLinkCountsWithoutSitesToo(String other, String summary) {
        links(2, Optional.of(List.of(other)));
        assertThat(scene.summary()).isEqualTo(summary);
    }

    @Test
    void oneEndOfEachLinkMustReportIt() {
        links(1, Optional.empty());
        assertThat(scene.summary()).isEqualTo("healthy yes yes yes");
        links(2, Optional.empty());
        assertThat(scene.summary()).isEqualTo("healthy yes unknown yes");
    }

    @Test
    void theSuccessorMustReachAnEtcdServerThatSurvives() {
        String test = "{'test': 'etcd', 'subject': '%s', 'age_seconds': 1, 'error': 'silent'}";
        scene.facts(1, "'evidence': {'tests': [" + test.formatted("e1") + "]}");
        assertThat(scene.summary()).isEqualTo("warning yes at_risk yes");
        scene.facts(
                1,
                "'evidence': {'tests': ["
                        + test.formatted("e1")
                        + ", "
                        + test.formatted("e2")
                        + "]}");
        assertThat(scene.summary()).isEqualTo("warning yes no yes");
    }

    @Test
    void onlyAServerWithoutAMemberIsAWitness() {
        scene.vanish(1);
        scene.etcdMembers.set(
                1,
                new EtcdMember(
                        "postgresql1", List.of("192.0.2.1"), State.SILENT, Optional.of(List.of())));
        scene.etcdMembers.add(
                new EtcdMember("w", List.of("192.0.2.9"), State.SILENT, Optional.of(List.of())));
        assertThat(json().path("witnesses")).hasToString("[{\"state\":\"unreachable\"}]");
    }

    @Test
    void withoutEtcdOnlyAPrimaryKeepsWritesPossible() {
        assertThat(EtcdOutage.of("shop", scene.reports)).isEmpty();
        scene.silence(0);
        assertThat(EtcdOutage.of("shop", scene.reports).orElseThrow().remedy())
                .endsWith("kumkictl survive shop");
    }

    @Test
    void aNameIsLookedUp() {
        HostIdentity hosts = HostIdentity.lookUp(List.of("localhost"));
        assertThat(hosts.overlap(List.of("localhost"), List.of("127.0.0.1"))).isTrue();
    }

    @Test
    void aVanishedMemberKeepsItsSiteAndThatOfItsEtcd() {
        scene.sites("a", "a", "b");
        scene.vanish(2);
        scene.roster = RosterJson.read(RosterJson.write(scene.roster), 1).value();

        assertReply("warning", "no: without the site a");
        assertThat(scene.verdict().findings())
                .extracting(Finding::remedy)
                .contains("Start postgresql2.");
        assertThat(scene.evidence().sites().votersWithoutSite()).isEmpty();
        assertThat(json().at("/members/2/site").asText()).isEqualTo("b");
    }

    @Test
    void aYesNeedsTheEvidenceOfAFailover() {
        scene.sites("a", "b", "c");
        scene.facts(1, "'evidence': null");
        assertReply("healthy", "unknown: postgresql1 reports no self-tests");
    }

    @Test
    void aSwitchoverRaisesNoWarning() {
        witness("'synchronous_cross_site': 'prefer_remote'");
        scene.view =
                scene.view.withFailover(
                        new FailoverRequest(
                                scene.view.leader(), Optional.empty(), Optional.empty(), 1));
        scene.status(0, "'state': 'stopping'");

        assertReply("changing", "changing: a planned switchover");
        assertThat(scene.verdict().count(Finding.Severity.WARNING)).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "dc1, DC1, warning",
        "dc-1, dc_1, warning",
        "dc1, dc 1, warning",
        "dc1, dc2, healthy",
        "1-11, 11-1, healthy"
    })
    void sitesThatDifferOnlyInSpelling(String one, String other, String status) {
        scene.sites(one, other, "c");
        assertReply(status, status.equals("healthy") ? "yes" : "unknown: the sites");
    }

    @Test
    void aCitusGroupInOneSiteIsLostWithIt() {
        scene.sites("a", "a", "a");
        scene.citusMembers =
                List.of(
                        Member.reachedBy(new MemberName("w"), "http://192.0.2.9:8008/patroni")
                                .withSite(Site.parse("b")));
        Scene coordinator = new Scene();
        coordinator.sites("a", "b", "c");

        assertThat(
                        List.of(
                                coordinator.verdict().with(WorkerVerdicts.of(1, json())),
                                Verdict.ofGroups(
                                        new TreeMap<>(
                                                Map.of(
                                                        0,
                                                        coordinator.verdict(),
                                                        1,
                                                        scene.verdict())))))
                .allSatisfy(verdict -> {
                    assertThat(verdict.reply(Question.site_loss).answer()).isEqualTo(Answer.no);
                    assertThat(verdict.findings())
                            .extracting(Finding::problem)
                            .contains("group 1: without the site a, no member would be left");
                });
    }

    private void witness(String config) {
        scene.sites("a", "a", "b");
        scene.etcdMembers.set(
                1,
                new EtcdMember("w", List.of("192.0.2.9"), State.ANSWERS, Optional.of(List.of())));
        scene.config("'etcd_sites': {'w': 'c'}, " + config);
    }

    private void links(int server, Optional<List<String>> cutFrom) {
        EtcdMember old = scene.etcdMembers.get(server);
        scene.etcdMembers.set(
                server, new EtcdMember(old.name(), old.hosts(), old.state(), cutFrom));
    }

    private JsonNode json() {
        return FactsJson.parse(
                JsonText.write(VerdictJson.write(scene.verdict(), Optional.of(scene.evidence()))));
    }

    private String reply() {
        Verdict.Reply reply = scene.verdict().reply(Question.site_loss);
        return reply.answer() + ": " + reply.reason();
    }

    private void assertReply(String status, String reply) {
        assertThat(reply()).contains(reply);
        assertThat(scene.verdict().status())
                .as("%s", scene.verdict().findings())
                .hasToString(status);
    }
}
