package io.kumki.ha.slots;

import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.standby;
import static io.kumki.ha.Situations.standbyAnswer;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Volumes;
import io.kumki.ha.Situations;
import io.kumki.ha.history.FollowingTest;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Slot;
import io.kumki.ha.model.LocalServer.Slot.Mark;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.SlotChange;
import io.kumki.ha.model.SlotsMemory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Logical slots that consumers have created. */
class UnlistedSlotsTest {

    private static final Slot FEED =
            new Slot(
                    "feed",
                    true,
                    "app",
                    "pgoutput",
                    false,
                    new Lsn(800),
                    new Lsn(900),
                    false,
                    "reserved",
                    Slot.Sync.NONE,
                    Mark.NONE);
    private static final Slot COPY = FEED.withMark(Mark.LOGICAL);
    private static final Slot PLACEHOLDER =
            Situations.physicalSlot("feed", false, Lsn.ZERO, false, "").withMark(Mark.PLACEHOLDER);
    private static final ClusterStatus WITH =
            SlotPlan.status(primary(FEED.withConfirmedFlushLsn(new Lsn(950))).get());
    private static final ClusterStatus WITHOUT = SlotPlan.status(primary().get());
    private static final SlotChange DROP = new SlotChange.Drop("feed");
    private static final SlotChange RESERVE = new SlotChange.CreatePlaceholder("feed");

    @Test
    void theLeaderPublishesAndMarksOnlyThoseThatKumkiCopies() {
        Situation s =
                primary(
                                FEED,
                                FEED.withName("pg_16394_sync_16384_7412345678901234567"),
                                FEED.withName("citus_shard_move_slot_1_10"),
                                FEED.withName("keepme"),
                                FEED.withName("being_created").withConfirmedFlushLsn(Lsn.ZERO),
                                FEED.withName("of_postgresql").withSync(Slot.Sync.FAILOVER))
                        .get();
        assertThat(SlotPlan.status(s).unlistedSlots())
                .containsExactly(
                        Map.entry("feed", new ClusterStatus.LogicalSlot("app", "pgoutput")));
        assertThat(SlotPlan.status(s).slots()).containsEntry("feed", new Lsn(900));
        assertThat(SlotMarks.due(s)).containsExactly(Map.entry("feed", Mark.LOGICAL));
    }

    @Test
    void aSlotThatAnotherAgentMadeForAMemberIsMarked() {
        Slot member = Situations.physicalSlot("n3", false, new Lsn(900), false, "reserved");
        assertThat(
                        SlotMarks.due(
                                follower(member, member.withName("barman"), FEED)
                                        .status(WITH)
                                        .get()))
                .containsExactly(Map.entry("n3", Mark.PHYSICAL));
    }

    @Test
    void aStandbyThatMayLeadOccupiesTheNameAtOnce() {
        assertThat(SlotPlan.changes(follower().status(WITH).get())).contains(RESERVE);
        assertThat(SlotPlan.changes(follower(PLACEHOLDER).status(WITH).get()))
                .doesNotContain(RESERVE, DROP);
        assertThat(
                        SlotPlan.changes(
                                follower().status(WITH).tagged(Map.of("nofailover", true)).get()))
                .doesNotContain(RESERVE);
    }

    @Test
    void standbysCopyASlotThatLastsOneAfterTheOther() {
        assertThat(LogicalSlots.missing(later(follower(PLACEHOLDER), 19, WITH))).isEmpty();
        assertThat(LogicalSlots.missing(later(follower(PLACEHOLDER), 20, WITH)))
                .containsOnlyKeys("feed");
        assertThat(LogicalSlots.missing(later(follower(COPY), 20, WITH))).isEmpty();
        assertThat(LogicalSlots.missing(later(follower().named("n3").held("n1"), 44, WITH)))
                .isEmpty();
        assertThat(LogicalSlots.missing(later(follower().named("n3").held("n1"), 45, WITH)))
                .containsOnlyKeys("feed");
        Situations beside = follower().change("n3", n3 -> FollowingTest.inState(n3, "starting"));
        assertThat(LogicalSlots.missing(later(beside, 45, WITH))).isEmpty();
    }

    @Test
    void aSlotThatCouldNotBeCopiedForLongIsTriedEachMinute() {
        OptionalLong tried = OptionalLong.of(Situations.NOW + Duration.ofHours(1).toNanos());
        Supplier<Situations> given =
                () -> follower().memory(m -> m.inSlots(it -> it.withCopyAgainNanos(tried)));
        assertThat(LogicalSlots.missing(later(given.get(), 3659, WITH))).isEmpty();
        assertThat(LogicalSlots.missing(later(given.get(), 3660, WITH))).containsOnlyKeys("feed");
    }

    @Test
    void onlyACopyIsAdvanced() {
        SlotChange advance = new SlotChange.AdvanceLogical("feed", "app", new Lsn(950));
        assertThat(SlotPlan.changes(later(follower(COPY), 3600, WITH)))
                .contains(advance)
                .doesNotContain(DROP);
        assertThat(SlotPlan.changes(later(follower(FEED), 3600, WITH)))
                .doesNotContain(advance, DROP);
    }

    @Test
    void aCopyGoesWithItsOriginal() {
        assertThat(SlotPlan.changes(later(follower(COPY), 1, WITHOUT))).contains(DROP);
        assertThat(SlotPlan.changes(later(follower(PLACEHOLDER), 1, WITHOUT))).contains(DROP);
        assertThat(SlotPlan.changes(later(follower(FEED), 3600, WITHOUT)))
                .as("a user's")
                .doesNotContain(DROP);
    }

    @Test
    void underALeaderThatNeverPublishedItACopyStaysForHalfAnHour() {
        assertThat(SlotPlan.changes(later(follower(COPY), 1799, ofFormer(WITHOUT))))
                .doesNotContain(DROP);
        assertThat(SlotPlan.changes(later(follower(COPY), 1800, ofFormer(WITHOUT)))).contains(DROP);
    }

    @Test
    void aPromotedCopyIsNeverDropped() {
        assertThat(SlotPlan.changes(later(primary(COPY), 3600, ClusterStatus.NONE)))
                .doesNotContain(DROP);
    }

    @Test
    void aCopyThatKeepsMoreWalThanIsFreeGoesAndIsNotMadeAgain() {
        assertThat(SlotPlan.changes(withFree(later(follower(COPY), 60, WITH), 200)))
                .doesNotContain(DROP);
        assertThat(SlotPlan.changes(withFree(later(follower(COPY), 60, WITH), 199))).contains(DROP);
        assertThat(LogicalSlots.missing(withFree(later(follower(), 60, WITH), 199))).isEmpty();
    }

    @Test
    void aNewLeaderWithoutACopyReportsTheLossUntilItsPlaceholderIsDropped() {
        Situation bare = primary().status(ofFormer(WITH)).get();
        ClusterStatus lost = SlotPlan.status(bare);
        assertThat(SlotPlan.changes(bare))
                .contains(RESERVE, new SlotChange.Lost("feed", new Lsn(950), new Lsn(1000)));
        assertThat(lost.lostSlots()).containsExactly(Map.entry("feed", new Lsn(950)));
        assertThat(SlotPlan.status(primary(PLACEHOLDER).status(lost).get())).isEqualTo(lost);
        assertThat(SlotPlan.changes(later(follower(COPY), 3600, lost)))
                .as("the former primary's")
                .doesNotContain(DROP);
        assertThat(SlotPlan.status(primary().status(lost).get())).isEqualTo(WITHOUT);
        assertThat(SlotPlan.changes(primary().status(WITH).get()))
                .as("dropped by its user")
                .doesNotContain(RESERVE);
    }

    /** The member has seen the slot published, and sees this status some seconds later. */
    private static Situation later(Situations given, int seconds, ClusterStatus status) {
        SlotsMemory first = IdleSlots.observe(given.status(WITH).get());
        Situation now =
                given.memory(memory -> memory.withSlots(first))
                        .status(status)
                        .at(Situations.NOW + Duration.ofSeconds(seconds).toNanos())
                        .get();
        return now.withMemory(now.memory().withSlots(IdleSlots.observe(now)));
    }

    private static Situation withFree(Situation s, long bytes) {
        Optional<Volumes.Volume> volume =
                Optional.of(new Volumes.Volume(bytes, 10_000, Optional.empty()));
        return s.withServer(
                s.server()
                        .withHealth(
                                s.server()
                                        .health()
                                        .withVolumes(
                                                new Volumes(volume, volume, Optional.empty()))));
    }

    private static ClusterStatus ofFormer(ClusterStatus status) {
        return status.withWriter(
                Optional.of(new ClusterStatus.Writer(new MemberName("n3"), "1", 1)));
    }

    private static Situations primary(Slot... slots) {
        return leader().answers(
                        new LocalServer.Answer.Primary(
                                Situations.INFO, 2, new Lsn(1000), List.of(slots)));
    }

    private static Situations follower(Slot... slots) {
        return standby().answers(standbyAnswer(1000, true, slots));
    }
}
