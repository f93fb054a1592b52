package io.kumki.image;

import static io.kumki.image.ComposeProject.OLD_COMPOSE;
import static io.kumki.image.ComposeProject.RELEASE_0_5;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Which cluster {@code compose/prepare} and the compose files choose. No cluster starts. */
class PrepareIT {
    private static final ObjectMapper JSON = new ObjectMapper();

    /** Keys that exist keep {@code prepare} from starting a container. */
    private static final String PREPARE =
            "mkdir -p secrets; echo unused >secrets/node.crt; ./prepare --no-build";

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
    void aClusterOfTheLastReleaseKeepsEveryContainer() throws IOException {
        checkout.checkOut(checkout.type("cat \"$TOP\"/tools/last-release"));
        List<String> commands =
                checkout.type(
                                "grep -ohP '^(#   )?\\Kdocker.compose( -\\S+ \\S+)*(?= up -d)' README.md {single,citus}.yml | sort -u")
                        .lines()
                        .toList();
        assertThat(commands).hasSizeGreaterThan(3);
        Map<String, String> before = generated(PREPARE, commands);
        assertThat(before.keySet()).anyMatch(path -> path.contains("/services/pooler1/"));

        checkout.pull();

        // a node may not even gain an empty variable, or "up" would replace all nodes at once
        assertThat(generated("true", commands)).isEqualTo(before);
        assertThat(generated("rm .env; " + PREPARE, commands)).isEqualTo(before);
    }

    @Test
    void aNewClusterHasPoolersOnlyOnRequest() {
        checkout.pull();
        String shown = " >/dev/null; docker compose config";

        for (String loss : List.of("true", "rm .env")) {
            assertThat(checkout.type(loss + "; " + PREPARE + shown))
                    .contains("PGBOUNCER_ENABLED: \"false\"")
                    .doesNotContain("\n  pooler1:", "target: 5002");
        }
        for (String mode : List.of("session", "transaction")) {
            assertThat(
                            checkout.type(
                                    PREPARE
                                            + " --pooler "
                                            + mode
                                            + "; rm .env; "
                                            + PREPARE
                                            + shown))
                    .contains("PGBOUNCER_POOL_MODE: " + mode, "\n  pooler1:", "target: 5002");
        }
        assertThat(checkout.refused("./prepare --no-build --pooler fast"))
                .contains("write session, transaction or off");
    }

    @Test
    void withoutItsSettingsNoComposeFileIsRead() {
        checkout.pull();
        checkout.type(PREPARE + "; touch other.env");

        for (String command :
                List.of(
                        "single.yml up -d",
                        "citus.yml down",
                        "ha.yml -f postgrest.yml up -d node1")) {
            assertThat(
                            checkout.refused(
                                    "env -u COMPOSE_PROJECT_NAME docker compose --env-file other.env -f "
                                            + command))
                    .contains("compose/.env is missing");
        }
        checkout.type("rm .env; echo 'services: {web: {image: web}}' >../docker-compose.yml");
        assertThat(checkout.refused(OLD_COMPOSE + " -f ha.yml up -d"))
                .contains("Run compose/prepare");
        assertThat(checkout.refused("docker compose config")).contains("Run compose/prepare");
        assertThat(checkout.left()).isEmpty();

        assertThat(
                        checkout.type(
                                "unset COMPOSE_PROJECT_NAME; ./prepare --no-build; docker compose config"))
                .contains("name: " + checkout.name, "KUMKI_RESTAPI_PASSWORD_FILE");
    }

    @Test
    void aScriptThatNamesAnEditionChangesNothing() {
        checkout.pull();

        for (String command :
                List.of(
                        "./prepare --edition 0.6",
                        "./prepare --edition=0.5",
                        "./prepare --new-defaults",
                        "KUMKI_EDITION=0.6 ./prepare")) {
            assertThat(checkout.refused(command)).contains("one set of defaults. Remove it");
        }
        checkout.refused("ls .env");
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

        for (String volume : List.of("node1", "backups")) {
            Docker.docker(
                    "volume",
                    "create",
                    "--label=com.docker.compose.project=" + checkout.name,
                    "--label=com.docker.compose.volume=" + volume,
                    checkout.name + "_" + volume);
        }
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

    /** Each "up" of the manual and of the files' first lines becomes "config". */
    private Map<String, String> generated(String prepare, List<String> commands)
            throws IOException {
        String plain = "unset \"${!COMPOSE_@}\" \"${!KUMKI_@}\"; ";
        checkout.type(plain + prepare);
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
        values.keySet().removeIf(path -> path.contains(":/x-"));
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
