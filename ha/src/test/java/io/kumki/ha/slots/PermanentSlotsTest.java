package io.kumki.ha.slots;

import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.standby;
import static io.kumki.ha.Situations.standbyAnswer;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.AfterOperation;
import io.kumki.ha.Rules;
import io.kumki.ha.Situations;
import io.kumki.ha.model.IgnoredSlot;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Slot;
import io.kumki.ha.model.Memory;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperationOutcome;
import io.kumki.ha.model.PermanentSlot.Logical;
import io.kumki.ha.model.PermanentSlot.Physical;
import io.kumki.ha.model.PermanentSlot.Where;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.SlotChange;
import io.kumki.ha.model.SlotUse;
import io.kumki.ha.model.SlotsMemory;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Upstream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Slots that the configuration asks for, and those it says are somebody else's. */
@Timeout(10)
class PermanentSlotsTest {

    private static final Slot N1 =
            Situations.physicalSlot("n1", false, new Lsn(900), false, "reserved");
    private static final Slot N2 =
            Situations.physicalSlot("n2", true, new Lsn(900), false, "reserved");
    private static final Slot N3 =
            Situations.physicalSlot("n3", false, new Lsn(900), false, "reserved");
    private static final Logical APP = new Logical("app", "pgoutput");
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    @Test
    void aPhysicalOneIsEverywhereWhereTheMemberMayLead() {
        Physical everywhere = new Physical(Where.ANY);
        SlotChange create = new SlotChange.Create("backup");
        assertThat(onStandby(standby().permanent("backup", everywhere))).contains(create);
        assertThat(onPrimary(leader().permanent("backup", everywhere))).contains(create);
        assertThat(onStandby(standby().permanent("n2", everywhere)))
                .as("its own name")
                .containsExactly(new SlotChange.Create("n1"), new SlotChange.Create("n3"));
        assertThat(
                        onStandby(
                                standby()
                                        .tagged(Map.of("nofailover", true))
                                        .permanent("backup", everywhere)))
                .doesNotContain(create);
        assertThat(onPrimary(leader().permanent("backup", new Physical(Where.STANDBY_CLUSTER))))
                .as("for standby clusters only")
                .doesNotContain(create);
    }

    @Test
    void aSlotIsIgnoredOnlyIfAllThatIsGivenMatches() {
        Slot other = logical("other", "app", "test_decoding", 900);
        assertThat(
                        onPrimary(
                                wasOurs(leader(), "other")
                                        .ignoring(ignored("", "logical", "app", "")),
                                N2,
                                N3,
                                other))
                .isEmpty();
        assertThat(
                        onPrimary(
                                wasOurs(leader(), "other")
                                        .ignoring(ignored("other", "logical", "app", "pgoutput")),
                                N2,
                                N3,
                                other))
                .containsExactly(new SlotChange.Drop("other"));
        assertThat(
                        onPrimary(
                                wasOurs(leader(), "other")
                                        .ignoring(ignored("other", "physical", "", "")),
                                N2,
                                N3,
                                other))
                .containsExactly(new SlotChange.Drop("other"));
        Slot citus = logical("citus_shard_move_slot_1_10", "app", "pgoutput", 900);
        assertThat(onPrimary(leader(), N2, N3, citus)).isEmpty();
    }

    @Test
    void theLeaderCreatesALogicalOneAndReplacesOneOfAnotherDefinition() {
        Situations given = leader().permanent("feed", APP);
        SlotChange create = new SlotChange.CreateLogical("feed", "app", "pgoutput");
        assertThat(onPrimary(given, N2, N3)).containsExactly(create);
        assertThat(onPrimary(given, N2, N3, logical("feed", "app", "pgoutput", 900))).isEmpty();
        assertThat(onPrimary(given, N2, N3, logical("feed", "app", "test_decoding", 900)))
                .containsExactly(new SlotChange.Drop("feed"), create);
    }

    @Test
    void aStandbyAdvancesALogicalOneToWhatWasConfirmedButNeverBeyondItsReplay() {
        Slot feed = logical("feed", "app", "pgoutput", 900);
        assertThat(onStandby(standby().permanent("feed", APP).status(at(950)), N1, N3, feed))
                .contains(new SlotChange.AdvanceLogical("feed", "app", new Lsn(950)));
        assertThat(onStandby(standby().permanent("feed", APP).status(at(5000)), N1, N3, feed))
                .contains(new SlotChange.AdvanceLogical("feed", "app", new Lsn(1000)));
        assertThat(onStandby(standby().permanent("feed", APP).status(at(900)), N1, N3, feed))
                .noneMatch(SlotChange.AdvanceLogical.class::isInstance)
                .anyMatch(SlotChange.Verify.class::isInstance);
    }

    @Test
    void aSlotWhoseDatabaseWasRenamedStaysAndIsLost() {
        Situations given = leader().permanent("feed", APP);
        SlotChange lost = new SlotChange.Lost("feed", new Lsn(900), new Lsn(1000));
        Slot renamed = logical("feed", "other", "pgoutput", 900);

        assertThat(onPrimary(given, N2, N3, logical("feed", "kumki_old_1_app", "pgoutput", 900)))
                .containsExactly(lost);
        assertThat(onPrimary(given, N2, N3, renamed))
                .as("the definition has changed")
                .contains(new SlotChange.Drop("feed"));
        assertThat(onPrimary(given, N2, N3, logical("feed", "app", "pgoutput", 900))).isEmpty();
        SlotsMemory seen = IdleSlots.observe(given.get());
        assertThat(onPrimary(given.memory(m -> m.withSlots(seen)), N2, N3, renamed))
                .containsExactly(lost);
    }

    @Test
    void aStandbyCopiesWhatThePrimaryHasAndNothingElse() {
        assertThat(copies(standby().permanent("feed", APP).status(at(950)))).isTrue();
        assertThat(copies(standby().permanent("feed", APP))).as("not published").isFalse();
        assertThat(copies(standby().permanent("feed", APP).status(at(950)).paused())).isFalse();
        assertThat(
                        copies(
                                standby()
                                        .permanent("feed", APP)
                                        .status(at(950))
                                        .tagged(Map.of("nofailover", true))))
                .isFalse();
        assertThat(
                        copies(
                                standby().permanent("feed", APP).status(at(950)),
                                logical("feed", "app", "pgoutput", 900)))
                .isFalse();
    }

    /** A copy that is invalidated here again and again would restart the server each turn. */
    @Test
    void aStandbyDropsAnInvalidatedCopyAndCopiesItAnewOnlyAfterAPause() {
        Slot dead = lost("feed");
        Situations wanted = standby().permanent("feed", APP).status(at(950));
        assertThat(onStandby(wanted, N1, N3, dead)).containsExactly(new SlotChange.Drop("feed"));
        assertThat(copies(wanted)).isTrue();
        Upstream primary = new Upstream(Optional.empty(), "n1", 5432, "postgres", Optional.empty());
        Operation copy =
                new Operation.CopySlots(
                        primary, new TreeMap<>(Map.of("feed", APP)), StandbyTarget.NOBODY);
        for (OperationOutcome outcome :
                List.of(new OperationOutcome.Done(""), new OperationOutcome.Failed("refused"))) {
            Memory after =
                    AfterOperation.of(
                            Memory.FRESH,
                            new Situation.Ongoing(copy, Situations.NOW, Optional.empty()),
                            outcome,
                            Duration.ofSeconds(30),
                            Situations.NOW);
            wanted.memory(_ -> after);
            assertThat(copies(wanted.at(Situations.NOW + SECOND * 29))).isFalse();
            assertThat(copies(wanted.at(Situations.NOW + SECOND * 60))).isTrue();
        }
    }

    /** PostgreSQL would let the consumer go on with a new one, behind the gap. */
    @Test
    void theLeaderMakesNoLogicalSlotAnewWhoseConsumerWouldMissChanges() {
        Situations wanted = leader().permanent("feed", APP);
        SlotChange create = new SlotChange.CreateLogical("feed", "app", "pgoutput");
        assertThat(onPrimary(wanted, N2, N3, lost("feed")))
                .as("its WAL is gone")
                .containsExactly(new SlotChange.Lost("feed", new Lsn(940), new Lsn(1000)));

        Situations failedOver = leader().permanent("feed", APP).status(at(950));
        SlotChange missing = new SlotChange.Lost("feed", new Lsn(950), new Lsn(1000));
        assertThat(onPrimary(failedOver, N2, N3)).as("it wasn't copied").containsExactly(missing);
        ClusterStatus published = SlotPlan.status(failedOver.get());
        assertThat(published.slots()).doesNotContainKey("feed");
        assertThat(onPrimary(failedOver.status(published), N2, N3))
                .as("later turns")
                .containsExactly(missing);

        ClusterStatus without = SlotPlan.status(leader().status(published).get());
        assertThat(onPrimary(leader().permanent("feed", APP).status(without), N2, N3))
                .as("taken out of the configuration and put back")
                .containsExactly(create);
    }

    @Test
    void aLeaderThatCannotServeALogicalSlotRemembersItsConsumer() {
        Situations standbyLeader =
                standby().named("n1").set("standby_cluster", Map.of("host", "remote"));
        for (Situations between :
                List.of(standbyLeader, leader().tagged(Map.of("nofailover", true)))) {
            ClusterStatus published =
                    SlotPlan.status(between.permanent("feed", APP).status(at(950)).get());

            assertThat(onPrimary(leader().permanent("feed", APP).status(published), N2, N3))
                    .containsExactly(new SlotChange.Lost("feed", new Lsn(950), new Lsn(1000)));
        }
    }

    @Test
    void aWorkingLogicalSlotIsNotLostBecauseTheLeaderIsTaggedNofailover() {
        Situations tagged =
                leader().tagged(Map.of("nofailover", true))
                        .permanent("feed", APP)
                        .status(at(950))
                        .answers(
                                new LocalServer.Answer.Primary(
                                        Situations.INFO,
                                        2,
                                        Situations.POSITION,
                                        List.of(logical("feed", "app", "pgoutput", 960))));

        assertThat(SlotPlan.status(tagged.get()).lostSlots()).isEmpty();
        assertThat(SlotPlan.status(tagged.get()).slots()).containsKey("feed");
    }

    private static Slot lost(String name) {
        return new Slot(
                name,
                true,
                "app",
                "pgoutput",
                false,
                new Lsn(800),
                new Lsn(940),
                false,
                "lost",
                Slot.Sync.NONE,
                Slot.Mark.NONE);
    }

    @Test
    void aLogicalSlotThatLeftTheConfigurationIsDroppedSoThatItPinsNothing() {
        Slot old = logical("old", "app", "pgoutput", 900);
        SlotChange drop = new SlotChange.Drop("old");
        assertThat(onStandby(wasOurs(standby(), "old"), N1, N3, old)).containsExactly(drop);
        assertThat(onPrimary(wasOurs(leader(), "old"), N2, N3, old)).containsExactly(drop);
        assertThat(onStandby(wasOurs(standby(), "old").paused(), N1, N3, old)).isEmpty();
    }

    @Test
    void aSlotOnASynchronisingStandbyGoesOnlyIfItBlocks() {
        Slot own = feed(Slot.Sync.UNSYNCED);

        assertThat(onStandby(standby(), N1, N3, own))
                .singleElement()
                .isInstanceOf(SlotChange.DropIfBlocking.class);
        assertThat(onStandby(standby().paused(), N1, N3, own)).isEmpty();
    }

    @Test
    void aFormerPrimarysFailoverSlotYieldsToTheLeadersWhateverProtectsIt() {
        Slot left = feed(Slot.Sync.FAILOVER);
        IgnoredSlot entry = ignored("feed", "", "", "");
        for (Situations given : List.of(standby(), standby().paused(), standby().ignoring(entry))) {
            assertThat(onStandby(given, N1, N3, left))
                    .singleElement()
                    .isInstanceOf(SlotChange.DropIfBlocking.class);
        }
        assertThat(onStandby(standby(), N1, N3, left.withActive(true))).isEmpty();
        assertThat(onStandby(standby().vacant(), N1, N3, left)).isEmpty();
    }

    @Test
    void theLastCopyOfAFailoverSlotGoesOnlyIfItIsLostOrFillsTheVolume() {
        Slot left = feed(Slot.Sync.FAILOVER);
        SlotChange drop = new SlotChange.Drop("feed");

        assertThat(onStandby(standby().walRoom(100), N1, N3, left)).doesNotContain(drop);
        assertThat(onStandby(standby().walRoom(99), N1, N3, left)).containsExactly(drop);
        assertThat(onStandby(standby().walRoom(99).paused(), N1, N3, left)).doesNotContain(drop);
        assertThat(onStandby(standby().paused(), N1, N3, left.withWalStatus("lost")))
                .containsExactly(drop);
    }

    @Test
    void aSlotWithTheFailoverOptionIsNeitherLostNorChanged() {
        assertThat(
                        onPrimary(
                                leader().permanent("feed", APP).status(at(950)),
                                N2,
                                N3,
                                feed(Slot.Sync.FAILOVER)))
                .isEmpty();
        assertThat(
                        onStandby(
                                standby().permanent("feed", APP).status(at(950)),
                                N1,
                                N3,
                                feed(Slot.Sync.SYNCED)))
                .isEmpty();
        assertThat(onPrimary(wasOurs(leader(), "feed"), N2, N3, feed(Slot.Sync.FAILOVER)))
                .isEmpty();
        assertThat(onStandby(wasOurs(standby(), "feed"), N1, N3, feed(Slot.Sync.SYNCED))).isEmpty();
    }

    private static Slot feed(Slot.Sync sync) {
        return new Slot(
                "feed",
                true,
                "app",
                "pgoutput",
                false,
                new Lsn(900),
                new Lsn(900),
                false,
                "reserved",
                sync,
                Slot.Mark.NONE);
    }

    @Test
    void aLogicalOneNamedLikeAMembersSlotIsNamedAndSkipped() {
        assertThat(onPrimary(leader().permanent("n3", APP), N2, N3))
                .singleElement()
                .isInstanceOfSatisfying(
                        SlotChange.Skip.class,
                        skip -> assertThat(skip.why()).contains("slots.n3").contains("member"));
    }

    @Test
    void theLeaderPublishesWhatItsConsumersConfirmed() {
        var answer =
                new LocalServer.Answer.Primary(
                        Situations.INFO,
                        2,
                        new Lsn(1000),
                        List.of(N2, N3, logical("feed", "app", "pgoutput", 940)));
        assertThat(SlotPlan.status(leader().answers(answer).permanent("feed", APP).get()).slots())
                .containsEntry("feed", new Lsn(940))
                .containsEntry("n3", new Lsn(900));
    }

    /** A standby copies what is published: a dead one would be copied again and again. */
    @Test
    void theLeaderPublishesNoSlotThatWasInvalidated() {
        Slot dead = lost("feed");
        var answer =
                new LocalServer.Answer.Primary(
                        Situations.INFO, 2, new Lsn(1000), List.of(N2, N3, dead));
        assertThat(SlotPlan.status(leader().answers(answer).permanent("feed", APP).get()).slots())
                .containsKey("n3")
                .doesNotContainKey("feed");
    }

    private static boolean copies(Situations given, Slot... slots) {
        Situation s = given.answers(standbyAnswer(1000, true, slots)).get();
        return Rules.decide(s).rule().equals("follower.copies-logical-slots");
    }

    /** A turn ago the slot was in the configuration. */
    private static Situations wasOurs(Situations given, String slot) {
        SlotUse before = new SlotUse(new TreeSet<>(Set.of(slot)), new TreeMap<>());
        return given.memory(m -> m.inSlots(it -> it.withUse(before)));
    }

    private static List<SlotChange> onStandby(Situations given, Slot... slots) {
        return SlotPlan.changes(given.answers(standbyAnswer(1000, true, slots)).get());
    }

    private static List<SlotChange> onPrimary(Situations given, Slot... slots) {
        var answer =
                new LocalServer.Answer.Primary(Situations.INFO, 2, new Lsn(1000), List.of(slots));
        return SlotPlan.changes(given.answers(answer).get());
    }

    private static ClusterStatus at(long feed) {
        TreeMap<String, Lsn> slots = new TreeMap<>();
        slots.put("feed", new Lsn(feed));
        return new ClusterStatus(Optional.empty(), slots, List.of());
    }

    private static IgnoredSlot ignored(String name, String type, String database, String plugin) {
        return new IgnoredSlot(given(name), given(type), given(database), given(plugin));
    }

    private static Optional<String> given(String text) {
        return Optional.of(text).filter(value -> !value.isEmpty());
    }

    private static Slot logical(String name, String database, String plugin, long confirmed) {
        return new Slot(
                name,
                true,
                database,
                plugin,
                false,
                new Lsn(800),
                new Lsn(confirmed),
                false,
                "reserved",
                Slot.Sync.NONE,
                Slot.Mark.NONE);
    }
}
