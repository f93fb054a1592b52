package io.kumki.agent.features.citus;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.ha.Situations;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RestorePointScheduleTest {

    private final List<Integer> created = new ArrayList<>();
    private final List<Integer> covered = new ArrayList<>();
    private Optional<Set<Integer>> groups = Optional.empty();
    private boolean backedUp = true;
    private int minute;

    private final RestorePointSchedule schedule =
            new RestorePointSchedule(
                    new RestorePointSchedule.Points() {
                        @Override
                        public boolean wanted() {
                            return true;
                        }

                        @Override
                        public Optional<Set<Integer>> groups() {
                            return groups;
                        }

                        @Override
                        public Future<?> create() {
                            created.add(minute);
                            return created.size() == 2
                                    ? Future.failedFuture("a worker is down")
                                    : Future.succeededFuture();
                        }

                        @Override
                        public Future<?> cover() {
                            covered.add(minute);
                            return backedUp
                                    ? Future.succeededFuture()
                                    : Future.failedFuture("no backup");
                        }
                    });

    @Test
    void theLeaderCreatesOneEachHourAndRepeatsAFailureSooner() {
        leadUntil(150);
        for (; minute < 300; minute++) {
            schedule.afterTurn(Situations.standby().at(Duration.ofMinutes(minute).toNanos()).get());
        }
        assertThat(created).containsExactly(5, 65, 70, 130);
    }

    @Test
    void aNewGroupGetsAPointOnceItHasABackupButAFailoverGetsNone() {
        groups = Optional.of(Set.of(0, 1));
        leadUntil(10);
        groups = Optional.empty();
        leadUntil(12);
        groups = Optional.of(Set.of(0, 1));
        leadUntil(20);
        groups = Optional.of(Set.of(0, 1, 2));
        backedUp = false;
        leadUntil(22);
        backedUp = true;
        leadUntil(40);

        assertThat(covered).containsExactly(0, 20, 21, 22);
    }

    private void leadUntil(int end) {
        for (; minute < end; minute++) {
            schedule.afterTurn(Situations.leader().at(Duration.ofMinutes(minute).toNanos()).get());
        }
    }
}
