package io.kumki.ha.sync;

import static io.kumki.ha.Situations.standby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.ha.MemoryUpdate;
import io.kumki.ha.Rules;
import io.kumki.ha.Situations;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.OperatorCommand;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A member whose promotion failed lets those lead again whom it had kept from it. */
class PromotionTriesTest {

    private static final SyncState REPLACED =
            new SyncState(
                    Optional.of(new MemberName("n1")),
                    1,
                    List.of(new MemberName("n2"), new MemberName("n3")),
                    2);

    private static final Action PUTS_BACK =
            new Action.WriteSync(new SyncState(REPLACED.leader(), 1, REPLACED.standbys(), 0), 3);

    private static final Action GIVES_UP = new Action.ReleaseLeadership(Optional.empty());

    /** n2 leads, its sync key of revision 3 names nobody else, and its promotion failed. */
    private static Situations failed() {
        return standby()
                .held("n2")
                .set("synchronous_mode", true)
                .sync(0, "n2")
                .replaced(REPLACED)
                .promotionsFailed(1)
                .yields(Duration.ofSeconds(20));
    }

    static Stream<Arguments> putBack() {
        return Stream.of(
                argumentSet("it runs", failed(), List.of(PUTS_BACK, GIVES_UP)),
                argumentSet(
                        "it was stopped",
                        failed().stopped(ClusterState.IN_ARCHIVE_RECOVERY, true),
                        List.of(PUTS_BACK, GIVES_UP)),
                argumentSet(
                        "it runs in maintenance mode",
                        failed().paused(),
                        List.of(PUTS_BACK, GIVES_UP)),
                argumentSet(
                        "it was stopped in maintenance mode",
                        failed().paused().stopped(ClusterState.IN_ARCHIVE_RECOVERY, true),
                        List.of(PUTS_BACK, GIVES_UP)),
                argumentSet(
                        "its agent is asked to end",
                        failed().stopped(ClusterState.SHUT_DOWN_IN_RECOVERY, true)
                                .command(new OperatorCommand.Shutdown()),
                        List.of(PUTS_BACK, GIVES_UP)),
                argumentSet(
                        "it became unfit before the promotion began",
                        failed().yields(Duration.ZERO).unfit("no watchdog"),
                        List.of(PUTS_BACK, GIVES_UP)),
                argumentSet(
                        "it was stopped, and has no lease guard",
                        failed().stopped(ClusterState.IN_ARCHIVE_RECOVERY, true)
                                .unguarded("no guard"),
                        List.of(PUTS_BACK, GIVES_UP)),
                argumentSet(
                        "there was no key",
                        failed().replaced(SyncState.NONE),
                        List.of(new Action.DeleteSync(3), GIVES_UP)),
                argumentSet(
                        "the key is another's by now",
                        failed().sync(0, "n1", "n2"),
                        List.of(GIVES_UP)),
                argumentSet(
                        "etcd was rolled back since",
                        failed().setBackSince(Duration.ofSeconds(1), true),
                        List.of(GIVES_UP)));
    }

    @ParameterizedTest
    @MethodSource
    void putBack(Situations given, List<Action> expected) {
        assertThat(Rules.decide(given.get()).actions()).isEqualTo(expected);
    }

    /** PostgreSQL removes standby.signal before a promoted server takes writes. */
    @Test
    void whatWasReplacedIsForgottenOnceTheServerMayHaveTakenWrites() {
        Situation promoted = failed().stopped(ClusterState.IN_PRODUCTION, false).get();
        Memory after = MemoryUpdate.refresh(promoted);
        assertThat(after.leader().promotions().replaced()).isEmpty();
        assertThat(after.leader().promotions().failed()).isOne();
        Situation standbyAgain = failed().memory(_ -> after).get();
        assertThat(Rules.decide(standbyAgain).actions()).containsExactly(GIVES_UP);
    }

    @Test
    void aSecondTryKeepsTheKeyThatTheFirstReplaced() {
        Situation again = failed().vacant().get();
        assertThat(FailedPromotions.electedBy(again).replaced()).contains(REPLACED);
    }

    /** Otherwise a late answer to the first try would name others beside a primary. */
    @Test
    void aSecondTryWritesTheKeyAnew() {
        Situation again = failed().yields(Duration.ZERO).get();
        assertThat(Rules.decide(again).actions())
                .contains(
                        new Action.WriteSync(
                                new SyncState(Optional.of(again.me()), 0, List.of(), 0), 3));
    }

    @Test
    void nobodyWaitsForAMemberAfterTheSecondFailureAndForTenMinutes() {
        assertThat(FailedPromotions.unable(standby().promotionsFailed(1).get())).isEmpty();
        Situations twice = standby().promotionsFailed(2);
        assertThat(FailedPromotions.unable(twice.get()))
                .contains("2 of its promotions failed, the last with: pre_promote failed");
        Memory later =
                MemoryUpdate.refresh(
                        twice.at(Situations.NOW + Duration.ofMinutes(10).toNanos()).get());
        assertThat(later.leader().promotions().failed()).isZero();
    }
}
