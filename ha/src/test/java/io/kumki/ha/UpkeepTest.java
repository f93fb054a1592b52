package io.kumki.ha;

import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.standby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Tags;
import io.kumki.dcs.cluster.TimelineHistory;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.ServerInfo;
import io.kumki.ha.model.LocalServer.SyncSetting;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperatorCommand;
import io.kumki.ha.model.Situation;
import io.kumki.ha.sync.SyncPlan;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class UpkeepTest {

    static Stream<Arguments> pauses() {
        Answer.Standby paused = standing(150_020, true);
        return Stream.of(
                argumentSet("paused by a primary that grew", standby().answers(paused), true),
                argumentSet("no member leads", standby().answers(paused).vacant(), true),
                argumentSet("maintenance mode", standby().answers(paused).paused(), false),
                argumentSet("etcd silent", standby().answers(paused).silent(), false),
                argumentSet(
                        "an operation is under way",
                        standby()
                                .answers(paused)
                                .doing(new Operation.Restart(java.time.Duration.ofSeconds(1))),
                        false),
                argumentSet(
                        "a server that ends by itself",
                        standby().answers(standing(130_011, true)),
                        false),
                argumentSet("replays", standby().answers(standing(150_020, false)), false),
                argumentSet("a primary", leader(), false));
    }

    @ParameterizedTest
    @MethodSource("pauses")
    void resumesReplayThatStands(Situations s, boolean resumes) {
        List<Action> actions = Upkeep.plan(s.get(), Optional.empty()).actions();
        assertThat(actions.contains(new Action.ResumeReplay())).isEqualTo(resumes);
    }

    @ParameterizedTest
    @CsvSource({"1, true", "30, false"})
    void aStandbyReconnectsAtOnceForALimitedTime(int seconds, boolean reconnects) {
        Situations s =
                standby()
                        .answers(Situations.standbyAnswer(1000, false))
                        .stalledFor(java.time.Duration.ofSeconds(seconds));

        assertThat(
                        Upkeep.plan(s.get(), Optional.empty())
                                .actions()
                                .contains(new Action.Reconnect()))
                .isEqualTo(reconnects);
    }

    @ParameterizedTest
    @CsvSource({"3, 1, true", "1, 1, false", "3, 0, false"})
    void readersMayDelayAReconnectionOnlyBriefly(int seconds, int unreplayed, boolean ends) {
        Answer.Standby answer =
                standing(150_020, false)
                        .withReceiver(Optional.empty())
                        .withReplayedLsn(new Lsn(900))
                        .withReceivedLsn(new Lsn(900L + unreplayed));
        Situations given =
                standby().answers(answer).stalledFor(java.time.Duration.ofSeconds(seconds));

        assertThat(
                        Upkeep.plan(given.get(), Optional.empty())
                                .actions()
                                .contains(new Action.UnblockReplay()))
                .isEqualTo(ends);
    }

    /** A checkpoint of an earlier promotion says nothing about this one. */
    @ParameterizedTest
    @CsvSource({"0, true", "1, true", "2, false", "3, true"})
    void aCheckpointIsDueOnEachTimelineAnew(int done, boolean due) {
        Situations primary =
                leader().memory(m -> m.inLeader(it -> it.withCheckpointedTimeline(done)));
        assertThat(Upkeep.plan(primary.get(), Optional.empty()).actions())
                .filteredOn(Action.CheckpointAfterPromote.class::isInstance)
                .hasSize(due ? 1 : 0);
    }

    /** A new agent takes the cluster's timeline from there, and without it any other for good. */
    @Test
    void theHistoryIsWrittenOnTheFirstTimelineToo() {
        Answer.Primary first =
                new Answer.Primary(Situations.INFO, 1, Situations.POSITION, List.of());
        Situations given = leader().answers(first);
        Action publishes = new Action.PublishHistory(1);
        assertThat(actions(given.history(TimelineHistory.UNKNOWN))).contains(publishes);
        assertThat(actions(given.history(TimelineHistory.EMPTY))).doesNotContain(publishes);
    }

    @ParameterizedTest
    @CsvSource({"n2, 0, true", "n1, 0, false", "n2, 2, false"})
    void aNewPrimaryWritesAHistoryAgainThatNamesAnotherMember(
            String named, int checkpointed, boolean writes) {
        TimelineHistory.Entry entry =
                new TimelineHistory.Entry(
                        1, Situations.POSITION, "", Optional.empty(), Optional.of(named));
        Situations given =
                leader().history(new TimelineHistory(true, List.of(entry)))
                        .memory(m -> m.inLeader(it -> it.withCheckpointedTimeline(checkpointed)));

        assertThat(actions(given).contains(new Action.PublishHistory(2))).isEqualTo(writes);
    }

    private static List<Action> actions(Situations given) {
        return Upkeep.plan(given.get(), Optional.empty()).actions();
    }

    /** Or the key would go on naming a leader that doesn't exist, and bar everybody. */
    @Test
    void aLeaderThatWasRenamedInPauseTakesTheSyncKeyOver() {
        Situations s = leader().paused().set("synchronous_mode", true).sync(0, "n9", "n2");
        assertThat(Upkeep.plan(s.get(), Optional.empty()).actions())
                .contains(SyncPlan.claim(s.get()));
    }

    @Test
    void whoLeavesSynchronousDutySaysSoUntilItIsBack() {
        Situations s =
                standby()
                        .set("synchronous_mode", true)
                        .sync(0, "n1", "n2")
                        .tagged(Map.of("x", "y", "sync_priority", 3))
                        .command(new OperatorCommand.Shutdown());
        Memory leaving = Rules.decide(s.get()).memory();
        s.memory(_ -> leaving);
        assertThat(published(s))
                .isEqualTo(Tags.of(Map.of("x", "y", "nosync", true, "sync_priority", 0)));
        Situation back = standby().memory(_ -> leaving).get();
        assertThat(Rules.decide(back).memory().sync().leave()).isEmpty();
    }

    private static Tags published(Situations s) {
        return Upkeep.plan(s.get(), Optional.empty()).actions().stream()
                .flatMap(action ->
                        action instanceof Action.PublishMember(var member)
                                ? Stream.of(member.tags())
                                : Stream.of())
                .findFirst()
                .orElseThrow();
    }

    private static Answer.Standby standing(int version, boolean paused) {
        return new Answer.Standby(
                new ServerInfo(
                        "2026-01-01 00:00:00.000000+00:00",
                        version,
                        List.of(),
                        SyncSetting.NONE,
                        "",
                        Optional.empty()),
                2,
                new Lsn(1000),
                new Lsn(900),
                Optional.empty(),
                paused,
                Optional.empty(),
                false,
                false,
                List.of(),
                true);
    }
}
