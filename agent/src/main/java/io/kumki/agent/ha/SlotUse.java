package io.kumki.agent.ha;

import io.kumki.dcs.cluster.Lsn;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What this member remembers of its server's slots. A slot of a member or of the configuration is
 * dropped with its owner, any other after a long idle time.
 *
 * @param owned slots here that have or had an owner since this agent began
 * @param idle the others that aren't in use
 */
public record SlotUse(SortedSet<String> owned, SortedMap<String, Idle> idle) {

    static final SlotUse NOTHING = new SlotUse(new TreeSet<>(), new TreeMap<>());

    public SlotUse {
        owned = Collections.unmodifiableSortedSet(new TreeSet<>(owned));
        idle = Collections.unmodifiableSortedMap(new TreeMap<>(idle));
    }

    /**
     * A consumer may come for a moment between two turns: its position shows that it was there.
     *
     * @param sinceNanos when the slot was first seen like this
     */
    public record Idle(long sinceNanos, Lsn restartLsn, Lsn confirmedLsn) {}

    static SlotsMemory observe(Situation s) {
        SlotsMemory known = s.memory().slots().withUse(refresh(s));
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
        SortedMap<String, Idle> idle = new TreeMap<>();
        for (LocalServer.Slot slot : SlotPlan.slots(s)) {
            if (wanted.contains(slot.name()) || before.owned.contains(slot.name())) {
                owned.add(slot.name());
            } else if (!inUse(s, slot)) {
                Idle now = new Idle(s.nowNanos(), slot.restartLsn(), slot.confirmedFlushLsn());
                Idle known =
                        Optional.ofNullable(before.idle.get(slot.name()))
                                .filter(then ->
                                        then.restartLsn.equals(now.restartLsn)
                                                && then.confirmedLsn.equals(now.confirmedLsn))
                                .orElse(now);
                idle.put(slot.name(), known);
            }
        }
        return new SlotUse(owned, idle);
    }

    private boolean ownsExactly(List<LocalServer.Slot> slots) {
        for (LocalServer.Slot slot : slots) {
            if (!owned.contains(slot.name())) {
                return false;
            }
        }
        return idle.isEmpty() && slots.size() == owned.size();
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
