package io.kumki.ha.standby;

import io.kumki.dcs.cluster.Member;
import io.kumki.ha.history.Following;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.Upstream;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** The server from which a base backup is taken, and the one that it will follow. */
public final class CloneSources {

    private CloneSources() {}

    /**
     * The remote as a source for a standby cluster without a leader. The remote manages its slots.
     */
    public static Optional<Upstream> remoteSource(Situation s) {
        return s.followsRemote()
                        && Following.longWithoutLeader(s)
                        && s.cluster().systemIdentifier().isPresent()
                ? Following.reference(s)
                : Optional.empty();
    }

    /** The future upstream of the copy, where its slot is reserved before the copy starts. */
    public static Optional<Upstream> follows(Situation s) {
        return Following.target(s).upstream();
    }

    /**
     * A standby tagged {@code clonefrom}, a different one for each try, or else the leader. It must
     * stream on the leader's timeline, because a copy of a stranded standby is stranded too.
     * Sources in this member's site come first.
     */
    public static Optional<Upstream> cloneSource(Situation s) {
        int timeline = s.cluster().leaderMember().map(leader -> leader.wal().timeline()).orElse(0);
        List<Member> tagged =
                s.cluster().members().values().stream()
                        .filter(member -> member.tags().clonefrom())
                        .filter(member -> member.status().running())
                        .filter(Member::streams)
                        .filter(member -> timeline == 0 || member.wal().timeline() == timeline)
                        .filter(member -> !member.name().equals(s.me()))
                        .filter(member -> !s.cluster().leadership().heldBy(member.name()))
                        .filter(member -> Following.upstream(s.self(), member).isPresent())
                        .toList();
        List<Member> offering = nearest(s, tagged);
        if (offering.isEmpty() || s.memory().rejoin().cloneFailures() > offering.size()) {
            return Following.leader(s.self(), s.cluster());
        }
        int spread =
                Math.floorMod(
                        s.me().hashCode() + s.memory().rejoin().cloneFailures(), offering.size());
        return Following.upstream(s.self(), offering.get(spread));
    }

    /** The local ones; none if the leader is the only local source. */
    private static List<Member> nearest(Situation s, List<Member> sources) {
        Predicate<Member> isLocal =
                member -> member.site().isPresent() && member.site().equals(s.self().site());
        List<Member> local = sources.stream().filter(isLocal).toList();
        return local.isEmpty() && s.cluster().leaderMember().filter(isLocal).isEmpty()
                ? sources
                : local;
    }
}
