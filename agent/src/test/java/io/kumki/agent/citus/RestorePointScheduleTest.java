package io.kumki.agent.citus;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.ha.Situations;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RestorePointScheduleTest {
    @Test
    void theLeaderCreatesOneEachHourAndRepeatsAFailureSooner() {
        List<Integer> created = new ArrayList<>();
        AtomicInteger minute = new AtomicInteger();
        RestorePointSchedule schedule =
                new RestorePointSchedule(
                        () -> true,
                        () -> {
                            created.add(minute.get());
                            return created.size() == 2
                                    ? Future.failedFuture("a worker is down")
                                    : Future.succeededFuture(Instant.EPOCH);
                        });
        for (; minute.get() < 300; minute.incrementAndGet()) {
            schedule.afterTurn(
                    (minute.get() < 150 ? Situations.leader() : Situations.standby())
                            .at(Duration.ofMinutes(minute.get()).toNanos())
                            .get());
        }
        assertThat(created).containsExactly(5, 65, 70, 130);
    }
}
