package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lsn;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What this member remembers of its server's slots. A slot of a member or of the configuration is
 * dropped with its owner. If an earlier agent saw that owner, it goes after a long idle time.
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

    public boolean ownsExactly(List<LocalServer.Slot> slots) {
        for (LocalServer.Slot slot : slots) {
            if (!owned.contains(slot.name())) {
                return false;
            }
        }
        return idle.isEmpty() && slots.size() == owned.size();
    }
}
