package io.kumki.agent.ha;

import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * This member was out of touch with etcd until after its lease ended, and still finds its leader
 * key. Usually etcd was down, and restarted the lease. But etcd may also have been restored from a
 * backup, while another member leads with a lease that etcd has lost. The keys look the same in
 * both cases, so the member asks the others before its server becomes a primary again.
 *
 * @param term the revision at which this member's leader key was created; 0 if it has none
 * @param leaseEndNanos the end of its lease when it last saw that key
 * @param backNanos when it found the key again; empty if its lease never ended
 */
public record Absence(long term, long leaseEndNanos, OptionalLong backNanos) {

    static final Absence NONE = new Absence(0, 0, OptionalLong.empty());

    /** What this turn shows. */
    static Absence refresh(Situation s) {
        Absence before = s.memory().absence();
        if (s.etcdSilent()) {
            return before;
        }
        if (!s.iHoldKey() || !(s.cluster().leadership() instanceof Leadership.Held held)) {
            return NONE;
        }
        long term = held.createRevision();
        long leaseEnd = s.lease().leaderUntilNanos().orElse(s.nowNanos());
        if (term == before.term && s.nowNanos() - before.leaseEndNanos > 0) {
            return new Absence(term, leaseEnd, OptionalLong.of(s.nowNanos()));
        }
        boolean over = term != before.term || s.server().primary() && s.ongoing().isEmpty();
        return new Absence(term, leaseEnd, over ? OptionalLong.empty() : before.backNanos);
    }

    /** Empty if the server may become a primary. */
    static Optional<Decision> barsPrimary(Situation s) {
        OptionalLong back = s.memory().absence().backNanos;
        if (back.isEmpty() || SyncTakeover.askedForByHand(s)) {
            return Optional.empty();
        }
        List<Member> asked =
                Candidates.everKnown(s, true).values().stream()
                        .filter(member -> member.addresses().apiUrl().isPresent())
                        .toList();
        if (s.peers().isEmpty() && !asked.isEmpty()) {
            return Optional.of(
                    Decision.of(
                            "leader.asks-after-absence",
                            "the leader key outlasted its lease: asking whether another member has led since",
                            s.memory(),
                            new Action.AskMembers(asked)));
        }
        SortedMap<MemberName, String> led = new TreeMap<>();
        SortedMap<MemberName, String> mayLead = new TreeMap<>();
        Election.answers(s)
                .forEach((name, answer) -> {
                    showsLaterLeader(s, answer).ifPresent(why -> led.put(name, why));
                    mayLead(answer).ifPresent(why -> mayLead.put(name, why));
                });
        long until = back.getAsLong() + StoreTrust.longestLead(s.settings().timing()).toNanos();
        Duration left = Duration.ofNanos(until - s.nowNanos());
        if (!led.isEmpty()) {
            return Optional.of(givesUp(s, until, led));
        }
        return left.isPositive() && !mayLead.isEmpty()
                ? Optional.of(waits(s, left, mayLead))
                : Optional.empty();
    }

    private static Optional<String> mayLead(PeerAnswer answer) {
        return switch (answer) {
            case PeerAnswer.Unreachable(String why) -> Optional.of("not reachable: " + why);
            case PeerAnswer.NoPosition(String state, String role) ->
                    role.equals("primary")
                            ? Optional.of("its primary is \"" + state + "\"")
                            : Optional.empty();
            case PeerAnswer.Reached _ -> Optional.empty();
        };
    }

    private static Optional<String> showsLaterLeader(Situation s, PeerAnswer answer) {
        if (!(answer instanceof PeerAnswer.Reached other)) {
            return Optional.empty();
        }
        if (other.primary()) {
            return Optional.of("it is a primary");
        }
        int newest = Math.max(s.timeline(), s.memory().timelines().newest());
        return other.timeline() > newest && other.foreignTimeline().isEmpty()
                ? Optional.of("it is on timeline " + other.timeline())
                : Optional.empty();
    }

    private static Decision waits(Situation s, Duration left, SortedMap<MemberName, String> why) {
        return Decision.of(
                        "leader.waits-after-absence",
                        "the leader key outlasted its lease. If etcd was restored from a backup, another member may lead for up to "
                                + left.toSeconds()
                                + " s: "
                                + Candidates.describe(why),
                        s.memory())
                .after(Election.SOON);
    }

    /** The member also stays out of elections for as long as the other leader's lease may last. */
    private static Decision givesUp(Situation s, long until, SortedMap<MemberName, String> why) {
        return Decision.of(
                        "leader.replaced-gives-up-lead",
                        "the leader key outlasted its lease, and another member has led since: "
                                + Candidates.describe(why),
                        s.memory().withYieldUntil(OptionalLong.of(until)),
                        new Action.ReleaseLeadership(Optional.empty()))
                .atOnce();
    }
}
