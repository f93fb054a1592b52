package io.kumki.ha.keys;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.ElectionMemory;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The other members, and what they answered in this turn. */
public final class OtherMembers {

    /** A member that waits for another checks again after this time. */
    public static final Duration SOON = Duration.ofMillis(250);

    private OtherMembers() {}

    /**
     * All other members that may still exist, with or without a key. They come from the last view
     * with a leader, from this view and, on request, from the key {@code failsafe}.
     */
    public static SortedMap<MemberName, Member> everKnown(Situation s, boolean byFailsafeKey) {
        SortedMap<MemberName, Member> members = new TreeMap<>();
        s.memory().election().lastLocked().ifPresent(last -> members.putAll(last.members()));
        if (byFailsafeKey) {
            s.cluster()
                    .failsafe()
                    .orElse(new TreeMap<>())
                    .forEach((name, url) -> members.putIfAbsent(name, Member.reachedBy(name, url)));
        }
        members.putAll(s.cluster().members());
        members.remove(s.me());
        return members;
    }

    /**
     * Members to ask before a hand-over: all others with an address; only {@code wanted} if it is
     * given.
     *
     * @param wanted the candidate an operator named
     */
    public static List<Member> toAsk(Situation s, Optional<MemberName> wanted) {
        return s.cluster().members().values().stream()
                .filter(member -> !member.name().equals(s.me()))
                .filter(member -> wanted.isEmpty() || wanted.get().equals(member.name()))
                .filter(member -> member.addresses().apiUrl().isPresent())
                .toList();
    }

    /** {@code n2: not reachable; n3: …}, or a note that there is no member to ask. */
    public static String describe(SortedMap<MemberName, String> refusals) {
        if (refusals.isEmpty()) {
            return "no other member with a REST address";
        }
        List<String> parts = new ArrayList<>();
        refusals.forEach((name, reason) -> parts.add(name + ": " + reason));
        return String.join("; ", parts);
    }

    public static Optional<MemberName> formerLeader(Situation s) {
        return s.memory().election().lastLocked().map(ElectionMemory.LastLocked::leader);
    }

    public static SortedMap<MemberName, PeerAnswer> answers(Situation s) {
        return s.peers().orElse(new TreeMap<>());
    }
}
