package io.kumki.ha.slots;

import io.kumki.dcs.cluster.SlotNames;
import io.kumki.ha.history.Following;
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

/** Which of the configured permanent slots this server should have. */
public final class PermanentSlots {

    private PermanentSlots() {}

    /** Physical ones, wherever this member may lead: never the slot that others keep for it. */
    static SortedSet<String> physical(Situation s) {
        SortedSet<String> names = new TreeSet<>();
        boolean standbyCluster = s.followsRemote();
        if (s.self().slots().permanent().isEmpty() || s.self().tags().nofailover()) {
            return names;
        }
        s.self()
                .slots()
                .permanent()
                .forEach((name, slot) -> {
                    if (slot instanceof PermanentSlot.Physical(var where)
                            && !name.equals(SlotNames.of(s.me()))
                            && where
                                    != (standbyCluster
                                            ? PermanentSlot.Where.PRIMARY_CLUSTER
                                            : PermanentSlot.Where.STANDBY_CLUSTER)) {
                        names.add(name);
                    }
                });
        return names;
    }

    /** Logical ones, if this server can have them. */
    static SortedMap<String, PermanentSlot.Logical> logical(Situation s) {
        return keepsLogical(s) ? configuredLogical(s) : new TreeMap<>();
    }

    /**
     * Only a server that streams all the way from the primary can have logical slots: its own
     * physical slot there holds back the catalog rows they need.
     */
    static boolean keepsLogical(Situation s) {
        return !s.self().tags().nofailover() && !s.followsRemote() && !withoutStream(s);
    }

    /** All logical ones, whether this server can have them or not. */
    static SortedMap<String, PermanentSlot.Logical> configuredLogical(Situation s) {
        SortedMap<String, PermanentSlot.Logical> slots = new TreeMap<>();
        if (s.self().slots().permanent().isEmpty()) {
            return slots;
        }
        SortedSet<String> ofMembers = ofMembers(s);
        for (Map.Entry<String, PermanentSlot> entry : s.self().slots().permanent().entrySet()) {
            if (entry.getValue() instanceof PermanentSlot.Logical slot
                    && !ofMembers.contains(entry.getKey())) {
                slots.put(entry.getKey(), slot);
            }
        }
        return slots;
    }

    /** Logical slots that can't be created, because a member's slot has the same name. */
    static List<SlotChange> conflicts(Situation s) {
        if (s.self().slots().permanent().isEmpty()) {
            return List.of();
        }
        SortedSet<String> ofMembers = ofMembers(s);
        List<SlotChange> conflicts = new ArrayList<>();
        s.self()
                .slots()
                .permanent()
                .forEach((name, slot) -> {
                    if (slot instanceof PermanentSlot.Logical && ofMembers.contains(name)) {
                        conflicts.add(
                                new SlotChange.Skip(
                                        name,
                                        "slots."
                                                + name
                                                + " is logical, but a member's slot has this name;"
                                                + " give it another name"));
                    }
                });
        return List.copyOf(conflicts);
    }

    private static SortedSet<String> ofMembers(Situation s) {
        SortedSet<String> names = new TreeSet<>();
        names.add(SlotNames.of(s.me()));
        s.cluster().members().keySet().forEach(name -> names.add(SlotNames.of(name)));
        return names;
    }

    private static boolean withoutStream(Situation s) {
        return !s.iHoldKey()
                && (s.self().tags().nostream()
                        || Following.feeders(s).stream()
                                .anyMatch(member -> member.tags().nostream()));
    }
}
