package io.kumki.agent.features.citus.commits;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * A server that is or was a group's primary, with its WAL. An entry that waits for the standby is
 * invisible. A restart shows it, whether the standby has it or not.
 */
final class SimGroupServer {

    /** An entry of the WAL. */
    sealed interface Entry {}

    record Prepare(String part) implements Entry {}

    record Finish(String part, boolean commit) implements Entry {}

    record Decide(Set<String> parts) implements Entry {}

    record Forget(Set<String> parts) implements Entry {}

    record Lock() implements Entry {}

    enum State {
        PRIMARY,
        /** It accepts connections, but shows no prepared transactions. */
        STANDBY,
        DOWN
    }

    final String name;
    final int group;
    State state = State.PRIMARY;
    boolean reachesStandby = true;

    /** It has a successor, so no standby confirms it any more. */
    boolean deposed;

    /** Counts the stops, which end all sessions. */
    int run;

    private final List<Entry> wal = new ArrayList<>();
    private final Set<Integer> waiting = new HashSet<>();
    private int onStandby;

    SimGroupServer(String name, int group) {
        this.name = name;
        this.group = group;
    }

    /** Returns the entry's position. */
    int write(Entry entry) {
        wal.add(entry);
        if (!(entry instanceof Forget)) {
            waiting.add(wal.size() - 1);
        }
        return wal.size() - 1;
    }

    boolean waits(int position) {
        return waiting.contains(position);
    }

    void replicate() {
        if (state == State.PRIMARY && reachesStandby && !deposed) {
            onStandby = wal.size();
            waiting.clear();
        }
    }

    void stop() {
        state = State.DOWN;
        waiting.clear();
        run++;
    }

    /** The standby has all confirmed entries, and {@code share} of the others. */
    SimGroupServer successor(String name, double share) {
        SimGroupServer next = new SimGroupServer(name, group);
        next.wal.addAll(wal.subList(0, onStandby + (int) (share * (wal.size() - onStandby + 1))));
        next.onStandby = next.wal.size();
        deposed = true;
        return next;
    }

    Set<String> prepared() {
        Set<String> parts = new TreeSet<>();
        for (Entry entry : visible()) {
            if (entry instanceof Prepare(String part)) {
                parts.add(part);
            } else if (entry instanceof Finish(String part, boolean _)) {
                parts.remove(part);
            }
        }
        return parts;
    }

    /** False also while another session finishes it. */
    boolean canFinish(String part) {
        return state == State.PRIMARY
                && prepared().contains(part)
                && !has(new Finish(part, true))
                && !has(new Finish(part, false));
    }

    Set<String> records() {
        Set<String> parts = new TreeSet<>();
        for (Entry entry : visible()) {
            if (entry instanceof Decide(Set<String> added)) {
                parts.addAll(added);
            } else if (entry instanceof Forget(Set<String> deleted)) {
                parts.removeAll(deleted);
            }
        }
        return parts;
    }

    boolean has(Entry entry) {
        return wal.contains(entry);
    }

    private List<Entry> visible() {
        List<Entry> entries = new ArrayList<>();
        for (int position = 0; position < wal.size(); position++) {
            if (!waits(position)) {
                entries.add(wal.get(position));
            }
        }
        return entries;
    }
}
