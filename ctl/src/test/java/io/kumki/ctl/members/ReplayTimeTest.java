package io.kumki.ctl.members;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Test;

class ReplayTimeTest {

    @Test
    void anOldCommitIsLagOnlyIfWalIsMissing() throws IOException {
        Clock clock = Clock.fixed(Instant.parse("2026-12-18T10:01:00Z"), ZoneOffset.UTC);
        JsonNode wal =
                new ObjectMapper()
                        .readTree(
                                "{\"replayed_location\": 100, \"replayed_timestamp\": \"2026-12-18 11:00:00.250000+01:00\"}");

        assertThat(ReplayTime.of(wal, 100, clock))
                .isEqualTo(new ReplayTime("2026-12-18 10:00:00", 0L));
        assertThat(ReplayTime.of(wal, 101, clock).lagSeconds()).isEqualTo(59L);
        assertThat(ReplayTime.of(wal.path("missing"), 101, clock))
                .isEqualTo(new ReplayTime("unknown", "unknown"));
    }
}
