package io.kumki.ha.election;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Ranking;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.ha.fencing.FailsafeRules;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.SyncKey;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Which other members could take over, and what keeps each of the rest from it. */
public final class Candidates {

    private Candidates() {}

    /**
     * Why a member that was asked can't take over; empty if it can.
     *
     * @param required it must have everything up to here; empty: it may lag
     */
    public static Optional<String> refusal(
            PeerAnswer answer,
            Optional<Lsn> required,
            ClusterView cluster,
            ClusterSettings settings) {
        return answer instanceof PeerAnswer.Reached reached
                ? refusal(reached, required, cluster, settings)
                : refusalByHand(answer);
    }

    /**
     * Why a member can't take over in a manual failover, while no leader's server answers. In that
     * case, the operator decides what is lost.
     */
    public static Optional<String> refusalByHand(PeerAnswer answer) {
        return switch (answer) {
            case PeerAnswer.Unreachable(String why) -> Optional.of("not reachable: " + why);
            case PeerAnswer.NoPosition(ServerState state, ServerRole _, _) ->
                    Optional.of("its server is \"" + state + "\"");
            case PeerAnswer.Reached reached -> barred(reached);
        };
    }

    /** Whether a member lags further than an automatic failover allows, and how far. */
    public static Optional<String> lagsTooMuch(
            PeerAnswer answer, ClusterView cluster, ClusterSettings settings) {
        if (!(answer instanceof PeerAnswer.Reached reached)) {
            return Optional.empty();
        }
        long lag =
                Ranking.lag(
                        cluster,
                        new Ranking(cluster, settings)
                                .position(reached.timeline(), reached.position()));
        return lag <= settings.maximumLagOnFailover()
                ? Optional.empty()
                : Optional.of(
                        "it lags "
                                + lag
                                + " bytes, "
                                + (lag - settings.maximumLagOnFailover())
                                + " more than maximum_lag_on_failover");
    }

    private static Optional<String> barred(PeerAnswer.Reached reached) {
        if (reached.tags().nofailover()) {
            return Optional.of("tagged nofailover (or failover_priority 0)");
        }
        if (reached.watchdogFailed()) {
            return Optional.of("its required watchdog is missing");
        }
        return reached.primary() ? Optional.of("it already is a primary") : Optional.empty();
    }

    private static Optional<String> refusal(
            PeerAnswer.Reached reached,
            Optional<Lsn> required,
            ClusterView cluster,
            ClusterSettings settings) {
        Optional<String> barred = barred(reached);
        if (barred.isPresent()) {
            return barred;
        }
        if (reached.unable().isPresent()) {
            return reached.unable();
        }
        if (required.isPresent()) {
            Lsn position =
                    new Ranking(cluster, settings).position(reached.timeline(), reached.position());
            long missing = required.get().bytesBeyond(position);
            if (missing > 0) {
                return Optional.of("it lacks the last " + missing + " bytes of WAL");
            }
        }
        int clusterTimeline = cluster.history().clusterTimeline();
        if (new Ranking(cluster, settings).isOldTimeline(reached.timeline())) {
            return Optional.of(
                    "it is on timeline "
                            + reached.timeline()
                            + ", the cluster on "
                            + clusterTimeline);
        }
        return Optional.empty();
    }

    /** Each asked member that could not take over, with the reason. */
    public static SortedMap<MemberName, String> refusals(
            Situation s, List<Member> asked, Optional<Lsn> required, boolean onlySyncStandbys) {
        SortedMap<MemberName, String> refusals = new TreeMap<>();
        for (Member member : asked) {
            refusal(s, member.name(), required, onlySyncStandbys)
                    .ifPresent(reason -> refusals.put(member.name(), reason));
        }
        return refusals;
    }

    /**
     * As {@link #refusals}, for a hand-over without a candidate. The successor needs votes, so
     * enough voters must answer.
     */
    public static SortedMap<MemberName, String> refusalsWithVotes(
            Situation s, List<Member> asked, Optional<Lsn> required, boolean onlySyncStandbys) {
        SortedMap<MemberName, String> refusals = refusals(s, asked, required, onlySyncStandbys);
        int quorum = s.cluster().sync().syncQuorum();
        if (!onlySyncStandbys || !SyncKey.syncActive(s) || quorum == 0) {
            return refusals;
        }
        long voters =
                s.peers().orElse(new TreeMap<>()).entrySet().stream()
                        .filter(entry -> s.cluster().sync().namesStandby(entry.getKey()))
                        .filter(entry -> canVote(entry.getValue()))
                        .count();
        if (voters - 1 < quorum) {
            asked.forEach(member ->
                    refusals.putIfAbsent(
                            member.name(),
                            quorum
                                    + " others would have to vote for it, and "
                                    + Math.max(0, voters - 1)
                                    + " can"));
        }
        return refusals;
    }

    /**
     * Whether a member that answered could take a free key by itself. No member defers to one that
     * can't, because both would wait indefinitely.
     */
    static boolean couldLead(Situation s, MemberName name, PeerAnswer.Reached answer) {
        return !answer.tags().nofailover()
                && !answer.watchdogFailed()
                && answer.unable().isEmpty()
                && Election.ranking(s).countsAsRival(name, answer.timeline())
                && !FailsafeRules.keepsOther(s, name);
    }

    private static boolean canVote(PeerAnswer answer) {
        return answer instanceof PeerAnswer.Reached reached
                && !reached.tags().nofailover()
                && !reached.watchdogFailed()
                && !reached.position().isZero()
                && reached.complete();
    }

    private static Optional<String> refusal(
            Situation s, MemberName name, Optional<Lsn> required, boolean onlySyncStandbys) {
        if (onlySyncStandbys && SyncKey.syncActive(s) && !s.cluster().sync().namesStandby(name)) {
            return Optional.of("it isn't a synchronous standby");
        }
        PeerAnswer answer =
                s.peers()
                        .map(peers -> peers.get(name))
                        .orElse(new PeerAnswer.Unreachable("it was not asked"));
        if (answer instanceof PeerAnswer.Reached reached && reached.foreignTimeline().isPresent()) {
            return reached.foreignTimeline();
        }
        boolean mayLag =
                required.isPresent()
                        || SyncKey.syncActive(s) && s.cluster().sync().namesStandby(name);
        return refusal(answer, required, s.cluster(), s.settings())
                .or(() ->
                        mayLag ? Optional.empty() : lagsTooMuch(answer, s.cluster(), s.settings()));
    }

    /**
     * How many voters must still report that they have no more WAL than this member; 0 if votes
     * don't count. A member that isn't a voter needs one more.
     */
    static int missingVotes(Situation s) {
        Ranking ranking = Election.ranking(s);
        List<Lsn> voters = new ArrayList<>();
        OtherMembers.answers(s)
                .forEach((name, answer) -> {
                    if (s.cluster().sync().names(name)
                            && canVote(answer)
                            && answer instanceof PeerAnswer.Reached voter
                            && FinalVotes.isFinal(s, voter)) {
                        voters.add(ranking.position(voter.timeline(), voter.position()));
                    }
                });
        return ranking.missingVotes(s.me(), Election.position(s), voters);
    }
}
