package io.kumki.dcs.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.dcs.json.FailoverJson;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WaitLimitTest {

    @Test
    void aLimitSurvivesEtcd() {
        WaitLimit limit =
                WaitLimit.parse(
                        Map.of("max_wait", "5min", "give_up", true), IllegalArgumentException::new);
        FailoverRequest request =
                new FailoverRequest(
                        Optional.of(new MemberName("n1")),
                        Optional.empty(),
                        Optional.empty(),
                        7,
                        Optional.empty(),
                        limit,
                        true,
                        Optional.empty());

        assertThat(limit).isEqualTo(new WaitLimit(Duration.ofMinutes(5), true));
        assertThat(FailoverJson.read(FailoverJson.write(request), 7).value()).isEqualTo(request);
    }

    @ParameterizedTest
    @CsvSource({"max_wait,-1", "max_wait,3601", "max_wait,soon", "give_up,maybe"})
    void anErrorNamesTheFieldAndItsValue(String field, String value) {
        assertThatThrownBy(
                        () -> WaitLimit.parse(Map.of(field, value), IllegalArgumentException::new))
                .hasMessageContainingAll(field, value, "must be");
    }
}
