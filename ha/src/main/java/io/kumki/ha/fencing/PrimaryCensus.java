package io.kumki.ha.fencing;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Which members answer that they are primaries. This needs only their last known addresses, not
 * etcd. It changes nothing, but reports when fencing has failed.
 *
 * <p>Two must be seen in two rounds, one after the other: in one round a hand-over could come
 * between the answers.
 *
 * @param seen the primaries of the last round
 * @param primaries two or more members that were primaries at the same time; otherwise empty
 */
public record PrimaryCensus(SortedSet<MemberName> seen, SortedSet<MemberName> primaries) {

    public static final PrimaryCensus NONE = new PrimaryCensus(new TreeSet<>(), new TreeSet<>());

    public PrimaryCensus {
        seen = Collections.unmodifiableSortedSet(new TreeSet<>(seen));
        primaries = Collections.unmodifiableSortedSet(new TreeSet<>(primaries));
    }

    /**
     * The members to ask; empty if nothing suggests a second primary. While etcd answers, the
     * member keys show whether there may be one. Otherwise all known members are asked.
     */
    public static List<Member> toAsk(Situation s) {
        SortedMap<MemberName, Member> others = new TreeMap<>();
        if (s.etcdSilent()) {
            others.putAll(OtherMembers.everKnown(s, true));
        } else if (publishedPrimaries(s).size() > 1) {
            publishedPrimaries(s)
                    .forEach(name ->
                            s.cluster().member(name).ifPresent(member -> others.put(name, member)));
        } else {
            return List.of();
        }
        others.remove(s.me());
        return others.values().stream()
                .filter(member -> member.addresses().apiUrl().isPresent())
                .toList();
    }

    private static SortedSet<MemberName> publishedPrimaries(Situation s) {
        SortedSet<MemberName> names = new TreeSet<>();
        for (Member member : s.cluster().members().values()) {
            boolean runs = member.status().running();
            if (runs && member.status().primary() && !member.name().equals(s.me())) {
                names.add(member.name());
            }
        }
        if (s.server().primary()) {
            names.add(s.me());
        }
        return names;
    }

    /** What another round shows. */
    public PrimaryCensus after(Situation s, SortedMap<MemberName, PeerAnswer> answers) {
        SortedSet<MemberName> now = new TreeSet<>();
        SortedSet<MemberName> still = new TreeSet<>(primaries);
        if (s.server().primary()) {
            now.add(s.me());
        } else if (!s.couldWrite()) {
            still.remove(s.me());
        }
        for (Map.Entry<MemberName, PeerAnswer> answer : answers.entrySet()) {
            switch (answer.getValue()) {
                case PeerAnswer.Reached reached when reached.primary() -> now.add(answer.getKey());
                case PeerAnswer.Reached _, PeerAnswer.NoPosition _ -> still.remove(answer.getKey());
                // an unreachable member may still be a primary
                case PeerAnswer.Unreachable _ -> {}
            }
        }
        SortedSet<MemberName> twice = new TreeSet<>(now);
        twice.retainAll(seen);
        still.addAll(twice);
        return new PrimaryCensus(now, still.size() > 1 ? still : new TreeSet<>());
    }

    /** Whether another round must follow soon. */
    public boolean suspects() {
        return seen.size() > 1 && primaries.isEmpty();
    }

    /** For messages; empty if there is no sign of two. */
    public Optional<String> alarm() {
        return primaries.isEmpty() ? Optional.empty() : Optional.of(String.join(", ", names()));
    }

    /** Names of {@link #primaries}. */
    public List<String> names() {
        return primaries.isEmpty() ? List.of() : primaries.stream().map(MemberName::value).toList();
    }
}
