package io.kumki.restapi;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.restapi.server.Api;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class LostRecordsTest {
    @Test
    void theStatusCountsThemOnceThereAreAny() throws IOException {
        try (Api api = Api.start()) {
            assertThat(api.get("/patroni").body()).doesNotContain("logger_records_lost");

            api.node.logRecordsLost = 3;

            assertThat(api.get("/patroni").body())
                    .contains("\"logger_records_lost\": 3", "\"lease\"");
        }
    }
}
