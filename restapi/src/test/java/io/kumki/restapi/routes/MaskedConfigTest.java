package io.kumki.restapi.routes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.json.ConfigPatch;
import io.kumki.restapi.Nodes;
import io.kumki.restapi.RestConfig;
import io.kumki.restapi.server.Api;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class MaskedConfigTest {

    private static final String AUTHORIZATION = "Authorization";

    /** The user a with the password b. */
    private static final String LOGIN = "Basic YTpi";

    private static final Map<String, Object> POSTGRESQL =
            Map.of(
                    "parameters",
                    Map.of("work_mem", "8MB", "app.key", "hush", "archive_command", "cp hush"),
                    "pg_hba",
                    List.of("host all all all ldap ldapbindpasswd=hush"));

    private static Api api;

    @BeforeAll
    static void start() {
        api =
                Api.start(
                        RestConfig.of("127.0.0.1", 0)
                                .withAuthentication(
                                        Optional.of(new RestConfig.Credentials("a", "b"))));
        ClusterView cluster =
                Nodes.withConfig(Nodes.cluster(), Map.of("ttl", 30, "postgresql", POSTGRESQL));
        api.node.store = Optional.of(cluster);
        api.node.snapshot = Nodes.with(Nodes.leader(), Optional.of(cluster));
    }

    @AfterAll
    static void stop() {
        api.close();
    }

    @Test
    void onlyThePasswordShowsTheSecrets() {
        assertThat(api.get("/config").body())
                .contains("\"work_mem\": \"8MB\"", "\"app.key\": \"***\"")
                .doesNotContain("hush");
        assertThat(api.call("GET", "/config", null, AUTHORIZATION, "Basic YTpj").body())
                .contains("8MB")
                .doesNotContain("hush");
        assertThat(api.call("GET", "/config", null, AUTHORIZATION, LOGIN).body())
                .contains("cp hush", "ldapbindpasswd=hush");
    }

    @Test
    void aScriptThatWritesTheMaskBackKeepsTheStoredValues() {
        String edited = api.get("/config").body().replace("\"ttl\": 30", "\"ttl\": 40");

        assertThat(api.call("PUT", "/config", edited, AUTHORIZATION, LOGIN).status())
                .isEqualTo(200);

        Map<String, Object> whole = Map.of("ttl", 40, "postgresql", POSTGRESQL);
        assertThat(api.node.asked).anyMatch(written -> ConfigPatch.same(written, whole));
    }

    @Test
    void aMaskWithoutAStoredValueIsRefused() {
        String patch = "{\"postgresql\": {\"pre_promote\": \"***\"}}";

        Api.Reply reply = api.call("PATCH", "/config", patch, AUTHORIZATION, LOGIN);

        assertThat(reply.status()).isEqualTo(400);
        assertThat(reply.body()).contains("postgresql.pre_promote", "nothing was changed");
    }
}
