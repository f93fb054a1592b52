package io.kumki.agent.features.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The init container that grows the empty volumes of the member shop-1. */
@Tag("extra")
class NewVolumesTest {

    private static final String CLAIMS = "/api/v1/namespaces/default/persistentvolumeclaims/";

    private Release release;
    private JobPod pod;
    private Path volume;

    @BeforeEach
    void anotherMembersVolumeHasGrown(@TempDir Path home) throws Exception {
        release = new Release(home).apply("growNewVolumes=true,walPersistence.size=1Gi");
        release.api.allows =
                (verb, path) ->
                        release.roleAllows("shop-member", verb.equals("get") ? "list" : verb, path);
        release.api.writes =
                write -> {
                    write.apply();
                    String name = write.path.substring(CLAIMS.length());
                    claim(name, requested(name), requested(name));
                    write.answer();
                };
        pod =
                release.firstInitContainer(home)
                        .with("POD", "shop-1")
                        .define("sleep() { SECONDS=$((SECONDS + 100)); }");
        volume = home.resolve("var/lib/postgresql");
        Files.createDirectory(volume.resolve("lost+found"));
        claim("data-shop-0", "50Gi", "50Gi");
        claim("data-shop-1", "10Gi", "10Gi");
    }

    @AfterEach
    void close() {
        release.close();
    }

    @ParameterizedTest
    @CsvSource({
        "10Gi, 10Gi, 50Gi",
        "1Ti, 1Ti, 1Ti",
        "52G, 52G, 50Gi",
        "9Ti, 60Gi, 60Gi",
        "10Gi, 1Ti, 50Gi",
        "10844792422400m, 11Gi, 50Gi"
    })
    void eachVolumeGetsTheLargestSizeThatWasRequestedAndGranted(
            String requested, String granted, String expected) throws Exception {
        claim("data-shop-2", requested, granted);
        claim("wal-shop-0", "2Gi", "2Gi");
        claim("wal-shop-1", "1Gi", "1Gi");

        pod.exits(0);

        assertThat(requested("data-shop-1")).isEqualTo(expected);
        assertThat(requested("wal-shop-1")).isEqualTo("2Gi");
    }

    @Test
    void aVolumeWithDataIsLeftAlone() throws Exception {
        Files.createDirectory(volume.resolve("data"));

        assertThat(pod.exits(0)).isEmpty();
        assertThat(requested("data-shop-1")).isEqualTo("10Gi");
    }

    @Test
    void aRefusedRequestStopsTheMember() throws Exception {
        release.api.allows = (verb, _) -> verb.equals("get");

        assertThat(pod.exits(1)).contains("data-shop-1 can't grow", "50Gi", "growNewVolumes=false");
    }

    @Test
    void aVolumeThatStaysSmallStopsTheMember() throws Exception {
        release.api.writes = FakeApiServer.Write::complete;

        assertThat(pod.exits(1)).contains("data-shop-1 hasn't grown");
    }

    @Test
    void withoutTheApiServerTheMemberStartsWithAWarning() throws Exception {
        release.api.allows = (_, _) -> false;

        assertThat(pod.exits(0)).contains("WARNING", "data-shop-1");
    }

    private void claim(String name, String requested, String granted) {
        String claim =
                """
                {"metadata": {"name": "%s", "labels":
                   {"app.kubernetes.io/name": "kumki", "app.kubernetes.io/instance": "shop", "app.kubernetes.io/component": "member"}},
                 "spec": {"resources": {"requests": {"storage": "%s"}}}, "status": {"capacity": {"storage": "%s"}}}
                """
                        .formatted(name, requested, granted);
        release.api.objects.merge(CLAIMS + name, new JsonObject(claim));
    }

    private String requested(String name) {
        return release.api
                .objects
                .get(CLAIMS + name)
                .orElseThrow()
                .getJsonObject("spec")
                .getJsonObject("resources")
                .getJsonObject("requests")
                .getString("storage");
    }
}
