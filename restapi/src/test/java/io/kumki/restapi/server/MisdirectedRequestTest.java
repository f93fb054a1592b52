package io.kumki.restapi.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The member under test is n1 of the cluster demo. */
class MisdirectedRequestTest {

    @Test
    void onlyARequestThatNamesAnotherMemberOrClusterIsRefused() {
        try (Api api = Api.start()) {
            Api.Reply restart = api.call("POST", "/restart", "{}", "Kumki-Member", "n2");

            assertThat(restart.status()).isEqualTo(421);
            assertThat(restart.body())
                    .isEqualTo("this address belongs to member n1 of cluster demo");
            assertThat(status(api, "Kumki-Member", "n2")).isEqualTo(421);
            assertThat(status(api, "Kumki-Member", "%")).isEqualTo(421);
            assertThat(status(api, "Kumki-Member", "n1", "Kumki-Cluster", "shop")).isEqualTo(421);
            assertThat(status(api, "Kumki-Member", "n1", "Kumki-Cluster", "demo")).isEqualTo(200);
            assertThat(status(api, "Kumki-Member", "n1")).isEqualTo(200);
            assertThat(status(api)).isEqualTo(200);
        }
    }

    private static int status(Api api, String... headers) {
        return api.call("GET", "/patroni", null, headers).status();
    }
}
