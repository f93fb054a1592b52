package io.kumki.ha.slots;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.SlotNames;
import io.kumki.ha.history.Following;
import io.kumki.ha.history.StandbyClusterData;
import io.kumki.ha.model.IgnoredSlot;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.PermanentSlot;
import io.kumki.ha.model.RemoteSeen;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.SlotChange;
import io.kumki.ha.model.SlotUse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Which slots this server should have, and what must change to get there.
 *
 * <p>Every server keeps the permanent slots and one for each other member, so that no WAL is
 * missing after a failover. A standby advances them to the leader's published positions, never past
 * its own replay. A slot is dropped with its owner. Ignored slots stay, and so does each slot that
 * a user has made, except a former primary's failover slots. {@link UnlistedSlots} has the rules
 * for the copies of users' slots.
 */
public final class SlotPlan {

    /** Slots that Citus manages itself, to move and split shards. */
    private static final Pattern OF_CITUS =
            Pattern.compile("citus_shard_(move|split)_slot(_(0|[1-9][0-9]*)){2,3}");

    private SlotPlan() {}

    public static List<SlotChange> changes(Situation s) {
        if (!s.self().slots().used() || s.cluster().config().isEmpty()) {
            return List.of();
        }
        SortedSet<String> wanted = wanted(s);
        SortedMap<String, PermanentSlot.Logical> logical = PermanentSlots.logical(s);
        List<SlotChange> changes = new ArrayList<>(PermanentSlots.conflicts(s));
        changes.addAll(shared(s));
        SortedMap<String, LocalServer.Slot> present = new TreeMap<>();
        SortedSet<String> dropped = new TreeSet<>();
        for (LocalServer.Slot slot : slots(s)) {
            present.put(slot.name(), slot);
            if (mustGo(s, slot, wanted, logical)) {
                dropped.add(slot.name());
                changes.add(new SlotChange.Drop(slot.name()));
                continue;
            }
            if (isLeftOver(s, slot)
                    || slot.sync() == LocalServer.Slot.Sync.UNSYNCED && !untouchable(s, slot)) {
                Following.leader(s.self(), s.cluster())
                        .ifPresent(primary ->
                                changes.add(new SlotChange.DropIfBlocking(slot.name(), primary)));
            }
            if (idleForLong(s, slot)) {
                changes.add(
                        new SlotChange.Report(
                                slot.name(),
                                "this slot has been unused for a long time and keeps WAL: start its consumer,"
                                        + " or drop it with pg_drop_replication_slot"));
            }
        }
        SortedMap<String, Member> cascading = cascading(s);
        for (String name : wanted) {
            LocalServer.Slot slot = present.get(name);
            boolean replaced =
                    slot != null && !s.paused() && !slot.active() && (lost(slot) || slot.logical());
            if (slot == null || replaced && !ignored(s, slot)) {
                changes.add(new SlotChange.Create(name));
            } else if (!lost(slot) && !dropped.contains(name)) {
                advance(s, slot, cascading).ifPresent(changes::add);
            }
        }
        logical.forEach(
                (name, slot) -> changes.addAll(LogicalSlots.change(s, name, slot, present)));
        changes.addAll(UnlistedSlots.changes(s, present));
        return List.copyOf(changes);
    }

    /** Two members can't use one slot at a time: the second one gets no stream. */
    private static List<SlotChange> shared(Situation s) {
        SortedMap<String, List<String>> members = new TreeMap<>();
        for (Member member : s.cluster().members().values()) {
            if (!member.tags().nostream()) {
                members.computeIfAbsent(SlotNames.of(member.name()), _ -> new ArrayList<>())
                        .add(member.name().value());
            }
        }
        List<SlotChange> reports = new ArrayList<>();
        members.forEach((slot, names) -> {
            if (names.size() > 1) {
                reports.add(
                        new SlotChange.Report(
                                slot,
                                "the members "
                                        + String.join(", ", names)
                                        + " have this one slot, and only one of them can stream with it:"
                                        + " rename all but one"));
            }
        });
        return reports;
    }

    /** Slots that have an owner: a member or the configuration. */
    static SortedSet<String> listed(Situation s) {
        SortedSet<String> listed = wanted(s);
        listed.addAll(PermanentSlots.logical(s).keySet());
        return listed;
    }

    /** Slots of all other members that stream, and of those that are away but retained. */
    private static SortedSet<String> wanted(Situation s) {
        SortedSet<String> wanted = new TreeSet<>();
        boolean keepsForAll =
                !s.settings().memberSlotsTtl().isZero() && !s.self().tags().nofailover();
        for (Member member : s.cluster().members().values()) {

            if (!member.name().equals(s.me())
                    && !member.tags().nostream()
                    && (keepsForAll
                            || member.tags().replicatefrom().filter(s.me()::equals).isPresent()
                            || s.iHoldKey() && !cascades(s, member))) {
                wanted.add(SlotNames.of(member.name()));
            }
        }
        if (keepsForAll) {
            wanted.addAll(s.cluster().status().retainSlots());
        }
        wanted.removeAll(PermanentSlots.logical(s).keySet());
        wanted.addAll(PermanentSlots.physical(s));
        wanted.remove(SlotNames.of(s.me()));
        s.cluster()
                .upgrade()
                .filter(last -> !last.walIsKept(s.cluster().status()))
                .flatMap(MajorUpgrade::waitingReserve)
                .ifPresent(reserve -> wanted.remove(SlotNames.of(reserve)));
        return wanted;
    }

    /** Whether the slot has no owner, is unusable, or retains something needlessly. */
    private static boolean mustGo(
            Situation s,
            LocalServer.Slot slot,
            SortedSet<String> wanted,
            SortedMap<String, PermanentSlot.Logical> logical) {
        if (isLeftOver(s, slot)) {
            // it may be the last copy of its consumer's position, so only its harm counts here
            return lost(slot) || !untouchable(s, slot) && UnlistedSlots.keepsTooMuchWal(s, slot);
        }
        if (untouchable(s, slot) || slot.sync() == LocalServer.Slot.Sync.FAILOVER && !lost(slot)) {
            return false;
        }
        PermanentSlot.Logical definition = logical.get(slot.name());
        if (definition == null && !wanted.contains(slot.name())) {
            return ownerless(s, slot);
        }
        if (slot.logical()) {
            return definition == null
                    || !definition.matches(slot)
                            && !LogicalSlots.databaseWasRenamed(s, slot, definition)
                    || lost(slot) && !leads(s); // there its consumer gets the right error
        }
        boolean harms = slot.xmin() || slot.restartLsn().isZero();
        return definition != null || lost(slot) || harms && usedElsewhere(s, slot);
    }

    /**
     * Whether it is a failover slot from this standby's time as the primary. While the leader has
     * one of that name, it makes every synchronisation fail, also one by hand. So neither
     * maintenance mode nor {@code ignore_slots} keeps it then.
     */
    private static boolean isLeftOver(Situation s, LocalServer.Slot slot) {
        return slot.sync() == LocalServer.Slot.Sync.FAILOVER
                && s.server().standby()
                && s.otherLeads()
                && !IdleSlots.inUse(s, slot);
    }

    private static boolean untouchable(Situation s, LocalServer.Slot slot) {
        return IdleSlots.inUse(s, slot)
                || s.paused()
                || ignored(s, slot)
                || slot.sync() == LocalServer.Slot.Sync.SYNCED;
    }

    private static boolean ownerless(Situation s, LocalServer.Slot slot) {
        return s.memory().slots().use().owned().contains(slot.name())
                || switch (slot.mark()) {
                    case NONE -> false;
                    case PHYSICAL -> idle(s, slot);
                    case LOGICAL, PLACEHOLDER ->
                            s.server().standby()
                                    && UnlistedSlots.isObsolete(s, slot, idle(s, slot));
                };
    }

    private static boolean idleForLong(Situation s, LocalServer.Slot slot) {
        boolean ofUser = slot.mark() == LocalServer.Slot.Mark.NONE || slot.logical() && leads(s);
        return ofUser && !slot.restartLsn().isZero() && !untouchable(s, slot) && idle(s, slot);
    }

    private static boolean idle(Situation s, LocalServer.Slot slot) {
        SlotUse.Idle idle = s.memory().slots().use().idle().get(slot.name());
        return idle != null
                && s.since(idle.sinceNanos()).compareTo(s.settings().memberSlotsTtl()) >= 0;
    }

    private static boolean usedElsewhere(Situation s, LocalServer.Slot slot) {
        return s.otherLeads() && !feeds(s, slot)
                || leads(s) && cascading(s).containsKey(slot.name());
    }

    private static boolean leads(Situation s) {
        return s.iHoldKey() && s.server().primary();
    }

    static boolean ignored(Situation s, LocalServer.Slot slot) {
        for (IgnoredSlot ignored : s.self().slots().ignored()) {
            if (ignored.matches(slot)) {
                return true;
            }
        }
        return slot.name().startsWith("citus_") && OF_CITUS.matcher(slot.name()).matches();
    }

    static boolean lost(LocalServer.Slot slot) {
        return slot.walStatus().equals("lost");
    }

    /** Whether it streams from a standby instead of the leader. */
    private static boolean cascades(Situation s, Member member) {
        return Following.feeder(member.name(), member.tags(), s.cluster())
                .filter(feeder -> !s.cluster().leadership().heldBy(feeder.name()))
                .isPresent();
    }

    /**
     * An idle slot follows its member's position, so that it pins no WAL: as the leader sees it,
     * or, where the member streams from another standby, as the member itself publishes it.
     */
    private static Optional<SlotChange> advance(
            Situation s, LocalServer.Slot slot, SortedMap<String, Member> cascading) {
        if (slot.active() || slot.logical() || slot.restartLsn().isZero()) {
            return Optional.empty();
        }
        Lsn limit =
                switch (s.server().answer().orElse(null)) {
                    case LocalServer.Answer.Standby standby -> standby.replayedLsn();
                    case LocalServer.Answer.Primary primary ->
                            s.leads() ? primary.flushedLsn() : Lsn.ZERO;
                    case null -> Lsn.ZERO;
                };
        Lsn target =
                Optional.ofNullable(cascading.get(slot.name()))
                        .flatMap(member -> member.wal().location())
                        .orElse(Lsn.ZERO);
        if (!s.leads()) {
            target = target.max(s.cluster().status().slots().getOrDefault(slot.name(), Lsn.ZERO));
        }
        Lsn reachable = target.compareTo(limit) < 0 ? target : limit;
        return reachable.compareTo(slot.restartLsn()) > 0
                ? Optional.of(new SlotChange.Advance(slot.name(), reachable))
                : Optional.empty();
    }

    /** Whether the slot's member streams from this standby, or will again when it is back. */
    private static boolean feeds(Situation s, LocalServer.Slot slot) {
        return s.cluster().members().values().stream()
                .filter(member -> SlotNames.of(member.name()).equals(slot.name()))
                .filter(member -> !s.cluster().leadership().heldBy(member.name()))
                .flatMap(member ->
                        Following.feeder(member.name(), member.tags(), s.cluster()).stream())
                .anyMatch(feeder -> feeder.name().equals(s.me()));
    }

    /** The members that stream from another standby, by the name of their slot. */
    private static SortedMap<String, Member> cascading(Situation s) {
        SortedMap<String, Member> members = new TreeMap<>();
        for (Member member : s.cluster().members().values()) {
            if (cascades(s, member)) {
                members.putIfAbsent(SlotNames.of(member.name()), member);
            }
        }
        return members;
    }

    /**
     * What the leader publishes: its position, its members' slots, and the slots that must outlive
     * their members.
     */
    public static ClusterStatus status(Situation s) {
        SortedMap<String, Lsn> positions = new TreeMap<>();
        SortedMap<String, ClusterStatus.LogicalSlot> unlisted = new TreeMap<>();
        boolean ofMembers = !s.settings().memberSlotsTtl().isZero();
        if (s.self().slots().used()) {
            SortedSet<String> wanted = ofMembers ? wanted(s) : PermanentSlots.physical(s);
            SortedMap<String, PermanentSlot.Logical> logical = PermanentSlots.configuredLogical(s);
            for (LocalServer.Slot slot : slots(s)) {
                if (lost(slot) || slot.restartLsn().isZero()) {
                    continue;
                }
                PermanentSlot.Logical definition = logical.get(slot.name());
                if (definition != null && definition.matches(slot)) {
                    positions.put(slot.name(), slot.confirmedFlushLsn());
                } else if (!slot.logical() && wanted.contains(slot.name())) {
                    positions.put(slot.name(), slot.restartLsn());
                }
            }
            for (LocalServer.Slot slot : UnlistedSlots.served(s)) {
                positions.put(slot.name(), slot.confirmedFlushLsn());
                unlisted.put(
                        slot.name(), new ClusterStatus.LogicalSlot(slot.database(), slot.plugin()));
            }
            if (ofMembers || !s.self().slots().permanent().isEmpty()) {
                positions.put(SlotNames.of(s.me()), s.position());
            }
        }
        SortedMap<String, Lsn> lost = LogicalSlots.lost(s);
        lost.putAll(UnlistedSlots.lost(s));
        return new ClusterStatus(
                Optional.of(s.position()),
                positions,
                List.copyOf(s.memory().slots().seenNanos().keySet()),
                lost,
                remote(s),
                writer(s),
                s.self().site(),
                unlisted);
    }

    static Optional<ClusterStatus.Writer> writer(Situation s) {
        return s.server()
                .control()
                .filter(_ -> s.server().primary())
                .map(control ->
                        new ClusterStatus.Writer(s.me(), control.systemIdentifier(), s.timeline()));
    }

    private static Optional<String> remote(Situation s) {
        if (!s.followsRemote() || s.server().primary()) {
            return Optional.empty();
        }
        return s.memory()
                .history()
                .remoteSeen()
                .filter(RemoteSeen::proven)
                .flatMap(_ -> StandbyClusterData.address(s))
                .or(() -> s.cluster().status().remote());
    }

    /**
     * Stamps the slots of current members; those whose member is away for longer than the retention
     * are forgotten.
     */
    public static SortedMap<String, Long> seen(Situation s) {
        SortedMap<String, Long> seen = new TreeMap<>(s.memory().slots().seenNanos());
        if (seen.isEmpty()) {
            s.cluster().status().retainSlots().forEach(name -> seen.put(name, s.nowNanos()));
        }
        SortedSet<String> permanent = PermanentSlots.physical(s);
        for (Member member : s.cluster().members().values()) {
            String slot = SlotNames.of(member.name());
            if (!member.tags().nostream() && !permanent.contains(slot)) {
                seen.put(SlotNames.of(member.name()), s.nowNanos());
            }
        }
        long ttl = s.settings().memberSlotsTtl().toNanos();
        seen.entrySet().removeIf((Map.Entry<String, Long> e) -> s.nowNanos() - e.getValue() > ttl);
        return seen;
    }

    static List<LocalServer.Slot> slots(Situation s) {
        return switch (s.server().answer().orElse(null)) {
            case null -> List.of();
            case LocalServer.Answer.Primary primary -> primary.slots();
            case LocalServer.Answer.Standby standby -> standby.slots();
        };
    }
}
