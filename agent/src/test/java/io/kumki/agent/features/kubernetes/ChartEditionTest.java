package io.kumki.agent.features.kubernetes;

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

/** Compares the chart's objects with those of earlier releases. Each difference needs a reason. */
@Timeout(180)
@Tag("extra")
class ChartEditionTest {

    private static final String RELEASE_0_5 = "8135d98e";
    private static final String RELEASE_0_6 = "d3249631";
    private static final String RECORD = "/StatefulSet/shop/metadata/annotations/kumki.io~1";
    private static final String VERSION_TAG = "(?<=kumki:|kumki-tools:)\\d+\\.\\d+\\.\\d+$";
    private static final Pattern COMMAND =
            Pattern.compile("(?m)^helm (install|upgrade|template) shop \\./chart(.*)");
    private static final Pattern SETTING = Pattern.compile("--set (\\S+)");

    /** The paths that may differ from the last release's, with the reasons. */
    private static final Map<String, String> SINCE_THE_LAST =
            Map.of(
                    "/Secret/shop-passwords/data/.*",
                    "Helm generates random passwords",
                    "/Job/.*/containers/0/args/2",
                    "the Jobs' scripts have changed",
                    "/ConfigMap/shop-scripts/data/0-0-setup.sh",
                    "a password's file may have a Windows line end",
                    "/Job/.*/(metadata/(name|labels/kumki.io/checksum)|env/JOB_CHECKSUM/value)|/Role/shop-keys/rules/5/resourceNames/0",
                    "the checksum covers the Jobs' scripts",
                    "/StatefulSet/shop/metadata/annotations/kumki.io/(edition|older-defaults)",
                    "the release records its edition");

    private static final Map<String, String> SINCE_0_5 =
            Map.of(
                    ".*/KUMKI_EDITION(/.*)?", "a new cluster gets the edition",
                    "/StatefulSet/shop-etcd/.*/args/2", "etcd's script shares a part with compose",
                    ".*/kubectl.kubernetes.io/default-container", "kubectl exec needs no -c");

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
        followManual(Files.readString(Path.of("../tools/last-release")).strip(), "", Map.of());
    }

    @Test
    void withEdition05TheCommandsOfThatReleaseGiveItsObjects() throws Exception {
        followManual(RELEASE_0_5, "edition=0.5", SINCE_0_5);
    }

    private void followManual(String release, String added, Map<String, String> moreReasons)
            throws Exception {
        String old = Helm.chartOf(release, home);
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
            String today = values.isEmpty() ? added : values + "," + added;
            assertThat(
                            unexplained(
                                    Helm.objects("template", "shop", old, "--set", values),
                                    Helm.render(today),
                                    moreReasons))
                    .as("as a template: %s", command.group())
                    .isEmpty();
            if (!command.group(1).equals("template")) {
                JsonNode before = cluster.render(old, values);
                assertThat(unexplained(before, cluster.render(Helm.CHART, today), moreReasons))
                        .as(command.group())
                        .isEmpty();
                cluster.deploy(before);
            }
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    8135d98e | replicas=3      | replicas=3          | 0.5
                    8135d98e | image.tag=v1    | growNewVolumes=true | 0.5
                    d3249631 | replicas=3      | replicas=3          | 0.6
                    d3249631 | openShift=false | openShift=true      | 0.6
                    """)
    void aReleaseWithoutARecordKeepsWhatItRuns(
            String release, String installed, String upgraded, String edition) throws Exception {
        cluster.becomeOpenShift();
        cluster.deploy(cluster.render(Helm.chartOf(release, home), installed));

        JsonNode after = cluster.render(Helm.CHART, upgraded);

        assertThat(
                        unexplained(
                                cluster.render(Helm.chartOf(RELEASE_0_6, home), upgraded),
                                after,
                                Map.of()))
                .isEmpty();
        assertThat(after.requiredAt(RECORD + "edition").asText()).isEqualTo(edition);
    }

    @Test
    void theRecordOutlastsOtherValuesButExplicitSettingsWin() throws Exception {
        cluster.becomeOpenShift();
        JsonNode installed = cluster.render(Helm.CHART, "edition=0.5");
        assertThat(installed.requiredAt("/ConfigMap/shop-contents/data/KUMKI_EDITION").asText())
                .isEqualTo("0.5");
        cluster.deploy(installed);
        JsonNode explicit = cluster.render(Helm.CHART, "image.tag=v2,growNewVolumes=true");
        assertThat(explicit.toString()).contains("kumki:v2", "grow-volumes");
        cluster.deploy(explicit);

        assertThat(cluster.render(Helm.CHART, "edition=0.6").required("StatefulSet"))
                .isEqualTo(installed.required("StatefulSet"));
        assertThat(cluster.notes("edition=0.6"))
                .contains(
                        "kumki:latest",
                        "kumki-tools:latest",
                        "image.tag and etcd.image.tag",
                        "set growNewVolumes=true",
                        "keeps the edition 0.5");
    }

    @Test
    void withTheEditionATemplateHasTheStatefulSetsOfAnInstallation() throws Exception {
        cluster.becomeOpenShift();
        Path unquoted = Files.writeString(home.resolve("values.yml"), "edition: 0.6");

        JsonNode template =
                Helm.objects(
                        "template",
                        "shop",
                        Helm.CHART,
                        "-f",
                        unquoted.toString(),
                        "-a",
                        "security.openshift.io/v1");

        assertThat(template.required("StatefulSet"))
                .isEqualTo(cluster.render(Helm.CHART, "").required("StatefulSet"));
        assertThat(template.toString())
                .contains("grow-volumes")
                .doesNotContain(":latest", "runAsUser");
    }

    private static List<String> unexplained(
            JsonNode before, JsonNode after, Map<String, String> moreReasons) {
        Map<String, String> old = valuesOf(before);
        Map<String, String> now = valuesOf(after);
        Set<String> explained = new TreeSet<>(SINCE_THE_LAST.keySet());
        explained.addAll(moreReasons.keySet());
        Set<String> paths = new TreeSet<>(old.keySet());
        paths.addAll(now.keySet());
        return paths.stream()
                .filter(path -> !Objects.equals(old.get(path), now.get(path)))
                .filter(path -> explained.stream().noneMatch(path::matches))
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
