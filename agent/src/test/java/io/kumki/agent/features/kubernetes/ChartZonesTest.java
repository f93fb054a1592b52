package io.kumki.agent.features.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.dcs.cluster.CrossSite;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How the nodes' zones reach the members and etcd. */
@Timeout(60)
@Tag("extra")
class ChartZonesTest {

    private static final String ZONE = "topology.kubernetes.io/zone";
    private static final String MEMBERS = "/StatefulSet/shop/spec/template/spec";
    private static final String OWN_RULE =
            "zones.requireSpread=true,topologySpreadConstraints[0].maxSkew=1,topologySpreadConstraints[0].whenUnsatisfiable=DoNotSchedule,topologySpreadConstraints[0].topologyKey=";

    @Test
    void byDefaultTheSiteIsThePodsLabelAndNothingIsEnforced() throws Exception {
        JsonNode all = Helm.render("");

        assertThat(
                        variable(all, "DEFAULT_SITE")
                                .requiredAt("/valueFrom/fieldRef/fieldPath")
                                .asText())
                .isEqualTo("metadata.labels['" + ZONE + "']");
        assertThat(all.toString())
                .doesNotContain(
                        "ClusterRole",
                        "NODE_NAME",
                        "topologySpreadConstraints",
                        "synchronous_cross_site");
    }

    @Test
    void theLeaderMayListTheSlicesOfEtcdsServices() throws Exception {
        JsonNode all = Helm.render("");

        assertThat(all.requiredAt("/Role/shop-member/rules/1/verbs"))
                .map(JsonNode::asText)
                .containsExactly("list");
        for (int number = 0; number < 3; number++) {
            List<String> labels =
                    all.requiredAt("/Service/shop-etcd-" + number + "/metadata/labels")
                            .propertyStream()
                            .map(label -> label.getKey() + "=" + label.getValue().asText())
                            .toList();
            assertThat(
                            variable(all, "KUMKI_CONFIGURATION")
                                    .required("value")
                                    .asText()
                                    .replaceFirst(".*\"etcd_selector\":\"([^\"]*)\".*", "$1")
                                    .split(",", -1))
                    .containsExactlyInAnyOrderElementsOf(labels);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"etcd.hosts={a:2379}", "cluster.etcd_sites.shop-etcd-0=a"})
    void theUsersEtcdAndItsSitesAreLeftAlone(String values) throws Exception {
        JsonNode all = Helm.render(values);

        assertThat(all.toString()).doesNotContain("etcd_selector");
        assertThat(all.requiredAt("/Role/shop-member/rules"))
                .filteredOn(rule -> rule.toString().contains("endpointslices"))
                .hasSize(1);
    }

    @Test
    void theClusterRoleLetsOnlyTheMembersGetNodes() throws Exception {
        JsonNode all = Helm.render("zones.readNodes=true");

        assertThat(
                        all.requiredAt("/ClusterRole/kumki:default:shop/rules")
                                .toString()
                                .replace("\"", ""))
                .isEqualTo("[{apiGroups:[],resources:[nodes],verbs:[get]}]");
        assertThat(
                        all.required("ClusterRoleBinding")
                                .findValue("subjects")
                                .findValuesAsText("name"))
                .containsExactly(all.requiredAt(MEMBERS + "/serviceAccountName").asText());
        assertThat(variable(all, "DEFAULT_SITE_FILE").required("value").asText())
                .isEqualTo("/etc/kumki-zone/zone");
    }

    @ParameterizedTest
    @CsvSource({"'', b, true, b", "a, b, false, a", "'', '', true, ''", "'', b, false, ''"})
    void theInitContainerFindsTheZoneOrLetsTheMemberStartWithout(
            String ofPod, String ofNode, boolean allowed, String expected, @TempDir Path home)
            throws Exception {
        try (Release release = new Release(home).apply("zones.readNodes=true")) {
            Map<String, Object> labels =
                    ofNode.isEmpty() ? Map.of("os", "linux") : Map.of(ZONE, ofNode);
            release.api.objects.merge(
                    "/api/v1/nodes/n.1",
                    JsonObject.of("metadata", JsonObject.of("labels", new JsonObject(labels))));
            release.api.allows = (_, _) -> allowed;
            Path root = home.resolve("pod");

            String log =
                    release.firstInitContainer(root)
                            .with("NODE_NAME", "n.1")
                            .with("POD_ZONE", ofPod)
                            .exits(0);

            assertThat(Files.readString(root.resolve("etc/kumki-zone/zone"))).isEqualTo(expected);
            assertThat(log.contains("starts without a site"))
                    .as(log)
                    .isEqualTo(ofPod.isEmpty() && !allowed);
        }
    }

    @Test
    void theSpreadIsRequiredOfMembersAndEtcdBesideTheUsersRules() throws Exception {
        JsonNode all = Helm.render(OWN_RULE + "rack");

        assertThat(
                        all.at(MEMBERS)
                                .findValue("topologySpreadConstraints")
                                .findValuesAsText("topologyKey"))
                .containsExactly("rack", ZONE);
        assertThat(all.required("StatefulSet"))
                .hasSize(2)
                .allSatisfy(set -> {
                    JsonNode rules =
                            set.requiredAt("/spec/template/spec/topologySpreadConstraints");
                    JsonNode rule = rules.required(rules.size() - 1);
                    assertThat(rule.toString())
                            .contains(ZONE, "DoNotSchedule", "\"maxSkew\":1", "\"minDomains\":3");
                    assertThat(rule.required("labelSelector")).isEqualTo(set.at("/spec/selector"));
                });
        assertThat(Helm.run("template", "shop", Helm.CHART, "--set", OWN_RULE + ZONE).output())
                .contains("zones.requireSpread = true", "remove one of them");
    }

    @Test
    void aSingleServerHasNoSite() throws Exception {
        assertThat(
                        Helm.render("standalone=true,zones.readNodes=true,zones.requireSpread=true")
                                .toString())
                .doesNotContain("DEFAULT_SITE", "ClusterRole", "DoNotSchedule");
    }

    @Test
    void theSchemaHasTheAgentsValuesAndAChoiceReachesTheJob() throws Exception {
        assertThat(Files.readString(Path.of(Helm.CHART, "values.schema.json")))
                .contains("[\"" + String.join("\", \"", CrossSite.words()) + "\", null]");
        assertThat(
                        Helm.render(
                                        "replicas=2,cluster.fast_failover=false,cluster.synchronous_cross_site=remote_only")
                                .requiredAt("/ConfigMap/shop-contents/data/SETUP_DYNAMIC")
                                .asText())
                .contains("\"synchronous_cross_site\":\"remote_only\"", "\"fast_failover\":false");
    }

    private static JsonNode variable(JsonNode all, String name) {
        return all.requiredAt(MEMBERS + "/containers/0/env")
                .valueStream()
                .filter(variable -> variable.required("name").asText().equals(name))
                .findFirst()
                .orElseThrow();
    }
}
