package io.kumki.agent.features.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.features.backup.Attempt.Order;
import io.kumki.agent.features.backup.Attempt.Outcome;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.restapi.BackupControl;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class TimetableTest {

    private static final MemberName LEADER = new MemberName("n1");
    private static final Duty ALONE =
            new Duty(ScheduleTest.DEFAULTS, LEADER, LEADER, LEADER, 1, false, Optional.empty());
    private static final Duty WITH_STANDBY =
            new Duty(
                    ScheduleTest.DEFAULTS,
                    LEADER,
                    LEADER,
                    new MemberName("n2"),
                    1,
                    false,
                    Optional.empty());
    private static final Order WATCH = new Order.OnlyWatch();
    private static final Order TAKE = new Order.TakeWhatIsDue();

    private final Timetable timetable = new Timetable();

    @Test
    void theLeaderTakesOneBackupThatTheStandbyLeftForAnHour() {
        timetable.ended(new Outcome.Elsewhere(), 0);
        timetable.ended(new Outcome.Elsewhere(), seconds(3000));
        assertThat(timetable.next(WITH_STANDBY, seconds(3599))).contains(WATCH);
        assertThat(timetable.next(WITH_STANDBY, seconds(3600))).contains(TAKE);

        timetable.ended(complete(), seconds(3700));
        assertThat(timetable.next(WITH_STANDBY, seconds(90_000))).contains(WATCH);
    }

    @Test
    void pausesAfterFailuresGrowToFifteenMinutes() {
        for (int pause : List.of(10, 20, 40, 80, 160, 320, 640, 900, 900)) {
            timetable.ended(new Outcome.Failed("no space"), 0);
            assertThat(timetable.next(ALONE, seconds(pause - 1))).isEmpty();
            assertThat(timetable.next(ALONE, seconds(pause))).contains(TAKE);
        }
    }

    private static Outcome complete() {
        return new Outcome.Complete(
                new BackupControl.Stored(
                        "label",
                        BackupControl.BackupType.DIFF,
                        Instant.EPOCH,
                        Instant.EPOCH,
                        1,
                        0,
                        0,
                        false));
    }

    private static long seconds(int count) {
        return Duration.ofSeconds(count).toNanos();
    }
}
