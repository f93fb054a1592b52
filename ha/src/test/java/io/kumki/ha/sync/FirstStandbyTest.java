package io.kumki.ha.sync;

import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.standby;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.Rules;
import io.kumki.ha.Situations;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.SyncSetting;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** What a new primary's first commits wait for, and when it requests its checkpoint. */
class FirstStandbyTest {

    private static final Action ALONE = new Action.SetSyncNames(Optional.of(""));

    /** The member n2 has won after the loss of n1, and n3 is the other standby. */
    private static Situations winner() {
        return standby()
                .set("synchronous_mode", true)
                .sync(0, "n1", "n2")
                .held("n2")
                .leaseLeft(ofSeconds(20))
                .wrote("n1", 2)
                .walOf("n3", "n1", 2)
                .replayedBy("n3", 1000);
    }

    private static List<Action> promotion(Situations given) {
        Situation first = given.get();
        return Rules.decide(first.withMemory(Rules.decide(first).memory())).actions();
    }

    @Test
    void aStandbyThatCanFollowAtOnceIsNamedBeforeThePromotion() {
        assertThat(promotion(winner()))
                .containsSubsequence(
                        new Action.PauseWalRecycling(), new Action.SetSyncNames(Optional.of("n3")));
    }

    @Test
    void noOtherStandbyIsNamed() {
        assertThat(
                        List.of(
                                winner().silentMachine("n3"),
                                winner().walOf("n3", "n4", 2),
                                winner().change("n3", member -> member.at(new Lsn(1001))),
                                winner().change(
                                                "n3",
                                                member ->
                                                        member.withTags(
                                                                new Tags(
                                                                        new TreeMap<>(
                                                                                Map.of(
                                                                                        "nosync",
                                                                                        true))))),
                                winner().set("synchronous_node_count", 0)))
                .allSatisfy(given -> assertThat(promotion(given)).contains(ALONE));
    }

    @Test
    void aSwitchoverNeedsNoRewindAndKeepsRecyclingWal() {
        assertThat(promotion(winner().request("n1", "n2", "")))
                .hasAtLeastOneElementOfType(Action.SetSyncNames.class)
                .doesNotContain(new Action.PauseWalRecycling());
    }

    private static Situations promoted(Duration ago, String names, String... connected) {
        return leader().set("synchronous_mode", true)
                .sync(0, "n1")
                .promoted(ago)
                .answers(
                        new Answer.Primary(
                                Situations.info(List.of(connected))
                                        .withSync(
                                                new SyncSetting(
                                                        names, SyncSetting.Checkpointer.HAS_READ)),
                                3,
                                Situations.POSITION,
                                List.of()));
    }

    private static SyncPlan.Next next(Situation s) {
        return SyncPlan.next(s, (Answer.Primary) s.server().answer().orElseThrow());
    }

    /** After two observations, which show that the checkpointer has read the setting. */
    private static boolean checkpointWaits(Situations given) {
        Situation s = given.get();
        s = s.withMemory(next(s).memory());
        s = s.withMemory(next(s).memory());
        return PromotionCheckpoint.waits(s, (Answer.Primary) s.server().answer().orElseThrow());
    }

    @Test
    void commitsWaitForItForOneSecond() {
        assertThat(next(promoted(ofMillis(900), "n3").get()).action()).isEmpty();
        assertThat(next(promoted(ofSeconds(1), "n3").get()).action()).contains(ALONE);
    }

    @Test
    void noCheckpointBeginsWhileTheNameMayHaveToBeWithdrawn() {
        assertThat(checkpointWaits(promoted(ofMillis(500), "n3"))).isTrue();
        assertThat(checkpointWaits(promoted(ofMillis(500), "n3", "n3"))).isFalse();
    }

    private static Situations withMuchWal() {
        return promoted(ofSeconds(20), "n3", "n3").redo(1L << 30);
    }

    @Test
    void aLargeCheckpointIsRequestedOnlyForAMemberThatMayNeedARewind() {
        assertThat(checkpointWaits(withMuchWal())).isTrue();
        assertThat(checkpointWaits(withMuchWal().promoted(ofSeconds(60)))).isFalse();
        assertThat(checkpointWaits(withMuchWal().streams("n2", Optional.empty(), 2))).isFalse();
        assertThat(
                        checkpointWaits(
                                withMuchWal()
                                        .streams("n2", Optional.empty(), 2)
                                        .silentMachine("n2")))
                .isTrue();
    }
}
