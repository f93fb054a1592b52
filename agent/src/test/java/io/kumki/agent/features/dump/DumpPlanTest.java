package io.kumki.agent.features.dump;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.config.DumpSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DumpPlanTest {
    private static final Instant NOW = Instant.parse("2026-12-28T05:10:00Z");
    private static final Duration HOUR = Duration.ofHours(1);
    private static final long MINUTE = Duration.ofMinutes(1).toNanos();
    private static final DumpSettings USUAL = new DumpSettings(Path.of("/d"), HOUR, "", 24, 7);

    private static DumpFile hoursAgo(int hours) {
        return new DumpFile("shop", NOW.minus(HOUR.multipliedBy(hours)), "0000000a");
    }

    @Test
    void aMonthOfHourlyDumpsLeavesOneDayAndTheLastOfSevenDays() {
        List<DumpFile> stored = new ArrayList<>();
        for (int age = 720; age >= 0; age--) {
            stored.add(hoursAgo(age));
            stored.removeAll(DumpPlan.expired(hoursAgo(age), stored, USUAL));
        }
        assertThat(stored)
                .hasSameElementsAs(
                        IntStream.concat(
                                        IntStream.range(0, 24),
                                        IntStream.of(30, 54, 78, 102, 126, 150))
                                .mapToObj(DumpPlanTest::hoursAgo)
                                .toList());
    }

    @Test
    void onlyOlderDumpsOfTheSameDatabaseAndClusterExpire() {
        List<DumpFile> stored =
                List.of(
                        hoursAgo(-5),
                        hoursAgo(0),
                        hoursAgo(9000),
                        new DumpFile("dropped", Instant.EPOCH, "0000000a"),
                        new DumpFile("shop", Instant.EPOCH, "0000000b"));
        assertThat(DumpPlan.expired(hoursAgo(0), stored, USUAL)).isEmpty();
        assertThat(
                        DumpPlan.expired(
                                hoursAgo(0),
                                stored,
                                new DumpSettings(Path.of("/d"), HOUR, "", 1, 0)))
                .containsExactly(hoursAgo(9000));
    }

    @Test
    void dumpsAreDueOnceInEachInterval() {
        DumpSchedule schedule = new DumpSchedule(HOUR);
        assertThat(schedule.due(NOW, 0)).isTrue();
        schedule.succeeded(List.of(hoursAgo(0)));
        assertThat(schedule.due(NOW.plusSeconds(2999), 0)).isFalse();
        assertThat(schedule.due(NOW.plusSeconds(3000), 0)).isTrue();
        assertThat(DumpPlan.alreadyTaken(hoursAgo(0), List.of(hoursAgo(1), hoursAgo(-1)), HOUR))
                .isEmpty();
        assertThat(DumpPlan.alreadyTaken(hoursAgo(0), List.of(hoursAgo(0)), HOUR)).isPresent();
    }

    @Test
    void retriesSlowDownAndOnlyTheResponsibleMemberIsOverdue() {
        DumpSchedule schedule = new DumpSchedule(HOUR);
        schedule.began(NOW);
        schedule.failed("full", 0);
        schedule.failed("full", MINUTE);
        assertThat(schedule.due(NOW, 3 * MINUTE - 1)).isFalse();
        assertThat(schedule.due(NOW, 3 * MINUTE)).isTrue();
        assertThat(schedule.status(hoursAgo(-2).time()).overdue()).isFalse();
        assertThat(schedule.status(hoursAgo(-3).time()).overdue()).isTrue();
        schedule.leftToAnother(0);
        assertThat(schedule.status(hoursAgo(-3).time()).overdue()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "roles", "../a b", "-ü*%+"})
    void everyNameGivesAPlainFileName(String database) {
        DumpFile file = new DumpFile(database, NOW, "0000000a");
        assertThat(file.name()).matches("[\\w%][\\w%+.]+");
        assertThat(DumpFile.parse(file.name())).contains(file);
        assertThat(DumpFile.parse(file.name() + ".keep")).isEmpty();
    }

    @Test
    void aLoadRenamesTheDatabaseButNoQuotedText() {
        String script =
                "-- it's\n\\connect %1$s\nALTER ROLE \"DATABASE x\" IN DATABASE %1$s SET a.b TO 'DATABASE y''\n\\connect $1';";
        assertThat(DumpLoad.forUnfinished(script.formatted("\"a\"\"'b\"")))
                .isEqualTo(script.formatted(DumpLoad.UNFINISHED));
    }

    @Test
    void onlyTheEntriesOfPgCronArePostponed() {
        List<String> entries =
                List.of(
                        "2; 3079 16385 EXTENSION - pg_cron ",
                        "3; 0 0 COMMENT - EXTENSION pg_cron ",
                        "4; 0 0 ACL - SCHEMA cron postgres",
                        "5; 0 16388 TABLE DATA cron job postgres",
                        "6; 0 16400 TABLE DATA SHOP cron postgres");
        assertThat(CronEntries.among(entries)).isEqualTo(entries.subList(0, 4));
        assertThat(CronEntries.among(entries.subList(2, 5))).isEmpty();
    }
}
