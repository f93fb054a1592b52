package io.kumki.ha.sync;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.Situations;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.SyncSetting;
import io.kumki.ha.model.LocalServer.SyncSetting.Checkpointer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** In strict mode, the key names n2, which no longer streams. */
class LostStandbysTest {

    private static Situations strict() {
        return Situations.leader()
                .set("synchronous_mode", true)
                .set("synchronous_mode_strict", true)
                .sync(0, "n1", "n2");
    }

    private static Answer.Primary primary(String inForce, String... streaming) {
        return new Answer.Primary(
                Situations.info(List.of(streaming))
                        .withSync(new SyncSetting(inForce, Checkpointer.HAS_READ)),
                2,
                Situations.POSITION,
                Stream.of("n2", "n3")
                        .map(name ->
                                Situations.physicalSlot(
                                        name, false, Situations.POSITION, false, ""))
                        .toList());
    }

    private static Optional<Action> next(Situations given, Answer.Primary primary) {
        return SyncPlan.next(given.answers(primary).get(), primary).action();
    }

    private static List<MemberName> written(Optional<Action> action) {
        return ((Action.WriteSync) action.orElseThrow()).state().standbys();
    }

    @Test
    void aDeadStandbyStaysWithAndWithoutItsMemberKey() {
        assertThat(next(strict(), primary("n2"))).isEmpty();
        assertThat(next(strict().without("n2"), primary("n2"))).isEmpty();
    }

    @Test
    void aLostQuorumStays() {
        Situations given = strict().set("synchronous_mode", "quorum").sync(1, "n1", "n2", "n3");

        assertThat(next(given, primary("ANY 1 (n2,n3)"))).isEmpty();
    }

    @Test
    void aMemberThatMayNotConfirmReplacesNothing() {
        Situations given = strict().member("n3", "replica", Tags.of(Map.of("nosync", true)));

        assertThat(next(given, primary("n2", "n3"))).isEmpty();
    }

    @Test
    void anEligibleStandbyReplacesIt() {
        assertThat(written(next(strict(), primary("n2", "n3")))).isEmpty();
    }

    @Test
    void itLeavesWithoutStrictMode() {
        assertThat(written(next(strict().set("synchronous_mode_strict", false), primary("n2"))))
                .isEmpty();
    }

    @Test
    void aMemberThatMayWaitForANewCopyLeaves() {
        Situations leaving = strict().member("n2", "replica", Tags.of(Map.of("nosync", true)));

        assertThat(written(next(leaving, primary("n2")))).isEmpty();
        assertThat(written(next(strict().streams("n2", Optional.empty(), 2), primary("n2"))))
                .isEmpty();
    }

    @Test
    void withoutItsSlotItLeavesBecauseOlderDataWouldGoUnnoticed() {
        Answer.Primary withoutSlot =
                new Answer.Primary(primary("n2").info(), 2, Situations.POSITION, List.of());

        assertThat(written(next(strict().without("n2"), withoutSlot))).isEmpty();
        assertThat(written(next(strict(), withoutSlot))).isEmpty();
    }
}
