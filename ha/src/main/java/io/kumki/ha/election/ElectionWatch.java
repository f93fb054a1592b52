package io.kumki.ha.election;

import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.ElectionMemory;
import io.kumki.ha.model.ElectionMemory.LastLocked;
import io.kumki.ha.model.ElectionMemory.RequestSeen;
import io.kumki.ha.model.ElectionMemory.Vacancy;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.StoreTrust;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/** Follows the leader key and the requests for another leader from turn to turn. */
public final class ElectionWatch {

    private ElectionWatch() {}

    /**
     * @param trust with this turn's observation
     */
    public static ElectionMemory observe(Situation s, StoreTrust trust) {
        ElectionMemory known =
                s.memory()
                        .election()
                        .withVacancy(vacancy(s))
                        .withRequest(request(s))
                        .withFetch(WalFetch.observe(s))
                        .withLeaderlessSinceNanos(LongVacancy.since(s));
        if (!trust.doubt().equals(s.memory().history().storeTrust().doubt())) {
            known = known.withElectedOn(OptionalLong.empty());
        }
        if (s.cluster().leadership() instanceof Leadership.Held held) {
            known =
                    known.withLastLocked(
                            Optional.of(new LastLocked(held.holder(), members(s, held.holder()))));
        }
        // in maintenance mode, this distinguishes a stop for a hand-over from an operator's stop
        boolean staysStopped =
                s.paused() && s.server().postmaster() == LocalServer.Postmaster.STOPPED;
        return (s.yieldIsOver() && !staysStopped) || handOverIsComplete(s)
                ? known.withYieldUntilNanos(OptionalLong.empty())
                : known;
    }

    /**
     * The successor is a primary, so a switchover back needn't wait. Any other reason to yield
     * lasts its full time.
     */
    private static boolean handOverIsComplete(Situation s) {
        ElectionMemory known = s.memory().election();
        return known.yieldUntilNanos().equals(known.handOverUntilNanos())
                && s.server().standby()
                && s.cluster().leadership() instanceof Leadership.Held held
                && !held.isByFailsafeCall()
                && !held.holder().equals(s.me())
                && s.cluster()
                        .leaderMember()
                        .filter(leader -> leader.status().primary())
                        .isPresent();
    }

    private static Optional<RequestSeen> request(Situation s) {
        if (!s.cluster().failover().present()) {
            return Optional.empty();
        }
        long revision = s.cluster().failover().modRevision();
        return s.memory()
                .election()
                .request()
                .filter(seen -> seen.modRevision() == revision)
                .or(() -> Optional.of(new RequestSeen(revision, s.nowNanos())));
    }

    /** A leader without a live member key keeps the addresses it was last known by. */
    private static SortedMap<MemberName, Member> members(Situation s, MemberName holder) {
        if (s.cluster().members().containsKey(holder)) {
            return s.cluster().members();
        }
        SortedMap<MemberName, Member> members = new TreeMap<>(s.cluster().members());
        s.memory()
                .election()
                .lastLocked()
                .map(last -> last.members().get(holder))
                .ifPresent(member -> members.put(holder, member));
        return members;
    }

    private static Optional<Vacancy> vacancy(Situation s) {
        if (!s.vacant()) {
            return Optional.empty();
        }
        Optional<Lsn> leaderLsn = s.cluster().status().leaderLsn();
        return s.memory()
                .election()
                .vacancy()
                .filter(known -> known.leaderLsn().equals(leaderLsn))
                .or(() -> Optional.of(new Vacancy(s.nowNanos(), s.position(), leaderLsn)));
    }
}
