package io.kumki.image;

import static io.kumki.image.ComposeProject.OLD_COMPOSE;
import static io.kumki.image.ComposeProject.RELEASE_0_5;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Which cluster {@code compose/prepare} and the compose files choose. No cluster starts. */
class PrepareIT {
    private static final ObjectMapper JSON = new ObjectMapper();

    /** Keys that exist keep {@code prepare} from starting a container. */
    private static final String PREPARE =
            "mkdir -p secrets; echo unused >secrets/node.crt; ./prepare --no-build";

    /**
     * The paths in {@code docker compose config} that may differ from 0.6.0's, with the reasons.
     * None may belong to a node, even without a value, or "up" would replace all nodes at once.
     */
    private static final Map<String, String> SINCE_0_6 =
            Map.of(
                    "/services/haproxy/environment/MAX_READ_LAG",
                    "a new setting, which is off by default");

    private static final Map<String, String> SINCE_0_5 =
            Map.of(
                    "/services/haproxy/environment/MAX_READ_LAG",
                    "a new setting, which is off by default",
                    "/services/[^/]+/environment/KUMKI_EDITION",
                    "the image creates a cluster of that edition",
                    "/services/etcd.?/(command|volumes)/.*",
                    "etcd.sh replaces a lost volume");

    private final ComposeProject checkout;

    PrepareIT() throws IOException {
        checkout = new ComposeProject("prepare", "ha.yml");
    }

    @BeforeAll
    static void engine() {
        Docker.assumeEngine();
    }

    @AfterEach
    void remove() {
        checkout.close();
    }

    @Test
    void theLastReleasesCommandsGiveItsNamesAndPorts() throws IOException {
        followManual(checkout.type("cat \"$TOP\"/tools/last-release"), "", SINCE_0_6);
    }

    @Test
    void withEdition05TheCommandsOfThatReleaseGiveItsNamesAndPorts() throws IOException {
        followManual(RELEASE_0_5, "0.5", SINCE_0_5);
    }

    @Test
    void withoutItsSettingsNoComposeFileCreatesAContainer() {
        checkout.pull();
        checkout.type(PREPARE + "; touch other.env");

        for (String file : List.of("single.yml", "citus.yml", "ha.yml -f postgrest.yml")) {
            assertThat(
                            checkout.refused(
                                    "POSTGREST_IMAGE=$KUMKI_IMAGE docker compose --env-file other.env -f "
                                            + file
                                            + " up -d"))
                    .contains("KUMKI_DEFAULTS isn't set");
        }
        assertThat(checkout.left()).isEmpty();
        checkout.type("rm .env; echo 'services: {web: {image: web}}' >../docker-compose.yml");
        checkout.refused(OLD_COMPOSE + " -f ha.yml up -d >../log 2>&1");
        assertThat(checkout.type("cat ../log")).contains("KUMKI_DEFAULTS isn't set");
        // Docker's older builder keeps the container of a failed step.
        checkout.type("sed -n 's/.*Running in //p' ../log | tail -n 1 | xargs -r docker rm");
        assertThat(checkout.running()).isEmpty();
        assertThat(checkout.refused("docker compose config")).contains("Run compose/prepare");

        assertThat(
                        checkout.type(
                                "unset COMPOSE_PROJECT_NAME; ./prepare --no-build; docker compose config"))
                .contains("name: " + checkout.name, "KUMKI_RESTAPI_PASSWORD_FILE");
    }

    @Test
    void theEditionIsRecordedOnceAndEndsWithItsCluster() {
        checkout.pull();
        assertThat(checkout.refused("./prepare --edition 0.7")).contains("'0.7'; write 0.6");
        checkout.type(PREPARE + " --edition 0.5");

        assertThat(checkout.type(PREPARE + " --edition 0.6; docker compose config"))
                .contains("keeps the edition 0.5", "KUMKI_EDITION")
                .doesNotContain("https");
        assertThat(checkout.type("rm -r .env secrets; " + PREPARE)).contains("https");
        assertThat(checkout.type("KUMKI_EDITION=0.5 ./prepare --no-build"))
                .contains("keeps the edition 0.6", "https");
    }

    @Test
    void olderPasswordsOrAnotherProjectSelectNoWeakerCluster() {
        checkout.pull();
        checkout.type("echo secret >secrets/replication_password");
        assertThat(checkout.refused("./prepare --no-build --edition 0.6"))
                .contains("may belong to a cluster of edition 0.5");

        checkout.type("echo COMPOSE_PROJECT_NAME=" + checkout.name + " >.env; " + PREPARE);

        String check = "docker compose --env-file /dev/null -f ha.yml build check";
        assertThat(checkout.refused("env -u COMPOSE_PROJECT_NAME " + check))
                .contains("compose/.env wasn't read");
        checkout.type(
                "COMPOSE_PROJECT_NAME="
                        + checkout.name
                        + " "
                        + check
                        + "; docker rmi "
                        + checkout.name
                        + "-check");
    }

    @Test
    void aCopyIsRefusedAndAFreshCloneFindsItsVolumes() {
        checkout.pull();
        checkout.type(PREPARE + "; mkdir ../copy; cp -r ../{compose,chart,docs} ../copy");
        String inCopy = "unset COMPOSE_PROJECT_NAME; cd ../copy/compose; ";

        for (String loss : List.of("true", "rm .env")) {
            assertThat(checkout.type(inCopy + loss + "; ! ./prepare --no-build"))
                    .contains("would delete its data");
        }
        assertThat(checkout.type(inCopy + "rm -r secrets; " + PREPARE + "; docker compose config"))
                .contains("name: kumki-")
                .doesNotContain(checkout.name);

        Docker.docker(
                "volume",
                "create",
                "--label=com.docker.compose.project=" + checkout.name,
                "--label=com.docker.compose.volume=node1",
                checkout.name + "_node1");
        assertThat(checkout.type("rm -r .env .cluster secrets; " + PREPARE))
                .contains("its secrets are lost", "\\password app");
    }

    @Test
    void anImageWithoutTheCommandGetsARemedy() {
        checkout.pull();

        assertThat(
                        checkout.refused(
                                "KUMKI_IMAGE=kumki-release:"
                                        + RELEASE_0_5
                                        + " ./prepare --no-build"))
                .contains("the image is too old", "without --no-build");
    }

    /**
     * Each "up" of the manual and of the files' first lines becomes "config". The images aren't
     * built.
     */
    private void followManual(String release, String edition, Map<String, String> reasons)
            throws IOException {
        checkout.checkOut(release);
        List<String> commands =
                checkout.type(
                                "grep -ohP '^(#   )?\\Kdocker.compose( -\\S+ \\S+)*(?= up -d)' README.md {single,citus}.yml | sort -u")
                        .lines()
                        .map(command -> command.replace("docker-compose", "docker compose"))
                        .toList();
        String prepare = checkout.type("grep -m 1 -oP '^compose/prepare[^#]*' README.md");
        assertThat(commands).hasSizeGreaterThan(3);

        Map<String, String> before = generated(prepare, "", commands);
        checkout.type("rm -rf .env .cluster secrets");
        checkout.pull();
        Map<String, String> after = generated(prepare, edition, commands);

        Set<String> paths = new TreeSet<>(before.keySet());
        paths.addAll(after.keySet());
        assertThat(paths)
                .anyMatch(path -> path.endsWith("/published"))
                .filteredOn(path -> !path.contains(":/x-"))
                .filteredOn(path -> !Objects.equals(before.get(path), after.get(path)))
                .filteredOn(path ->
                        reasons.keySet().stream().noneMatch(reason -> path.matches(".*:" + reason)))
                .map(path ->
                        "%n%s: %s became %s".formatted(path, before.get(path), after.get(path)))
                .isEmpty();
    }

    private Map<String, String> generated(String prepare, String edition, List<String> commands)
            throws IOException {
        String plain = "unset \"${!COMPOSE_@}\" \"${!KUMKI_@}\"; ";
        checkout.type(
                plain
                        + """
                        mkdir -p secrets; echo unused >secrets/node.crt; cd ..
                        docker() { [[ $1 == build || $1 == image ]] || command docker "$@"; }; export -f docker
                        KUMKI_EDITION=%s %s
                        """
                                .formatted(edition, prepare));
        Map<String, String> values = new TreeMap<>();
        values.put("postgrest:/uri", checkout.type("sed s/password=.*// secrets/postgrest_uri"));
        for (String command : commands) {
            String directory = command.contains("compose/") ? "cd ..; " : "";
            flatten(
                    command + ":",
                    JSON.readTree(
                            checkout.type(plain + directory + command + " config --format json")),
                    values);
        }
        return values;
    }

    private static void flatten(String path, JsonNode node, Map<String, String> values) {
        if (node.isValueNode()) {
            values.put(path, node.asText());
        } else if (node.isObject()) {
            node.forEachEntry((key, value) -> flatten(path + "/" + key, value, values));
        } else {
            for (int i = 0; i < node.size(); i++) {
                flatten(path + "/" + i, node.required(i), values);
            }
        }
    }
}
