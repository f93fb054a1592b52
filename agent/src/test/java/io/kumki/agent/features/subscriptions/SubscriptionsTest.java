package io.kumki.agent.features.subscriptions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The decisions about subscriptions that need no server. */
class SubscriptionsTest {

    @ParameterizedTest
    @CsvSource({
        "busy with commits, 0, 90, 1000, true",
        "idle now and then, 5, 90, 1000, false",
        "one large transaction, 0, 0, 1000, false",
        "a silent standby, 0, 100, 0, false",
    })
    void onlyAWorkerThatItsCommitsSlowStopsWaiting(
            String name, int idle, int committing, double speed, boolean slowed) {
        assertThat(new Pace(idle, committing, speed).isSlowedByCommits())
                .as(name)
                .isEqualTo(slowed);
    }

    @Test
    void itWaitsAgainAtHalfTheLoadOrAfterTenMinutes() {
        Pace.Limit limit = new Pace.Limit(1000, 0);
        long tenMinutes = Duration.ofMinutes(10).toNanos();
        assertThat(new Pace(5, 0, 499).fits(limit, 1)).isTrue();
        assertThat(new Pace(5, 0, 500).fits(limit, tenMinutes - 1)).isFalse();
        assertThat(new Pace(5, 0, 500).fits(limit, tenMinutes)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "CHECKPOINT_SHUTDOWN, false, true",
        "SWITCH CHECKPOINT_SHUTDOWN, false, true",
        "SWITCH, true, true",
        "SWITCH, false, false",
        "CHECKPOINT_SHUTDOWN RUNNING_XACTS, true, false",
        "COMMIT, true, false",
        "'', true, false",
    })
    void onlyAShutdownAtTheEndShowsThatNoWalIsMissing(
            String records, boolean released, boolean whole) {
        assertThat(PromotionHold.endsWithShutdown(List.of(records.split(" ")), released))
                .isEqualTo(whole);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            textBlock =
                    """
                    host=a password='s e' user=u | host=a user=u | s e
                    host=a | host=a |
                    postgresql://u:s%40+e@a:5432/d | postgresql://u@a:5432/d | s@+e
                    postgres://a:5432/d?password=s&sslmode=require | postgres://a:5432/d?sslmode=require | s
                    postgres://u@a/d?sslmode=require&password=s | postgres://u@a/d?sslmode=require | s
                    postgres://a:5432/d | postgres://a:5432/d |
                    """)
    void thePasswordStaysOffTheCommandLine(String connection, String shown, String password)
            throws IOException {
        Publisher.Login login = new Publisher(connection, "feed").login();
        assertThat(login.connection()).isEqualTo(shown);
        assertThat(login.password().orElse(null)).isEqualTo(password);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "host=a sslpassword=Secr3t",
                "password='Secr3t",
                "postgres://u:Secr3t%@a"
            })
    void aConnectionThatCannotBeUsedIsRefusedWithoutItsSecret(String connection) {
        assertThatThrownBy(() -> new Publisher(connection, "feed").login())
                .isInstanceOf(IOException.class)
                .hasMessageNotContaining("Secr3t");
    }
}
