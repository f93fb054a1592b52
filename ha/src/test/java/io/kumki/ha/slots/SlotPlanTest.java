package io.kumki.ha.slots;

import static io.kumki.ha.Situations.leader;
import static io.kumki.ha.Situations.standby;
import static io.kumki.ha.Situations.standbyAnswer;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SlotNames;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.Situations;
import io.kumki.ha.history.FollowingTest;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Slot;
import io.kumki.ha.model.LocalServer.SyncSetting;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.SlotChange;
import io.kumki.ha.model.SlotUse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which slots a server has for the others. */
@Timeout(10)
class SlotPlanTest {

    private static final Slot N1 = slot("n1", false, 900, false, "reserved");
    private static final Slot N3 = slot("n3", false, 900, false, "reserved");

    @Test
    void oneForEachOtherMember() {
        assertThat(on(standby()))
                .containsExactly(new SlotChange.Create("n1"), new SlotChange.Create("n3"));
    }

    @Test
    void noneOfNobodyIsKeptUnlessConfiguredUsedOrPaused() {
        Slot strange = slot("strange", false, 900, false, "").withMark(Slot.Mark.PHYSICAL);
        Slot kept = slot("keepme", false, 900, false, "");
        Slot used = slot("used", true, 900, false, "");
        assertThat(afterHalfAnHour(standby(), 900, N1, N3, strange, kept, used))
                .containsExactly(new SlotChange.Drop("strange"));
        assertThat(afterHalfAnHour(standby(), 800, N1, N3, strange, kept, used))
                .as("somebody moved it")
                .isEmpty();
        assertThat(on(standby(), N1, N3, strange, kept, used)).as("just made").isEmpty();
        assertThat(afterHalfAnHour(standby().paused(), 900, N1, N3, strange, kept, used)).isEmpty();
    }

    /** Such as the one of a subscription: its consumer would have to copy all data again. */
    @Test
    void aSlotThatAUserMadeIsOnlyReported() {
        Slot feed = logical("feed");
        assertThat(afterHalfAnHour(leader(), 900, N3, feed))
                .hasAtLeastOneElementOfType(SlotChange.Report.class)
                .doesNotHaveAnyElementsOfTypes(SlotChange.Drop.class);
        assertThat(
                        afterHalfAnHour(
                                standby(),
                                900,
                                N1,
                                N3,
                                feed,
                                slot("barman", false, 900, false, "")))
                .hasSize(2)
                .hasOnlyElementsOfType(SlotChange.Report.class);
    }

    /** Its own connection holds it, though PostgreSQL calls the slot inactive. */
    @Test
    void aTablesSlotIsInUseWhileItsFirstCopyIsMade() {
        Slot table = logical("pg_16394_sync_16384_7412345678901234567");
        Situation s = withSlots(standby(), List.of(table)).get();
        assertThat(IdleSlots.refresh(s).idle()).containsOnlyKeys(table.name());
        var copies =
                new LocalServer.Sender(
                        "app",
                        table.name(),
                        Optional.empty(),
                        "startup",
                        "async",
                        0,
                        Lsn.ZERO,
                        Lsn.ZERO,
                        Lsn.ZERO,
                        "");
        var info =
                new LocalServer.ServerInfo(
                        "2026-01-01",
                        150004,
                        List.of(copies),
                        SyncSetting.NONE,
                        "",
                        Optional.empty());
        var primary = new LocalServer.Answer.Primary(info, 2, new Lsn(1000), List.of(table));
        assertThat(IdleSlots.refresh(leader().answers(primary).get()).idle()).isEmpty();
    }

    @Test
    void anAbsentMembersSlotStaysWhileTheLeaderRetainsIt() {
        Situations retained =
                standby()
                        .without("n3")
                        .status(
                                new ClusterStatus(
                                        Optional.empty(), new TreeMap<>(), List.of("n3", "n2")));
        assertThat(on(retained, N1, N3)).isEmpty();
        assertThat(on(standby().without("n3"), N1, N3)).containsExactly(new SlotChange.Drop("n3"));
    }

    /** Its member key may end with its lead; what it published as the leader names it as well. */
    @Test
    void theFormerLeadersSlotStaysThoughItsMemberKeyIsGone() {
        Situations former = leader();
        var stamps = SlotPlan.seen(former.get());
        ClusterStatus published =
                SlotPlan.status(
                        former.memory(m -> m.inSlots(it -> it.withSeenNanos(stamps))).get());
        var heir = new LocalServer.Answer.Primary(Situations.INFO, 3, new Lsn(1000), List.of(N1));
        SlotUse wasMembers = new SlotUse(new TreeSet<>(Set.of("n1")), new TreeMap<>());
        Situations promoted =
                leader().named("n2")
                        .without("n1")
                        .answers(heir)
                        .memory(m -> m.inSlots(it -> it.withUse(wasMembers)));
        SlotChange drop = new SlotChange.Drop("n1");
        Situations free = standby().without("n1").vacant();
        assertThat(on(free, N1, N3)).as("nothing published").contains(drop);
        assertThat(on(free.status(published), N1, N3)).doesNotContain(drop);
        assertThat(SlotPlan.changes(promoted.get())).as("nothing published").contains(drop);
        assertThat(SlotPlan.changes(promoted.status(published).get())).doesNotContain(drop);
    }

    @Test
    void aSlotByTheNameThatPostgresqlTakesIsItsMembersAndNoneIsForItself() {
        Situations given = standby().member("Node-B.dc2", "replica", Tags.NONE);
        assertThat(on(given, N1, N3, slot("node_b_dc2", false, 900, false, "reserved"))).isEmpty();
        Situations itself =
                leader().member("Node-B.dc2", "primary", Tags.NONE)
                        .named("Node-B.dc2")
                        .status(
                                new ClusterStatus(
                                        Optional.empty(), new TreeMap<>(), List.of("node_b_dc2")));
        assertThat(SlotPlan.changes(itself.get()))
                .contains(new SlotChange.Create("n2"))
                .doesNotContain(new SlotChange.Create("node_b_dc2"));
    }

    @Test
    void aLostSlotIsMadeAnewButNotInPause() {
        Slot lost = slot("n3", false, 900, false, "lost");
        assertThat(on(standby(), N1, lost))
                .containsExactly(new SlotChange.Drop("n3"), new SlotChange.Create("n3"));
        assertThat(on(standby().paused(), N1, lost)).isEmpty();
    }

    @Test
    void idleSlotsOfAStandbyHoldBackNeitherVacuumNorStandStill() {
        assertThat(on(standby(), N1, slot("n3", false, 900, true, "reserved")))
                .containsExactly(new SlotChange.Drop("n3"));
        assertThat(on(standby(), N1, slot("n3", false, 0, false, "")))
                .containsExactly(new SlotChange.Drop("n3"));
    }

    /** It is away for a moment only: dropped, its slot would begin where the log is by then. */
    @Test
    void aSlotOfTheOwnCascadeIsKeptWithItsXmin() {
        Tags fromN2 = Tags.of(Map.of("replicatefrom", "n2"));
        Situations cascade = standby().member("n3", "replica", fromN2);
        assertThat(on(cascade, N1, slot("n3", false, 1000, true, "reserved"))).isEmpty();
        assertThat(on(cascade.without("n3"), N1, slot("n3", false, 900, true, "reserved")))
                .containsExactly(new SlotChange.Drop("n3"));
    }

    @Test
    void anIdleSlotFollowsThePublishedPositionButNeverBeyondTheOwnReplay() {
        assertThat(on(standby().status(positions(950)), N1, N3))
                .containsExactly(new SlotChange.Advance("n3", new Lsn(950)));
        assertThat(on(standby().status(positions(2000)), N1, N3))
                .containsExactly(new SlotChange.Advance("n3", new Lsn(1000)));
        assertThat(on(standby().status(positions(900)), N1, N3)).isEmpty();
    }

    @Test
    void theLeaderKeepsASlotForACascadeWhoseUpstreamIsGone() {
        Tags fromNowhere = Tags.of(Map.of("replicatefrom", "n9"));
        Situations given = leader().set("member_slots_ttl", 0).member("n3", "replica", fromNowhere);
        assertThat(SlotPlan.changes(given.get())).contains(new SlotChange.Create("n3"));
        Tags fromN2 = Tags.of(Map.of("replicatefrom", "n2"));
        Situations cascade = leader().set("member_slots_ttl", 0).member("n3", "replica", fromN2);
        assertThat(SlotPlan.changes(cascade.get())).doesNotContain(new SlotChange.Create("n3"));
    }

    @Test
    void theLeaderKeepsASlotForACascadeWhoseUpstreamIsDown() {
        Tags fromN2 = Tags.of(Map.of("replicatefrom", "n2"));
        Situations given =
                leader().set("member_slots_ttl", 0)
                        .member("n3", "replica", fromN2)
                        .change("n2", n2 -> FollowingTest.inState(n2, "crashed"));
        assertThat(SlotPlan.changes(given.get())).contains(new SlotChange.Create("n3"));
    }

    @Test
    void theLeadersIdleSlotFollowsTheCascadeThatUsesAnotherSoItPinsNoWal() {
        Tags fromN2 = Tags.of(Map.of("replicatefrom", "n2"));
        Slot n2 = slot("n2", true, 900, false, "reserved");
        var primary =
                new LocalServer.Answer.Primary(Situations.INFO, 2, new Lsn(5000), List.of(n2, N3));
        Situations given = leader().answers(primary).member("n3", "replica", fromN2);
        assertThat(SlotPlan.changes(given.get()))
                .containsExactly(new SlotChange.Advance("n3", new Lsn(1000)));
        assertThat(SlotPlan.changes(leader().answers(primary).get())).isEmpty();
    }

    @Test
    void theLeadersIdleSlotOfACascadeHoldsBackNoVacuumButThatOfItsOwnStandbyMay() {
        Tags fromN2 = Tags.of(Map.of("replicatefrom", "n2"));
        Slot n2 = slot("n2", false, 900, true, "reserved");
        for (Slot idle :
                List.of(
                        slot("n3", false, 900, true, "reserved"),
                        slot("n3", false, 0, false, "reserved"))) {
            var primary =
                    new LocalServer.Answer.Primary(
                            Situations.INFO, 2, new Lsn(5000), List.of(n2, idle));
            assertThat(
                            SlotPlan.changes(
                                    leader().answers(primary)
                                            .member("n3", "replica", fromN2)
                                            .get()))
                    .containsExactly(new SlotChange.Drop("n3"));
            assertThat(SlotPlan.changes(leader().answers(primary).get()))
                    .doesNotContain(new SlotChange.Drop("n2"), new SlotChange.Drop("n3"));
        }
    }

    @Test
    void membersThatShareASlotAreReportedAndItIsKeptForThem() {
        Situations shared =
                leader().member("a-b", "replica", Tags.NONE).member("A.b", "replica", Tags.NONE);
        assertThat(SlotPlan.changes(shared.get()))
                .contains(new SlotChange.Create("a_b"))
                .filteredOn(SlotChange.Report.class::isInstance)
                .singleElement()
                .satisfies(report ->
                        assertThat(report.toString())
                                .contains("a_b", "members A.b, a-b have", "rename"));
        Tags silent = Tags.of(Map.of("nostream", true));
        Situations one = leader().member("a-b", "replica", Tags.NONE).member("a.b", "r", silent);
        assertThat(SlotPlan.changes(one.get()))
                .doesNotHaveAnyElementsOfTypes(SlotChange.Report.class);
    }

    @ParameterizedTest
    @CsvSource({
        "node-1.dc2, node_1_dc2",
        "Node_B, node_b",
        "a b, au0032b",
        "\u00e9, u0233",
        "\ud83d\ude00, u128512",
        "n1234567890123456789012345678901234567890123456789012345678901234, n12345678901234567890123456789012345678901234567890123456789012",
    })
    void aSlotsNameIsMadeOfTheMembersAsThePeersDo(String member, String slot) {
        assertThat(SlotNames.of(new MemberName(member))).isEqualTo(slot);
    }

    /** In a turn after one in which these slots had an owner, if they are members'. */
    private static List<SlotChange> on(Situations given, Slot... slots) {
        SlotUse before =
                IdleSlots.refresh(standby().answers(standbyAnswer(1000, true, slots)).get());
        return SlotPlan.changes(
                given.memory(m -> m.inSlots(it -> it.withUse(before)))
                        .answers(standbyAnswer(1000, true, slots))
                        .get());
    }

    /**
     * @param strangesPosition where the slots that nobody owns stood half an hour ago
     */
    private static List<SlotChange> afterHalfAnHour(
            Situations given, long strangesPosition, Slot... slots) {
        List<Slot> before = new ArrayList<>();
        for (Slot slot : slots) {
            before.add(
                    slot.name().equals("strange")
                            ? slot("strange", false, strangesPosition, false, "")
                            : slot);
        }
        SlotUse then = IdleSlots.refresh(withSlots(given, before).get());
        Situation now =
                withSlots(given, List.of(slots))
                        .memory(m -> m.inSlots(it -> it.withUse(then)))
                        .at(Situations.NOW + Duration.ofMinutes(30).toNanos())
                        .get();
        return SlotPlan.changes(
                now.withMemory(now.memory().inSlots(it -> it.withUse(IdleSlots.refresh(now)))));
    }

    private static Situations withSlots(Situations given, List<Slot> slots) {
        return given.get().iHoldKey()
                ? given.answers(
                        new LocalServer.Answer.Primary(Situations.INFO, 2, new Lsn(1000), slots))
                : given.answers(standbyAnswer(1000, true, slots.toArray(Slot[]::new)));
    }

    private static Slot logical(String name) {
        return new Slot(
                name,
                true,
                "app",
                "pgoutput",
                false,
                new Lsn(800),
                new Lsn(900),
                false,
                "reserved",
                Slot.Sync.NONE,
                Slot.Mark.NONE);
    }

    private static ClusterStatus positions(long n3) {
        TreeMap<String, Lsn> slots = new TreeMap<>();
        slots.put("n3", new Lsn(n3));
        return new ClusterStatus(Optional.empty(), slots, List.of());
    }

    private static Slot slot(
            String name, boolean active, long restart, boolean xmin, String walStatus) {
        return Situations.physicalSlot(name, active, new Lsn(restart), xmin, walStatus);
    }
}
