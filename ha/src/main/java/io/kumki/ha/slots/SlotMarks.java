package io.kumki.ha.slots;

import io.kumki.ha.model.LocalServer.Slot;
import io.kumki.ha.model.Situation;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;

/**
 * Which slots get Kumki's mark. The mark outlasts the agent, so a later one can tell its own
 * leftovers from a user's slots. Slots that Patroni or an older agent made for members get it too.
 */
public final class SlotMarks {

    private SlotMarks() {}

    /** The marks that are missing, by slot. */
    public static SortedMap<String, Slot.Mark> due(Situation s) {
        SortedMap<String, Slot.Mark> due = new TreeMap<>();
        List<Slot> unmarked =
                SlotPlan.slots(s).stream().filter(slot -> slot.mark() == Slot.Mark.NONE).toList();
        if (unmarked.isEmpty() || !s.self().slots().used() || s.cluster().config().isEmpty()) {
            return due;
        }
        SortedSet<String> listed = SlotPlan.listed(s);
        SortedSet<String> published = UnlistedSlots.published(s);
        // a primary's slot becomes a copy when another member leads
        List<Slot> served = s.iHoldKey() ? UnlistedSlots.served(s) : List.of();
        for (Slot slot : unmarked) {
            if (listed.contains(slot.name()) || served.contains(slot)) {
                due.put(slot.name(), slot.logical() ? Slot.Mark.LOGICAL : Slot.Mark.PHYSICAL);
            } else if (published.contains(slot.name())
                    && !slot.logical()
                    && slot.restartLsn().isZero()
                    && s.server().standby()) {
                due.put(slot.name(), Slot.Mark.PLACEHOLDER);
            }
        }
        return due;
    }
}
