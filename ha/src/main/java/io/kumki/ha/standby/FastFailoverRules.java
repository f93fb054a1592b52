package io.kumki.ha.standby;

import io.kumki.dcs.cluster.FastFailover;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.fencing.FailsafeRules;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.keys.SyncKey;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.FastFailoverMemory;
import io.kumki.ha.model.FastFailoverMemory.Freed;
import io.kumki.ha.model.FastFailoverMemory.Silence;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.ShortLease;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The standbys agree that the leader's machine is silent, wait until its guard holds the server,
 * and free the leader key (ADR 23). A wrong suspicion costs a failover, but no synchronous commit.
 */
public final class FastFailoverRules {

    private static final Duration AGAIN = Duration.ofMillis(50);

    /**
     * The other standbys notice a dead machine within this time. After it, they are asked less
     * often.
     */
    private static final Duration NOTICED_WITHIN = Duration.ofSeconds(3);

    private static final Duration LATER = Duration.ofSeconds(1);

    /** A turn that learns of the silence later than this was cut off from etcd, or suspended. */
    private static final Duration OWN_OUTAGE = Duration.ofMillis(4_500);

    /** After an outage of the whole network, the leader's link may return this much later. */
    private static final Duration AFTER_OWN_OUTAGE = Duration.ofSeconds(2);

    /** WAL from a silent machine shows that only new connections fail. */
    private static final Duration QUIET_AFTER_WAL = Duration.ofSeconds(5);

    private FastFailoverRules() {}

    /** What this turn shows. */
    public static FastFailoverMemory observe(Situation s) {
        FastFailoverMemory known = s.memory().standby().fastFailover();
        return new FastFailoverMemory(
                silence(s, known.silence()),
                known.freed(),
                known.mayHaveVoted() || !s.otherLeads());
    }

    private static Optional<Silence> silence(Situation s, Optional<Silence> known) {
        if (silentLeader(s).isEmpty()
                || !(s.server().answer().orElse(null)
                        instanceof LocalServer.Answer.Standby standby)) {
            return Optional.empty();
        }
        int others = s.machines().silent().size() - 1;
        long quietAt =
                known.filter(before -> before.received().equals(standby.receivedLsn()))
                        .map(Silence::quietAtNanos)
                        .orElse(
                                s.nowNanos()
                                        + (known.isEmpty() ? AGAIN : QUIET_AFTER_WAL).toNanos());
        boolean wasCutOff =
                s.etcdSilent()
                        || known.map(before -> others < before.othersSilent())
                                .orElseGet(() -> sinceGrant(s).compareTo(OWN_OUTAGE) > 0);
        long trustedAt =
                wasCutOff
                        ? s.nowNanos() + AFTER_OWN_OUTAGE.toNanos()
                        : known.map(Silence::trustedAtNanos).orElse(s.nowNanos());
        return Optional.of(new Silence(standby.receivedLsn(), quietAt, trustedAt, others));
    }

    private static Duration sinceGrant(Situation s) {
        return s.since(s.machines().shortLease().grantedNanos().orElse(s.nowNanos()));
    }

    /** The revision for which this member's grants have run out for good; 0 for none. */
    public static long lapsedRevision(Situation s) {
        long closed = s.machines().shortLease().closed();
        return closed > 0 && sinceGrant(s).compareTo(ShortLease.OVER_AFTER) >= 0 ? closed : 0;
    }

    /**
     * In strict mode, the silent leader that this standby reports in its member key. It must reach
     * another standby, or a successor couldn't commit either.
     */
    public static Optional<MemberName> complaint(Situation s) {
        return confirmedSilent(s)
                .filter(_ ->
                        s.settings().synchronousModeStrict()
                                && s.cluster().members().size() - s.machines().silent().size() > 1);
    }

    /**
     * The primary that this member would agree to replace. WAL that arrived during the silence
     * rules that out.
     */
    public static Optional<MemberName> confirmedSilent(Situation s) {
        boolean walArrived =
                silence(s, s.memory().standby().fastFailover().silence())
                        .filter(known -> known.quietAtNanos() - s.nowNanos() > AGAIN.toNanos())
                        .isPresent();
        return silentLeader(s).filter(_ -> !walArrived);
    }

    /** A promise in failsafe mode rules it out. */
    private static Optional<MemberName> silentLeader(Situation s) {
        return s.cluster()
                .sync()
                .leader()
                .filter(leader ->
                        s.settings().fastFailover()
                                && s.machines().silent().contains(leader)
                                && s.yieldIsOver()
                                && !EtcdRollback.commitsInDoubt(s));
    }

    /**
     * A delayed answer of etcd may show a leader whose key was freed since. A voter that followed
     * it would confirm commits after its final vote. While it sees a leader, it gives no such vote,
     * so the next read is newer than all its votes.
     */
    public static Optional<Decision> readsAgainAfterVote(Situation s) {
        FastFailoverMemory known = s.memory().standby().fastFailover();
        if (!FastFailover.keyMayBeFreed(s.cluster(), s.settings())
                || !known.mayHaveVoted()
                || !s.otherLeads()
                || !SyncKey.votesCount(s)) {
            return Optional.empty();
        }
        return Optional.of(
                Decision.of(
                                "follower.checks-leader-key",
                                "this member may have voted, so it reads the leader key again before it confirms commits",
                                s.memory()
                                        .inStandby(it ->
                                                it.withFastFailover(known.withMayHaveVoted(false))))
                        .atOnce());
    }

    public static Optional<Decision> decide(Situation s) {
        Optional<Silence> silence = s.memory().standby().fastFailover().silence();
        if (silence.isEmpty()
                || !(s.cluster().leadership() instanceof Leadership.Held held)
                || !takesPart(s, held)) {
            return Optional.empty();
        }
        Duration quiet = s.since(silence.get().quietAtNanos());
        if (quiet.isNegative()) {
            return Optional.of(waits(s, held, "its WAL may still arrive").after(quiet.negated()));
        }
        Optional<Decision> lease = endsShortLease(s, held, silence.get());
        if (lease.isPresent() || !mayFree(s)) {
            return lease;
        }
        if (s.machines().shortLease().seen() != FastFailover.revision(s.cluster())) {
            return Optional.of(
                    waits(
                                    s,
                                    held,
                                    "its guard hasn't promised to hold the server, so the lease decides")
                            .after(LATER));
        }
        List<Member> standbys =
                OtherMembers.toAsk(s, Optional.empty()).stream()
                        .filter(member -> !member.name().equals(held.holder()))
                        .toList();
        if (s.peers().isEmpty() && !standbys.isEmpty()) {
            return Optional.of(
                    Decision.of(
                            "follower.asks-about-leader",
                            isSilent(held),
                            s.memory(),
                            new Action.AskMembers(standbys)));
        }
        Duration again = quiet.compareTo(NOTICED_WITHIN) < 0 ? AGAIN : LATER;
        return Optional.of(
                objection(s, held.holder())
                        .map(why -> waits(s, held, why).after(again))
                        .orElseGet(() -> frees(s, held)));
    }

    /** Waits until this member's last grant has run out, and then refuses all further ones. */
    private static Optional<Decision> endsShortLease(
            Situation s, Leadership.Held held, Silence silence) {
        long revision = FastFailover.revision(s.cluster());
        if (s.machines().shortLease().grantedNanos().isEmpty()) {
            return Optional.of(waits(s, held, "its lease guard still sends beats").after(LATER));
        }
        Duration left = ShortLease.OVER_AFTER.minus(sinceGrant(s));
        if (left.isPositive()) {
            return Optional.of(waits(s, held, "its short lease hasn't run out").after(left));
        }
        Duration doubt = s.since(silence.trustedAtNanos()).negated();
        if (doubt.isPositive()) {
            return Optional.of(waits(s, held, "this member was cut off too").after(doubt));
        }
        return lapsedRevision(s) >= revision
                ? Optional.empty()
                : Optional.of(
                        Decision.of(
                                        "follower.ends-short-lease",
                                        isSilent(held) + ", and its short lease has run out",
                                        s.memory(),
                                        new Action.EndGrants(revision))
                                .after(AGAIN));
    }

    private static boolean takesPart(Situation s, Leadership.Held held) {
        return FastFailover.isPrepared(s.cluster(), s.settings())
                && !held.isByFailsafeCall()
                && s.cluster().sync().leader().equals(Optional.of(held.holder()))
                && s.cluster().sync().namesStandby(s.me());
    }

    private static boolean mayFree(Situation s) {
        return !s.self().tags().nofailover()
                && s.self().unfit().isEmpty()
                && Requests.dueRequest(s).isEmpty()
                && !freedInVain(s);
    }

    /** A primary that took its key back is left alone for one ttl. */
    private static boolean freedInVain(Situation s) {
        return s.memory()
                .standby()
                .fastFailover()
                .freed()
                .filter(last ->
                        last.timeline() == s.timeline()
                                && s.since(last.nanos()).compareTo(s.settings().timing().ttl()) < 0)
                .isPresent();
    }

    private static Optional<String> objection(Situation s, MemberName leader) {
        boolean alone = true;
        int voters = 0;
        for (Map.Entry<MemberName, PeerAnswer> answer : OtherMembers.answers(s).entrySet()) {
            if (answer.getValue() instanceof PeerAnswer.Reached other) {
                if (!other.silentLeader().equals(Optional.of(leader.value()))) {
                    return Optional.of(answer.getKey() + " doesn't confirm that");
                }
                alone = false;
                if (s.cluster().sync().namesStandby(answer.getKey())
                        && other.lapsedRevision() >= FastFailover.revision(s.cluster())) {
                    voters++;
                }
            } else if (answer.getValue() instanceof PeerAnswer.NoPosition other
                    && other.silentLeader().equals(Optional.of(leader.value()))) {
                // a base backup can take hours, and its agent watches the leader all the same
                alone = false;
            }
        }
        if (alone && !FastFailover.mayActAlone(s.cluster(), s.settings(), s.me())
                || voters < s.cluster().sync().syncQuorum()) {
            return Optional.of("too few other standbys confirm that");
        }
        return FailsafeRules.barsLeadership(s).map(Decision::reason);
    }

    private static Decision waits(Situation s, Leadership.Held held, String why) {
        return Decision.of("follower.leader-may-live", isSilent(held) + ", but " + why, s.memory());
    }

    private static Decision frees(Situation s, Leadership.Held held) {
        Optional<Freed> freed = Optional.of(new Freed(s.timeline(), s.nowNanos()));
        return Decision.of(
                        "follower.frees-leader-key",
                        isSilent(held) + ", and its server is suspended or dead by now",
                        s.memory()
                                .inStandby(it ->
                                        it.withFastFailover(it.fastFailover().withFreed(freed))),
                        new Action.FreeLeaderKey(held))
                .atOnce()
                .asWarning();
    }

    private static String isSilent(Leadership.Held held) {
        return "the machine of " + held.holder() + " is silent";
    }
}
