package io.kumki.agent.features.kubernetes;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Upgrades from earlier charts. Each difference from the last release's objects needs a reason. */
@Timeout(180)
@Tag("extra")
class ChartUpgradeTest {

    private static final String RELEASE_0_7 = "8f1bb2d8";
    private static final String VERSION_TAG = "(?<=kumki:|kumki-tools:)\\d+\\.\\d+\\.\\d+$";
    private static final Pattern COMMAND =
            Pattern.compile("(?m)^helm (install|upgrade|template) shop \\./chart(.*)");
    private static final Pattern SETTING = Pattern.compile("--set (\\S+)");

    /** The paths that may differ from the last release's, with the reasons. */
    private static final Map<String, String> SINCE_THE_LAST =
            Map.ofEntries(
                    entry("/Secret/shop-passwords/data/.*", "Helm generates random passwords"),
                    entry(
                            "/Job/.*/containers/0/args/2|/ConfigMap/shop-scripts/data/0-0-setup.sh",
                            "the Jobs' scripts have changed"),
                    entry(
                            "/Job/.*/(metadata/(name|labels/kumki.io/checksum)|env/JOB_CHECKSUM/value)|/Role/shop-keys/rules/5/resourceNames/0",
                            "the checksum covers the Jobs' scripts"),
                    entry(
                            "/StatefulSet/shop/metadata/annotations/kumki.io/(edition|older-defaults)",
                            "there are no editions"),
                    entry(
                            ".*CLOSE_OLD_PORTS/.*|/StatefulSet/shop-etcd/.*/containers/0/(args/2|ports/.*)|/(Service|NetworkPolicy)/shop-etcd.*/ports/.*",
                            "etcd has no open ports"),
                    entry(
                            "/StatefulSet/shop/.*/(rest-scheme|httpGet/scheme|KUMKI_CONFIGURATION/value|secret/items/(8|9|10)/.*)|/Job/.*/env/JOB_(CONFIGURATION|REST_TLS)/.*",
                            "the REST API has TLS"),
                    entry(".*/SETUP_DYNAMIC(/value)?", "fast failover is the default"));

    @TempDir Path home;
    private FakeCluster cluster;

    @BeforeEach
    void start() throws Exception {
        cluster = new FakeCluster(home);
    }

    @AfterEach
    void end() {
        cluster.close();
    }

    @Test
    void theLastReleasesCommandsGiveItsObjects() throws Exception {
        String old = Helm.chartOf(Files.readString(Path.of("../tools/last-release")).strip(), home);
        var commands =
                COMMAND.matcher(Files.readString(Path.of(old, "../docs/start/kubernetes.md")))
                        .results()
                        .toList();
        assertThat(commands).map(command -> command.group(1)).contains("install");
        for (var command : commands) {
            String values =
                    SETTING.matcher(command.group(2))
                            .results()
                            .map(set -> set.group(1))
                            .collect(Collectors.joining(","));
            // the changelog's step
            String today = values.replaceFirst("edition=0\\.6,?", "");
            if (command.group(1).equals("template")) {
                JsonNode before = Helm.objects("template", "shop", old, "--set", values);
                assertThat(unexplained(before, Helm.render(today))).as(command.group()).isEmpty();
            } else {
                JsonNode before = cluster.render(old, values);
                assertThat(unexplained(before, cluster.render(Helm.CHART, today)))
                        .as(command.group())
                        .isEmpty();
                cluster.deploy(before);
            }
        }
    }

    /** With {@code --reuse-values}, the earlier chart's defaults replace those of this one. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    8135d98e | etcd.closeOldPorts=true
                    d3249631 | replicas=3
                    8f1bb2d8 | edition=0.5
                    8f1bb2d8 | edition=0.6,etcd.closeOldPorts=true
                    """)
    void storedValuesUpgradeAndKeepTheVolumes(String release, String values) throws Exception {
        String old = Helm.chartOf(release, home);
        JsonNode before = cluster.render(old, values);
        cluster.deploy(before);
        String reusing = Helm.withDefaultsOf(old, home);

        for (String chart : List.of(Helm.CHART, reusing)) {
            JsonNode after = cluster.render(chart, values);

            assertThat(after.required("StatefulSet").findValues("volumeClaimTemplates"))
                    .hasSize(2)
                    .containsExactlyInAnyOrderElementsOf(
                            before.required("StatefulSet").findValues("volumeClaimTemplates"));
            assertThat(after.toString())
                    .contains("grow-volumes")
                    .doesNotContain("KUMKI_EDITION", "kumki.io/edition");
        }
    }

    @Test
    void aNewPoolerDoesNotInheritTransactionModeFromAnEarlierChart() throws Exception {
        String old = Helm.chartOf(RELEASE_0_7, home);
        cluster.deploy(cluster.render(old, ""));

        assertThat(cluster.refusal(Helm.withDefaultsOf(old, home), "pgbouncer.enabled=true"))
                .contains("upgrade with --reset-then-reuse-values");
        assertThat(
                        cluster.render(
                                        Helm.CHART,
                                        "pgbouncer.enabled=true,pgbouncer.poolMode=transaction")
                                .toString())
                .contains("pool_mode");
    }

    @Test
    void anEtcdWithOpenPortsIsRefusedUntilTheChart07HasClosedThem() throws Exception {
        String remedy = "upgrade to the chart 0.7.0, then again with etcd.closeOldPorts=true";
        String closing = Helm.chartOf(RELEASE_0_7, home);
        cluster.deploy(cluster.render(Helm.chartOf("da39bce4", home), ""));
        assertThat(cluster.refusal(Helm.CHART, "")).contains(remedy);
        cluster.deploy(cluster.render(closing, ""));
        assertThat(cluster.refusal(Helm.CHART, "etcd.closeOldPorts=true")).contains(remedy);

        cluster.deploy(cluster.render(closing, "etcd.closeOldPorts=true"));

        assertThat(
                        cluster.render(Helm.CHART, "etcd.closeOldPorts=true")
                                .findValuesAsText("kumki.io/old-ports"))
                .containsExactly("closed");
    }

    @ParameterizedTest
    @CsvSource({"8135d98e, replicas=3", "8f1bb2d8, edition=0.5"})
    void onOpenShiftAReleaseWithTheIds999MustKeepThem(String release, String values)
            throws Exception {
        cluster.becomeOpenShift();
        cluster.deploy(cluster.render(Helm.chartOf(release, home), values));

        assertThat(cluster.refusal(Helm.CHART, values)).contains("set keepUserIds=true");
        assertThat(cluster.render(Helm.CHART, values + ",keepUserIds=true").toString())
                .contains("\"runAsUser\":999", "endpointslices/restricted");
    }

    @Test
    void onOpenShiftAReleaseWithAssignedIdsNeedsNoValue() throws Exception {
        cluster.becomeOpenShift();
        cluster.deploy(cluster.render(Helm.chartOf(RELEASE_0_7, home), "edition=0.6"));

        assertThat(cluster.render(Helm.CHART, "edition=0.6").toString())
                .doesNotContain("runAsUser");
    }

    private static List<String> unexplained(JsonNode before, JsonNode after) {
        Map<String, String> old = valuesOf(before);
        Map<String, String> now = valuesOf(after);
        Set<String> paths = new TreeSet<>(old.keySet());
        paths.addAll(now.keySet());
        return paths.stream()
                .filter(path -> !Objects.equals(old.get(path), now.get(path)))
                .filter(path -> SINCE_THE_LAST.keySet().stream().noneMatch(path::matches))
                .map(path ->
                        "%n%s: %.200s became %.200s".formatted(path, old.get(path), now.get(path)))
                .toList();
    }

    /**
     * Without the checksum of the members' pod template, which only repeats another difference, and
     * without the number in a tag that is the chart's version.
     */
    private static Map<String, String> valuesOf(JsonNode objects) {
        Map<String, String> values = new TreeMap<>();
        flatten("", objects, values);
        String checksum =
                Objects.requireNonNull(
                        values.get(
                                "/Job/shop-apply/spec/template/spec/containers/0/env/JOB_TEMPLATE/value"));
        values.replaceAll((_, value) -> value.replace(checksum, "").replaceFirst(VERSION_TAG, ""));
        return values;
    }

    /** A variable has its name in the path, so that a new one doesn't move the others. */
    private static void flatten(String path, JsonNode node, Map<String, String> values) {
        if (node.isValueNode()) {
            values.put(path, node.asText());
        } else if (node.isObject()) {
            node.forEachEntry((key, value) -> flatten(path + "/" + key, value, values));
        } else {
            for (int i = 0; i < node.size(); i++) {
                String key =
                        path.endsWith("/env")
                                ? node.required(i).required("name").asText()
                                : String.valueOf(i);
                flatten(path + "/" + key, node.required(i), values);
            }
        }
    }
}
