package io.kumki.restapi.routes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.restapi.RestConfig;
import io.kumki.restapi.server.Api;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PoolerRoutesTest {

    @Test
    void aHoldNeedsThePassword() {
        try (Api api =
                Api.start(
                        RestConfig.of("127.0.0.1", 0)
                                .withAuthentication(
                                        Optional.of(new RestConfig.Credentials("user", "pass"))))) {
            assertThat(api.call("POST", "/pooler", "{\"action\": \"hold\"}").status())
                    .isEqualTo(401);
        }
    }
}
