package io.kumki.dcs.cluster;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The members that a cluster should have. A member's own key ends with its lease, so only this
 * shows that one is missing. No decision depends on it.
 *
 * @param members with the time at which a leader first missed each
 * @param modRevision 0 if the key is absent
 */
public record Roster(SortedMap<MemberName, Optional<Instant>> members, long modRevision) {

    public static final Roster NONE = new Roster(new TreeMap<>(), 0);

    /**
     * Containers may get a new name at each start, and every read of the cluster fetches this key.
     */
    private static final int MOST_VANISHED = 25;

    public Roster {
        members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
    }

    /** Adds the present members, and dates the loss of the others. */
    public Roster seeing(Set<MemberName> present, Instant now) {
        SortedMap<MemberName, Optional<Instant>> next = new TreeMap<>();
        vanished(present).entrySet().stream()
                .map(gone -> Map.entry(gone.getKey(), gone.getValue().orElse(now)))
                .sorted(Map.Entry.<MemberName, Instant>comparingByValue().reversed())
                .limit(MOST_VANISHED)
                .forEach(gone -> next.put(gone.getKey(), Optional.of(gone.getValue())));
        present.forEach(name -> next.put(name, Optional.empty()));
        return new Roster(next, modRevision);
    }

    public SortedMap<MemberName, Optional<Instant>> vanished(Set<MemberName> present) {
        SortedMap<MemberName, Optional<Instant>> gone = new TreeMap<>(members);
        gone.keySet().removeAll(present);
        return gone;
    }

    public Roster without(Set<MemberName> names) {
        return new Roster(vanished(names), modRevision);
    }

    /** Such as {@code pg-1 left the cluster 2 minutes ago}. */
    public static String departure(MemberName name, Optional<Instant> time, Instant now) {
        return name
                + time.map(left ->
                                " left the cluster "
                                        + Amounts.time(Duration.between(left, now))
                                        + " ago")
                        .orElse(" has left the cluster");
    }
}
