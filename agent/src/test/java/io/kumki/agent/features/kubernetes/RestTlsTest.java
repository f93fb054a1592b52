package io.kumki.agent.features.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The members' REST API has the chart's certificate, and its clients verify that. */
@Tag("extra")
class RestTlsTest {

    private static final String MEMBERS = "/StatefulSet/shop/spec/template";

    private static Release release;
    private static Path keys;

    /** An upgrade keeps the certificate that the chart 0.6.0 has made. */
    @BeforeAll
    static void install(@TempDir Path home) throws Exception {
        release = new Release(home);
        release.apply(Helm.chartOf("d3249631", home), Release.TWO_MEMBERS).job("keys").exits(0);
        release.apply(Release.TWO_MEMBERS);
        keys = home.resolve("mounted");
        release.write(Release.KEYS, keys);
    }

    @AfterAll
    static void end() {
        release.close();
    }

    @ParameterizedTest
    @CsvSource({
        "replicas=3, true",
        "standalone=true, true",
        "tls.existingSecret=mine, true",
        "tls.rest=false, false"
    })
    void theProbesAndPrometheusUseTheMembersScheme(String values, boolean tls) throws Exception {
        JsonNode all = Helm.render(values + ",monitoring.podMonitor=true");
        JsonNode pod = all.requiredAt(MEMBERS);
        String configuration =
                JobPod.variables(pod.requiredAt("/spec/containers/0"))
                        .getOrDefault("KUMKI_CONFIGURATION", "");

        assertThat(configuration.contains("\"restapi\":{\"certfile\":"))
                .as(configuration)
                .isEqualTo(tls);
        assertThat(configuration).contains("\"cacert\":\"/etc/kumki-keys/ca.crt\"");
        assertThat(pod.findValuesAsText("scheme")).hasSize(3).containsOnly(tls ? "HTTPS" : "HTTP");
        assertThat(pod.findValuesAsText("kumki.io/rest-scheme"))
                .containsExactly(tls ? "https" : "http");
        assertThat(all.required("PodMonitor").toString())
                .contains("annotation_kumki_io_rest_scheme", Release.KEYS, "shop-primary");
    }

    @Test
    void theKeysOfAnEarlierReleaseLetTheNewPodsStart() {
        assertThat(release.requiredKeys())
                .filteredOn(key -> key.startsWith(Release.KEYS))
                .map(key -> key.replaceFirst(".*/", ""))
                .contains("ca.crt", "server.crt", "server.key")
                .isSubsetOf(release.secret(Release.KEYS).keySet());
    }

    @Test
    void aJobAcceptsTheChartsCertificate() throws Exception {
        FakeMembers members = new FakeMembers(release, 2);
        members.useTls("shop-0", keys.resolve("server"));
        members.useTls("shop-1", keys.resolve("server"));

        members.job("test").exits(0);

        assertThat(members.calls).contains("shop-0 GET /verdict", "shop-1 GET /patroni?fresh=true");
    }

    @Test
    void aJobSendsNothingToAServerFromAnotherCa() throws Exception {
        FakeMembers members = new FakeMembers(release, 2);
        members.useTls("shop-0", keys.resolve("etcd"));

        assertThat(members.job("test").exits(1)).contains("certificate verify failed");

        assertThat(members.calls).noneMatch(call -> call.startsWith("shop-"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"shop-0", "shop-1"})
    void beforeAnUpgradeTheJobReadsMembersWithAndWithoutTls(String paused) throws Exception {
        FakeMembers members = new FakeMembers(release, 2);
        members.useTls("shop-0", keys.resolve("server"));
        members.on(paused + " GET /patroni", FakeMembers.status(", 'pause': true"));

        assertThat(members.job("prepare").exits(JobPod.REFUSED)).contains("maintenance mode");
    }
}
