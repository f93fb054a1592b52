package io.kumki.agent.features.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.health.SelfTest;
import io.kumki.health.SelfTest.Kind;
import io.kumki.restapi.HealthControl.Freshness;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RechecksTest {

    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final AtomicLong nanos = new AtomicLong();
    private final AtomicInteger runs = new AtomicInteger();
    private final Rechecks rechecks = new Rechecks(nanos::get);

    @ParameterizedTest
    @CsvSource({
        "true, RECENT, 899, 1",
        "true, RECENT, 900, 2",
        "true, NEW, 4, 1",
        "true, NEW, 5, 2",
        "false, RECENT, 9, 1",
        "false, RECENT, 10, 2",
        "false, NEW, 0, 2"
    })
    void aResultIsUsedAgainForItsLife(
            boolean passes, Freshness freshness, int seconds, int expected)
            throws InterruptedException {
        Callable<List<SelfTest>> work = passes ? this::pass : this::fail;
        read("same", work, freshness);
        nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());

        SelfTest result = read("same", work, freshness);

        assertThat(runs).hasValue(expected);
        assertThat(result.age()).contains(Duration.ofSeconds(expected == 1 ? seconds : 0));
        assertThat(result.failure().orElse("")).isEqualTo(passes ? "" : "denied");
    }

    @Test
    void otherInputsDiscardTheResult() throws InterruptedException {
        read("old", this::pass, Freshness.RECENT);

        assertThat(read("new", this::fail, Freshness.RECENT).failure()).contains("denied");
    }

    @Test
    void aTestThatHangsIsNeitherRepeatedNorAwaitedAgain() throws InterruptedException {
        CountDownLatch hang = new CountDownLatch(1);
        rechecks.start(
                plan(
                        "same",
                        () -> {
                            hang.await();
                            return pass();
                        }),
                Freshness.NEW);
        nanos.addAndGet(PATIENCE.toNanos());

        SelfTest result = read("same", this::pass, Freshness.NEW);

        assertThat(result.age()).isEmpty();
        assertThat(result.running()).isEqualTo(PATIENCE);
        assertThat(runs).hasValue(0);
        hang.countDown();
    }

    private SelfTest read(String input, Callable<List<SelfTest>> work, Freshness freshness)
            throws InterruptedException {
        rechecks.start(plan(input, work), freshness);
        return rechecks.results(PATIENCE).getFirst();
    }

    private static List<Rechecks.Plan> plan(String input, Callable<List<SelfTest>> work) {
        return List.of(
                new Rechecks.Plan(
                        Kind.repository,
                        "",
                        List.of(input),
                        Duration.ofMinutes(15),
                        Duration.ofSeconds(10),
                        work));
    }

    private List<SelfTest> pass() {
        runs.incrementAndGet();
        return List.of(SelfTest.passed(Kind.repository, ""));
    }

    private List<SelfTest> fail() throws IOException {
        runs.incrementAndGet();
        throw new IOException("denied");
    }
}
