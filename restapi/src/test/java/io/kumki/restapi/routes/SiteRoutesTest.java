package io.kumki.restapi.routes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.Site;
import io.kumki.restapi.Nodes;
import io.kumki.restapi.server.Api;
import io.kumki.restapi.server.Api.Reply;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The leader n1 is in the site a, and n2 in the site 010. */
class SiteRoutesTest {

    private static final String LATER = "'scheduled_at': '2030-01-01T00:00Z'";

    private final Api api = Api.start();

    @BeforeEach
    void twoSites() {
        api.node.store = Optional.of(cluster(Site.parse("a")));
    }

    @AfterEach
    void stop() {
        api.close();
    }

    @Test
    void theDocumentsShowTheSite() {
        assertThat(api.get("/patroni").body()).doesNotContain("site");
        api.node.snapshot = Nodes.leader().withSite(Site.parse("010"));
        assertThat(api.get("/patroni").body()).contains("\"site\": \"010\"");
        assertThat(api.get("/cluster").body()).contains("\"site\": \"a\"", "\"site\": \"010\"");
    }

    @Test
    void aSwitchoverAsksTheStandbysOfTheSite() {
        api.node.afterRequest = Nodes.leaderIs(Nodes.N2);

        assertThat(switchover("'site': '010'").status()).isEqualTo(200);
        assertThat(api.node.asked.getFirst()).isEqualTo(List.of(Nodes.N2));
        assertThat(request().site()).contains(new Site("010"));
        assertThat(request().preparesCandidate()).isTrue();
    }

    @Test
    void aScheduledSwitchoverKeepsItsSite() {
        assertThat(switchover("'site': '010', " + LATER).status()).isEqualTo(202);
        assertThat(api.get("/cluster").body())
                .contains("\"from\": \"n1\", \"to\": \"site 010\", \"site\": \"010\"}");
    }

    @Test
    void aCandidateOverridesTheSite() {
        assertThat(switchover("'site': 'x', 'candidate': 'n2', " + LATER).status()).isEqualTo(202);
        assertThat(request().site()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            textBlock =
                    """
                    'A' | 412 | no member is in the site "A". The sites are "010", "a"
                    'a' | 412 | n1 is already the leader. The sites are
                    '' | 400 | must be a text
                    10 | 400 | in quotes if it looks like a number
                    """)
    void aWrongSiteIsRefusedNowAndForLater(String site, int status, String text) {
        assertThat(
                        List.of(
                                switchover("'site': " + site),
                                switchover("'site': " + site + ", " + LATER)))
                .allSatisfy(reply -> {
                    assertThat(reply.body()).contains(text);
                    assertThat(reply.status()).isEqualTo(status);
                });
        assertThat(api.node.asked).isEmpty();
    }

    @Test
    void aLeaderWithoutASiteIsNotAsked() {
        api.node.store = Optional.of(cluster(Optional.empty()));
        assertThat(switchover("'site': '010'").body()).endsWith("Name a candidate instead");
    }

    @Test
    void aWrongSettingIsRefusedUnlessItIsStoredAlready() {
        assertThat(patch("{'synchronous_cross_site': 'remote'}").body())
                .contains("prefer_remote", "but is \"remote\"; nothing was changed");
        assertThat(patch("{'etcd_sites': {'e1': 1}}").status()).isEqualTo(400);
        assertThat(api.node.asked).isEmpty();

        api.node.store =
                Optional.of(
                        Nodes.withConfig(
                                Nodes.cluster(), Map.of("synchronous_cross_site", "remote")));
        assertThat(patch("{'pause': true}").header("Warning")).contains("members take any");
    }

    private static ClusterView cluster(Optional<Site> leaders) {
        Map<?, Member> members = Nodes.cluster().members();
        return Nodes.withMembers(
                Nodes.cluster(),
                members.values().stream()
                        .filter(member -> !member.name().equals(Nodes.N3))
                        .map(member ->
                                member.withSite(
                                        member.name().equals(Nodes.N1)
                                                ? leaders
                                                : Site.parse("010")))
                        .toArray(Member[]::new));
    }

    private FailoverRequest request() {
        return api.node.asked.stream()
                .filter(FailoverRequest.class::isInstance)
                .map(FailoverRequest.class::cast)
                .findFirst()
                .orElseThrow();
    }

    private Reply switchover(String fields) {
        return api.call(
                "POST", "/switchover", ("{'leader': 'n1', " + fields + "}").replace('\'', '"'));
    }

    private Reply patch(String body) {
        return api.call("PATCH", "/config", body.replace('\'', '"'));
    }
}
