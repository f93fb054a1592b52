package io.kumki.ha.slots;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.Volumes;
import io.kumki.ha.model.LocalServer.Slot;
import io.kumki.ha.model.PermanentSlot;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.SlotChange;
import io.kumki.ha.model.SlotsMemory.Published;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * The logical slots that consumers have created, and that the configuration doesn't list.
 *
 * <p>The leader publishes them. Each standby that may lead at once creates a <i>placeholder</i>: a
 * physical slot of that name, which keeps no WAL. It later replaces that with a copy. If it is
 * promoted before, the placeholder gives the consumer an error. The consumer could otherwise create
 * its slot again, and miss changes unnoticed.
 */
public final class UnlistedSlots {

    /** A subscription's slot for the first copy of one table. */
    private static final Pattern OF_TABLE_COPY = Pattern.compile("pg_[0-9]+_sync_.*");

    /** A slot that is gone sooner isn't worth a restart of the standbys. */
    private static final Duration SHORT_LIVED = Duration.ofSeconds(20);

    /** The usual time for a standby's restart. */
    private static final Duration RESTART = Duration.ofSeconds(5);

    /** A member that takes longer to start doesn't delay a copy any further. */
    private static final Duration LONGEST_WAIT = Duration.ofMinutes(5);

    /** Later tries are this much further apart, because a forgotten slot may never be copied. */
    private static final Duration LATE_PAUSE = Duration.ofMinutes(1);

    /** A copy begins with this part of the free space at most, so that it isn't dropped again. */
    private static final int ROOM_FOR_COPY = 4;

    private UnlistedSlots() {}

    /** The slots that this primary publishes. */
    static List<Slot> served(Situation s) {
        return SlotPlan.slots(s).stream()
                .filter(slot -> isUnlisted(s, slot) && !SlotPlan.lost(slot))
                .filter(slot -> !slot.confirmedFlushLsn().isZero())
                .toList();
    }

    private static boolean isUnlisted(Situation s, Slot slot) {
        return slot.logical()
                && s.server().primary()
                && slot.sync() == Slot.Sync.NONE
                && !isListed(s, slot.name())
                && !s.memory().slots().use().owned().contains(slot.name())
                && !SlotPlan.ignored(s, slot)
                && !OF_TABLE_COPY.matcher(slot.name()).matches();
    }

    private static boolean isListed(Situation s, String name) {
        return s.self().slots().permanent().containsKey(name);
    }

    /** The slots that this primary can't serve, with their consumers' last known positions. */
    static SortedMap<String, Lsn> lost(Situation s) {
        SortedMap<String, Lsn> lost = new TreeMap<>();
        if (!s.self().slots().used() || !s.server().primary()) {
            return lost;
        }
        ClusterStatus status = s.cluster().status();
        SortedSet<String> names = toReserve(s);
        for (Slot slot : SlotPlan.slots(s)) {
            if (slot.mark() == Slot.Mark.PLACEHOLDER && !isListed(s, slot.name())) {
                names.add(slot.name());
            } else if (SlotPlan.lost(slot) && isUnlisted(s, slot)) {
                lost.put(slot.name(), slot.confirmedFlushLsn());
            }
        }
        for (String name : names) {
            Lsn published = status.slots().getOrDefault(name, Lsn.ZERO);
            lost.put(name, status.lostSlots().getOrDefault(name, published));
        }
        return lost;
    }

    /** The names in the leader's status, of served and of lost slots. */
    static SortedSet<String> published(Situation s) {
        SortedSet<String> names = new TreeSet<>(s.cluster().status().unlistedSlots().keySet());
        names.addAll(s.cluster().status().lostSlots().keySet());
        names.removeIf(name -> isListed(s, name));
        return names;
    }

    /** If a primary lacks a slot that it has published itself, a user has dropped that slot. */
    private static SortedSet<String> toReserve(Situation s) {
        boolean reserves =
                s.server().primary()
                        ? s.iHoldKey() && !publisher(s).equals(SlotPlan.writer(s))
                        : PermanentSlots.keepsLogical(s);
        SortedSet<String> names = reserves ? published(s) : new TreeSet<>();
        SlotPlan.slots(s).forEach(slot -> names.remove(slot.name()));
        return names;
    }

    private static Optional<ClusterStatus.Writer> publisher(Situation s) {
        return s.cluster().status().writer().map(ClusterStatus.Writer::withoutShutdown);
    }

    /** The slots of which this standby keeps a copy. */
    private static SortedMap<String, PermanentSlot.Logical> wanted(Situation s) {
        SortedMap<String, PermanentSlot.Logical> wanted = new TreeMap<>();
        s.cluster()
                .status()
                .unlistedSlots()
                .forEach((name, slot) -> {
                    if (s.server().standby()
                            && PermanentSlots.keepsLogical(s)
                            && !isListed(s, name)) {
                        wanted.put(name, new PermanentSlot.Logical(slot.database(), slot.plugin()));
                    }
                });
        return wanted;
    }

    /** A slot that a user has created on this standby isn't advanced, even under the same name. */
    static List<SlotChange> changes(Situation s, Map<String, Slot> present) {
        List<SlotChange> changes = new ArrayList<>();
        toReserve(s).forEach(name -> changes.add(new SlotChange.CreatePlaceholder(name)));
        if (s.iHoldKey()) {
            lost(s).forEach((name, lsn) ->
                    changes.add(new SlotChange.Lost(name, lsn, s.position())));
        }
        wanted(s)
                .forEach((name, wanted) -> {
                    Slot slot = present.get(name);
                    if (slot != null && slot.mark() == Slot.Mark.LOGICAL) {
                        changes.addAll(LogicalSlots.change(s, name, wanted, present));
                    }
                });
        return changes;
    }

    /**
     * Whether a standby's copy or placeholder must go. A leader that never published the slot may
     * be an older agent or Patroni, so a switchover back remains possible for a while.
     *
     * @param idle whether it has been unused for a long time
     */
    static boolean isObsolete(Situation s, Slot slot, boolean idle) {
        PermanentSlot.Logical wanted = wanted(s).get(slot.name());
        if (wanted != null || s.cluster().status().lostSlots().containsKey(slot.name())) {
            // a forgotten slot must not fill the disks of all members
            return slot.logical()
                    && (SlotPlan.lost(slot)
                            || wanted != null && !wanted.matches(slot)
                            || keepsTooMuchWal(s, slot));
        }
        Published last = s.memory().slots().published().get(slot.name());
        boolean withdrawn =
                last != null
                        && last.by().isPresent()
                        && last.by().equals(publisher(s))
                        && !published(s).contains(slot.name());
        return withdrawn || idle && (s.otherLeads() || s.followsRemote());
    }

    /** Whether the slot keeps more WAL than the volume has free. */
    static boolean keepsTooMuchWal(Situation s, Slot slot) {
        return s.position().bytesBeyond(slot.restartLsn()) > freeBytes(s);
    }

    private static long freeBytes(Situation s) {
        Volumes volumes = s.server().health().volumes();
        return volumes.wal()
                .or(volumes::data)
                .map(Volumes.Volume::freeBytes)
                .orElse(Long.MAX_VALUE);
    }

    /** The slots that this standby should copy now. */
    static SortedMap<String, PermanentSlot.Logical> due(Situation s) {
        SortedMap<String, PermanentSlot.Logical> due = wanted(s);
        SlotPlan.slots(s).stream()
                .filter(slot -> slot.mark() != Slot.Mark.PLACEHOLDER)
                .forEach(slot -> due.remove(slot.name()));
        due.keySet().removeIf(name -> !hasRoom(s, name) || !isMyTurn(s, name));
        return due;
    }

    private static boolean hasRoom(Situation s, String name) {
        Lsn confirmed = s.cluster().status().slots().getOrDefault(name, Lsn.ZERO);
        return s.position().bytesBeyond(confirmed) < freeBytes(s) / ROOM_FOR_COPY;
    }

    /**
     * The standbys restart in the order of their names. Each may notice both the slot and its time
     * one loop iteration late.
     */
    private static boolean isMyTurn(Situation s, String name) {
        Published seen = s.memory().slots().published().get(name);
        if (seen == null) {
            return false;
        }
        List<Member> others =
                s.cluster().members().values().stream()
                        .filter(member -> !member.name().equals(s.me()))
                        .filter(member -> !s.cluster().leadership().heldBy(member.name()))
                        .filter(member -> !member.tags().nofailover())
                        .toList();
        long before = others.stream().filter(it -> it.name().compareTo(s.me()) < 0).count();
        Duration step = s.settings().timing().loopWait().multipliedBy(2).plus(RESTART);
        Duration waited =
                s.since(seen.sinceNanos()).minus(SHORT_LIVED).minus(step.multipliedBy(before));
        if (waited.compareTo(LONGEST_WAIT) > 0) {
            OptionalLong last = s.memory().slots().copyAgainNanos();
            return last.isEmpty() || s.since(last.getAsLong()).compareTo(LATE_PAUSE) >= 0;
        }
        return !waited.isNegative() && others.stream().noneMatch(UnlistedSlots::restarts);
    }

    private static boolean restarts(Member member) {
        return member.status()
                .state()
                .is(ServerState.STOPPING, ServerState.STARTING, ServerState.RESTARTING);
    }

    /** An entry stays for as long as the slot is published, or exists here. */
    static SortedMap<String, Published> observe(Situation s) {
        SortedMap<String, Published> known = new TreeMap<>(s.memory().slots().published());
        SortedSet<String> published = published(s);
        if (s.server().answer().isPresent()) {
            known.keySet()
                    .removeIf(name ->
                            !published.contains(name)
                                    && SlotPlan.slots(s).stream()
                                            .noneMatch(slot -> slot.name().equals(name)));
        }
        for (String name : published) {
            known.merge(
                    name,
                    new Published(s.nowNanos(), publisher(s)),
                    (first, now) -> new Published(first.sinceNanos(), now.by()));
        }
        return known;
    }
}
