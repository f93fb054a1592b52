package io.kumki.dcs.cluster;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The members that a cluster should have. A member's own key ends with its lease, so only this
 * shows that one is missing. No decision depends on it.
 *
 * @param members with the time at which a leader first missed each
 * @param places of the members that have a site
 * @param modRevision 0 if the key is absent
 */
public record Roster(
        SortedMap<MemberName, Optional<Instant>> members,
        SortedMap<MemberName, Place> places,
        long modRevision) {

    public static final Roster NONE = new Roster(new TreeMap<>(), 0);

    /**
     * Containers may get a new name at each start, and every read of the cluster fetches this key.
     */
    private static final int MOST_VANISHED = 25;

    /**
     * Where a member runs.
     *
     * @param hosts of its URLs, which tell the site of an etcd server on the same machine
     */
    public record Place(Site site, List<String> hosts) {

        public Place {
            hosts = List.copyOf(hosts);
        }

        /** Empty if the member has no site. */
        public static Optional<Place> of(Member member) {
            return member.site().map(site -> new Place(site, hostsOf(member)));
        }

        public static List<String> hostsOf(Member member) {
            return Stream.of(member.addresses().apiUrl(), member.addresses().connUrl())
                    .flatMap(Optional::stream)
                    .flatMap(url -> UrlPlace.parse(url).stream())
                    .map(UrlPlace::host)
                    .distinct()
                    .toList();
        }
    }

    public Roster {
        members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
        SortedMap<MemberName, Place> ofMembers = new TreeMap<>(places);
        ofMembers.keySet().retainAll(members.keySet());
        places = Collections.unmodifiableSortedMap(ofMembers);
    }

    /** Without sites. */
    public Roster(SortedMap<MemberName, Optional<Instant>> members, long modRevision) {
        this(members, new TreeMap<>(), modRevision);
    }

    /** Notes where these members are now. The others keep their places. */
    public Roster placing(Collection<Member> present) {
        SortedMap<MemberName, Place> next = new TreeMap<>(places);
        for (Member member : present) {
            next.remove(member.name());
            Place.of(member).ifPresent(place -> next.put(member.name(), place));
        }
        return new Roster(members, next, modRevision);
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
        return new Roster(next, places, modRevision);
    }

    public SortedMap<MemberName, Optional<Instant>> vanished(Set<MemberName> present) {
        SortedMap<MemberName, Optional<Instant>> gone = new TreeMap<>(members);
        gone.keySet().removeAll(present);
        return gone;
    }

    public Roster without(Set<MemberName> names) {
        return new Roster(vanished(names), places, modRevision);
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
