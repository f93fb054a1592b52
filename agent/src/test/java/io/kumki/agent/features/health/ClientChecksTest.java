package io.kumki.agent.features.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.features.health.ClientAccess.Client;
import io.kumki.agent.features.health.ClientAccess.Obstacle;
import io.kumki.agent.features.health.ClientAccess.Source;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClientChecksTest {

    private static final ClientAccess SHOP =
            new ClientAccess(
                    new Client(Source.OWNER, "shop", "app", ""),
                    Optional.empty(),
                    Optional.empty());

    private final ClientChecks checks = new ClientChecks();

    @ParameterizedTest
    @CsvSource({
        "EARLIER, read_only, , WARNING at_risk",
        "OWNER, read_only, , NOTE",
        "POSSIBLE, expired, -PT1M, ''",
        "POSSIBLE, , P1D, ''",
        "SESSION, read_only, , ''",
        "SESSION, no_login, , NOTE",
        "OWNER, expired, -PT59M, WARNING at_risk",
        "OWNER, expired, -PT60M, NOTE",
        "OWNER, , P6D, WARNING",
        "OWNER, , P7D, ''",
        "SESSION, , PT1H, ''"
    })
    void besideAnApplicationThatWrites(
            Source source,
            @Nullable Obstacle obstacle,
            @Nullable Duration expiresIn,
            String expected) {
        assertThat(summary(SHOP, billing(source, obstacle, expiresIn))).isEqualTo(expected);
    }

    @Test
    void ifNoApplicationCanWriteThereIsNoYesAndNoAlarm() {
        assertThat(summary(billing(Source.OWNER, Obstacle.read_only, null)))
                .isEqualTo("NOTE at_risk");
    }

    @Test
    void aClientIsRememberedForAnHourAfterItsLastSessionWithoutAnObstacle() {
        checks.of(List.of(billing(Source.SESSION, null, null)), 0);
        long almost = Duration.ofMinutes(59).toNanos();
        checks.of(List.of(billing(Source.SESSION, Obstacle.read_only, null)), almost);

        assertThat(checks.earlier(almost))
                .containsExactly(billing(Source.EARLIER, null, null).client());
        assertThat(checks.earlier(Duration.ofHours(1).toNanos())).isEmpty();
    }

    private static ClientAccess billing(
            Source source, @Nullable Obstacle obstacle, @Nullable Duration expiresIn) {
        return new ClientAccess(
                new Client(source, "billing", "billing", ""),
                Optional.ofNullable(obstacle),
                Optional.ofNullable(expiresIn));
    }

    private String summary(ClientAccess... all) {
        return checks.of(List.of(all), 0).stream()
                .map(one ->
                        one.severity()
                                + one.effects().values().stream()
                                        .map(answer -> " " + answer)
                                        .collect(Collectors.joining()))
                .collect(Collectors.joining("; "));
    }
}
