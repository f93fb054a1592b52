package io.kumki.ha.slots;

import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.SlotUse;
import io.kumki.ha.model.SlotsMemory;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Follows which slots have an owner, and since when the others are unused. */
public final class IdleSlots {

    private IdleSlots() {}

    public static SlotsMemory observe(Situation s) {
        SlotsMemory known =
                s.memory()
                        .slots()
                        .withUse(refresh(s))
                        .withMatched(LogicalSlots.matched(s))
                        .withPublished(UnlistedSlots.observe(s));
        return s.iHoldKey() || s.etcdSilent() ? known : known.withSeenNanos(new TreeMap<>());
    }

    static SlotUse refresh(Situation s) {
        SlotUse before = s.memory().slots().use();
        if (s.server().answer().isEmpty()
                || s.cluster().config().isEmpty()
                || before.ownsExactly(SlotPlan.slots(s))) {
            return before;
        }
        SortedSet<String> wanted = SlotPlan.listed(s);
        SortedSet<String> owned = new TreeSet<>();
        SortedMap<String, SlotUse.Idle> idle = new TreeMap<>();
        for (LocalServer.Slot slot : SlotPlan.slots(s)) {
            if (wanted.contains(slot.name()) || before.owned().contains(slot.name())) {
                owned.add(slot.name());
            } else if (!inUse(s, slot)) {
                SlotUse.Idle now =
                        new SlotUse.Idle(s.nowNanos(), slot.restartLsn(), slot.confirmedFlushLsn());
                SlotUse.Idle known =
                        Optional.ofNullable(before.idle().get(slot.name()))
                                .filter(then ->
                                        then.restartLsn().equals(now.restartLsn())
                                                && then.confirmedLsn().equals(now.confirmedLsn()))
                                .orElse(now);
                idle.put(slot.name(), known);
            }
        }
        return new SlotUse(owned, idle);
    }

    /**
     * While logical replication makes the first copy of a table, that table's slot isn't active,
     * but the connection that made it is still there. It has the slot's name, unless the
     * subscription gives it another.
     */
    static boolean inUse(Situation s, LocalServer.Slot slot) {
        return slot.active()
                || slot.logical()
                        && s.server().answer().stream()
                                .flatMap(answer -> answer.info().senders().stream())
                                .anyMatch(sender -> sender.applicationName().equals(slot.name()));
    }
}
