package io.kumki.ha.slots;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.SlotNames;
import io.kumki.ha.history.Following;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.PermanentSlot;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.SlotChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Permanent logical slots: created on the primary, copied to standbys that may lead, and advanced
 * there with what the consumer confirmed. The copies of {@link UnlistedSlots} advance in the same
 * way.
 */
public final class LogicalSlots {

    /** The start of the name of a database that a dump has replaced. */
    public static final String REPLACED_DATABASE = "kumki_old_";

    private LogicalSlots() {}

    static List<SlotChange> change(
            Situation s,
            String name,
            PermanentSlot.Logical wanted,
            Map<String, LocalServer.Slot> present) {
        LocalServer.Slot slot = present.get(name);
        if (s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby standby) {
            return slot != null
                            && wanted.matches(slot)
                            && !SlotPlan.lost(slot)
                            && slot.sync() != LocalServer.Slot.Sync.SYNCED
                    ? onStandby(s, slot, standby)
                    : List.of();
        }
        if (!s.iHoldKey()) {
            return List.of();
        }
        Lsn confirmed = lost(s).get(name);
        if (confirmed != null) {
            return List.of(new SlotChange.Lost(name, confirmed, s.position()));
        }
        boolean replaced = slot != null && !s.paused() && !slot.active() && !wanted.matches(slot);
        return slot == null || replaced
                ? List.of(new SlotChange.CreateLogical(name, wanted.database(), wanted.plugin()))
                : List.of();
    }

    /**
     * Used slots that this leader can't serve, with their consumers' positions. Their WAL is gone,
     * they weren't copied before the failover, their database was renamed, or the cluster was
     * demoted. A new slot would silently skip changes. So it is created only after an operator
     * removes it from the configuration and adds it again.
     */
    static SortedMap<String, Lsn> lost(Situation s) {
        SortedMap<String, Lsn> lost = new TreeMap<>();
        if (!s.self().slots().used() || s.server().answer().isEmpty()) {
            return lost;
        }
        SortedMap<String, LocalServer.Slot> present = new TreeMap<>();
        SlotPlan.slots(s).forEach(slot -> present.put(slot.name(), slot));
        ClusterStatus published = s.cluster().status();

        PermanentSlots.configuredLogical(s)
                .forEach((name, wanted) -> {
                    LocalServer.Slot slot = present.get(name);
                    Lsn known =
                            published.lostSlots().getOrDefault(name, published.slots().get(name));
                    if (slot != null
                            && (wanted.matches(slot) && SlotPlan.lost(slot)
                                    || databaseWasRenamed(s, slot, wanted))) {
                        lost.put(name, slot.confirmedFlushLsn());
                    } else if (slot == null && known != null) {
                        lost.put(name, known);
                    }
                });
        return lost;
    }

    /** Whether the slot's database has changed although its definition hasn't. */
    static boolean databaseWasRenamed(
            Situation s, LocalServer.Slot slot, PermanentSlot.Logical wanted) {
        return slot.logical()
                && !slot.database().equals(wanted.database())
                && (wanted.equals(s.memory().slots().matched().get(slot.name()))
                        || slot.database().startsWith(REPLACED_DATABASE)
                        || s.cluster().status().lostSlots().containsKey(slot.name()));
    }

    static SortedMap<String, PermanentSlot.Logical> matched(Situation s) {
        SortedMap<String, PermanentSlot.Logical> matched = PermanentSlots.configuredLogical(s);
        matched.entrySet()
                .removeIf(wanted ->
                        !wanted.getValue().equals(s.memory().slots().matched().get(wanted.getKey()))
                                && SlotPlan.slots(s).stream()
                                        .noneMatch(slot ->
                                                slot.name().equals(wanted.getKey())
                                                        && wanted.getValue().matches(slot)));
        return matched;
    }

    private static List<SlotChange> onStandby(
            Situation s, LocalServer.Slot slot, LocalServer.Answer.Standby standby) {
        List<SlotChange> changes = new ArrayList<>();
        Lsn published = s.cluster().status().slots().getOrDefault(slot.name(), Lsn.ZERO);
        Lsn replayed = standby.replayedLsn();
        Lsn target = published.compareTo(replayed) < 0 ? published : replayed;
        if (!slot.active() && target.compareTo(slot.confirmedFlushLsn()) > 0) {
            changes.add(new SlotChange.AdvanceLogical(slot.name(), slot.database(), target));
        }
        changes.add(
                new SlotChange.Verify(
                        slot.name(), Following.leader(s.self(), s.cluster()), heldThrough(s)));
        return changes;
    }

    /** The slot at the primary by which this server, or the first one of its cascade, streams. */
    private static String heldThrough(Situation s) {
        List<Member> feeders = Following.feeders(s);
        return SlotNames.of(feeders.isEmpty() ? s.me() : feeders.getLast().name());
    }

    /** What this standby lacks and the primary has, so that it can be copied. */
    public static SortedMap<String, PermanentSlot.Logical> missing(Situation s) {
        SortedMap<String, PermanentSlot.Logical> missing = new TreeMap<>();
        if (!s.self().slots().used() || !s.server().standby() || !s.otherLeads()) {
            return missing;
        }
        missing.putAll(PermanentSlots.logical(s));
        missing.keySet().retainAll(s.cluster().status().slots().keySet());
        SlotPlan.slots(s).forEach(slot -> missing.remove(slot.name()));
        missing.putAll(UnlistedSlots.due(s));
        return missing;
    }

    /** The logical slots that a new leader should have, whether they are listed or not. */
    public static SortedSet<String> names(Situation s) {
        SortedSet<String> names = new TreeSet<>(PermanentSlots.configuredLogical(s).keySet());
        names.addAll(s.cluster().status().unlistedSlots().keySet());
        return names;
    }
}
