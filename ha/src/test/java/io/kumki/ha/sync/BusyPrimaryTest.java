package io.kumki.ha.sync;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.MemoryUpdate;
import io.kumki.ha.Situations;
import io.kumki.ha.leader.Estimates;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.Sender;
import io.kumki.ha.model.LocalServer.SyncSetting.Checkpointer;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/** The leader's synchronous standbys, with checkpoints and backlogs. One turn a second. */
class BusyPrimaryTest {

    private static final long MB = 1 << 20;
    private static final long END = 1000 * MB;

    private final Situations leader =
            Situations.leader().fastFailover().set("synchronous_mode", true).sync(0, "n1", "n2");
    private Memory memory = leader.get().memory();
    private Situation last = leader.get();
    private int second;

    @Test
    void aStandbyIsReplacedWhileTheCheckpointerIsBusy() {
        turns(2, _ -> primary("n2", true, sync("n2", END), async("n3", END)));
        leader.sync(0, "n1");

        Optional<Action> step = turns(2, _ -> primary("n3", false, sync("n3", END)));

        assertThat(namedBy(step)).containsExactly("n3");
        assertThat(SyncPlan.waitForCheckpoint(last)).isEmpty();
    }

    @Test
    void afterAnEmptyValueTheCheckpointerMustBeSeenIdleAgain() {
        turns(2, _ -> primary("n2", true, sync("n2", END)));
        leader.sync(0, "n1");
        assertThat(turns(1, _ -> primary("n2", false)))
                .contains(new Action.SetSyncNames(Optional.of("")));

        assertThat(turns(5, _ -> primary("n3", false, sync("n3", END)))).isEmpty();
        assertThat(SyncPlan.waitForCheckpoint(last))
                .get()
                .asString()
                .contains("until the running checkpoint ends");
    }

    @Test
    void aRestartedPrimaryWaitsForItsStandbyForALimitedTime() {
        cameUpJustNow();

        assertThat(turns(5, _ -> primary("n2", true, async("n3", END)))).isEmpty();
        assertThat(namedBy(turns(1, _ -> primary("n2", true, async("n3", END))))).isEmpty();
    }

    @Test
    void aRestartedPrimaryDoesNotWaitForADeadStandby() {
        cameUpJustNow();
        leader.silentMachine("n2");

        assertThat(namedBy(turns(1, _ -> primary("n2", true, async("n3", END))))).isEmpty();
    }

    @Test
    void theOnlyStandbyStaysWhileItsStreamWorksAndLeavesWithinSecondsOfItsDeath() {
        leader.set("fast_failover", false).silentMachine("n2");

        assertThat(turns(5, _ -> primary("n2", true, sync("n2", END)))).isEmpty();
        Answer.Primary idle = primary("n2", true, sync("n2", END));
        assertThat(SyncPlan.next(last, idle).again())
                .hasValueSatisfying(soon -> assertThat(soon).isLessThan(Duration.ofSeconds(1)));

        Answer.Primary written = new Answer.Primary(idle.info(), 9, new Lsn(END + 1), List.of());
        assertThat(namedBy(turns(2, _ -> written))).isEmpty();
    }

    @Test
    void theCheckpointAfterAPromotionWaitsForAStandbyForALimitedTime() {
        cameUpJustNow();
        leader.sync(0, "n1");

        turns(9, _ -> primary("", true));
        assertThat(checkpointWaits()).isTrue();
        turns(1, _ -> primary("", true));
        assertThat(checkpointWaits()).isFalse();
    }

    @Test
    void theCheckpointAfterAPromotionFollowsOnceCommitsWait() {
        cameUpJustNow();
        leader.sync(0, "n1");

        turns(1, _ -> primary("n2", true, sync("n2", END)));
        assertThat(checkpointWaits()).isTrue();
        turns(1, _ -> primary("n2", true, sync("n2", END)));
        assertThat(checkpointWaits()).isFalse();
    }

    @Test
    void aSlowStandbyLeavesOnlyAfterItsReplacementCanTakeOver() {
        assertThat(turns(5, this::slowN2)).as("a burst").isEmpty();
        assertThat(turns(1, this::slowN2))
                .contains(new Action.SetSyncNames(Optional.of("2 (n2,n3)")));
        assertThat(Estimates.failover(last).orElseThrow())
                .isBetween(Duration.ofSeconds(90), Duration.ofSeconds(100));

        IntFunction<Answer.Primary> both =
                at -> primary("2 (n2,n3)", true, sync("n2", at * 10L * MB), sync("n3", END));
        assertThat(namedBy(turns(2, both))).containsExactly("n2", "n3");
        leader.sync(0, "n1", "n2", "n3");
        assertThat(namedBy(turns(1, both))).containsExactly("n3");
    }

    @Test
    void aSlowStandbyLeavesAQuorum() {
        leader.set("synchronous_mode", "quorum").sync(1, "n1", "n2", "n3");

        Optional<Action> step =
                turns(
                        7,
                        at ->
                                primary(
                                        "ANY 1 (n2,n3)",
                                        true,
                                        sync("n2", at * 10L * MB),
                                        sync("n3", END)));

        assertThat(step)
                .containsInstanceOf(Action.SetSyncNames.class)
                .get()
                .asString()
                .doesNotContain("n2");
    }

    @Test
    void aSlowStandbyStaysWithAHigherPriority() {
        leader.member("n2", "replica", Tags.of(Map.of("sync_priority", 2)));

        assertThat(turns(20, this::slowN2)).isEmpty();
    }

    @Test
    void aSlowStandbyStaysIfTheOtherIsBehindToo() {
        assertThat(
                        turns(
                                20,
                                at ->
                                        primary(
                                                "n2",
                                                true,
                                                sync("n2", at * 10L * MB),
                                                async("n3", at * 20L * MB))))
                .isEmpty();
    }

    @Test
    void aSlowStandbyStaysWithoutFastFailover() {
        leader.set("fast_failover", false);

        assertThat(turns(20, this::slowN2)).isEmpty();
    }

    private Answer.Primary slowN2(int at) {
        return primary("n2", true, sync("n2", at * 10L * MB), async("n3", END));
    }

    private void cameUpJustNow() {
        memory = memory.inLeader(it -> it.withDownSeenNanos(OptionalLong.of(Situations.NOW)));
    }

    private boolean checkpointWaits() {
        return PromotionCheckpoint.waits(
                last, (Answer.Primary) last.server().answer().orElseThrow());
    }

    /** The step of the last turn. */
    private Optional<Action> turns(int count, IntFunction<Answer.Primary> server) {
        Optional<Action> step = Optional.empty();
        for (int i = 0; i < count; i++) {
            Answer.Primary primary = server.apply(++second);
            Situation s =
                    leader.answers(primary)
                            .get()
                            .withMemory(memory)
                            .withNowNanos(Situations.NOW + Duration.ofSeconds(second).toNanos());
            SyncPlan.Next next = SyncPlan.next(s.withMemory(MemoryUpdate.refresh(s)), primary);
            memory = next.memory();
            last = s.withMemory(memory);
            step = next.action();
        }
        return step;
    }

    private static List<String> namedBy(Optional<Action> write) {
        return List.copyOf(
                SyncDemand.texts(((Action.WriteSync) write.orElseThrow()).state().standbys()));
    }

    private static Answer.Primary primary(
            String names, boolean checkpointerIdle, Sender... senders) {
        return new Answer.Primary(
                new LocalServer.ServerInfo(
                        "started",
                        150004,
                        List.of(senders),
                        new LocalServer.SyncSetting(
                                names,
                                checkpointerIdle ? Checkpointer.HAS_READ : Checkpointer.BUSY),
                        "",
                        Optional.empty()),
                9,
                new Lsn(END),
                List.of());
    }

    private static Sender sync(String name, long replayed) {
        return sender(name, "sync", 1, replayed);
    }

    private static Sender async(String name, long replayed) {
        return sender(name, "async", 0, replayed);
    }

    private static Sender sender(String name, String state, int priority, long replayed) {
        return new Sender(
                "replicator",
                name,
                Optional.empty(),
                "streaming",
                state,
                priority,
                new Lsn(END),
                new Lsn(END),
                new Lsn(replayed),
                name);
    }
}
