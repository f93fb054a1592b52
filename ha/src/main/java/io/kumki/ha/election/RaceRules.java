package io.kumki.ha.election;

import static io.kumki.ha.election.Election.abstains;
import static io.kumki.ha.election.Election.ask;
import static io.kumki.ha.election.Election.defers;
import static io.kumki.ha.election.Election.electorate;
import static io.kumki.ha.election.Election.lacksVotes;
import static io.kumki.ha.election.Election.no;
import static io.kumki.ha.election.Election.position;
import static io.kumki.ha.election.Election.take;
import static io.kumki.ha.keys.OtherMembers.SOON;
import static io.kumki.ha.keys.OtherMembers.answers;
import static io.kumki.ha.keys.Requests.askedToStepDown;

import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Ranking;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.ha.fencing.FailsafeRules;
import io.kumki.ha.history.CleanRelease;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.keys.SyncKey;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.ElectionMemory;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Rule;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The ordinary race of the standbys for a free leader key. */
final class RaceRules {

    /** The shortest wait for a primary that still sends WAL: etcd may have lost its lease. */
    private static final Duration SHORTEST_WAIT_FOR_FLOWING_WAL = Duration.ofSeconds(2);

    /** How long a streaming standby watches its stream before it concludes that no WAL arrives. */
    private static final Duration LOOK_FOR_FLOWING_WAL = Duration.ofMillis(200);

    /** A short {@code ttl} doesn't make the last leader's machine start any faster. */
    private static final Duration SHORTEST_WAIT_FOR_LAST_LEADER = Duration.ofSeconds(30);

    /** A standby wins if none of these rules applies. */
    private static final List<Rule> ORDER =
            List.of(
                    // the local WAL
                    RaceRules::lacksLastRecord,
                    RaceRules::lagsTooMuch,
                    RaceRules::isOnOldTimeline,
                    WalFetch::continues,
                    // the other members
                    RaceRules::asksAll,
                    FailsafeRules::barsLeadership,
                    RivalRules::decide,
                    RaceRules::needsVotes,
                    // the former leader
                    RaceRules::waitsForFlowingWal,
                    // the members that can't lead
                    WalFetch::begins);

    private RaceRules() {}

    static Decision decide(Situation s) {
        return Rule.first(ORDER, s).orElseGet(() -> wins(s));
    }

    private static Decision wins(Situation s) {
        String reason =
                "the leader key is free and no reachable member is better; local position "
                        + position(s);
        return awaitsLastRecord(s) || Election.ranking(s).isTooFarBehind(position(s))
                ? take(s, "election.wins", reason + ". Commits may be lost, because " + lacking(s))
                        .asWarning()
                : take(s, "election.wins", reason);
    }

    private static Optional<Decision> lacksLastRecord(Situation s) {
        Duration ttl = s.settings().timing().ttl();
        boolean losesCommits =
                awaitsLastRecord(s) && CleanRelease.leader(s).isPresent() && !SyncKey.syncActive(s);
        Duration limit =
                losesCommits
                        ? Durations.longer(ttl.multipliedBy(2), SHORTEST_WAIT_FOR_LAST_LEADER)
                        : ttl;
        Duration left = limit.minus(Election.vacantFor(s));
        return (awaitsLastRecord(s) || missingUpToShutdown(s) > 0) && left.isPositive()
                ? defers(
                        s,
                        "election.lacks-last-record",
                        lacking(s)
                                + ", so it waits up to "
                                + left.toSeconds()
                                + " s for a member that has them")
                : Optional.empty();
    }

    /**
     * After a planned stop, and when a whole cluster starts, a member with more WAL is probably on
     * its way.
     */
    private static boolean awaitsLastRecord(Situation s) {
        boolean clusterStarts =
                s.memory().election().lastLocked().isEmpty()
                        && !SyncKey.syncActive(s)
                        && !Election.ranking(s).isTooFarBehind(position(s));
        boolean planned = askedToStepDown(s).isPresent() || CleanRelease.leader(s).isPresent();
        return (planned || clusterStarts)
                && !s.followsRemote()
                && Ranking.lag(s.cluster(), position(s)) > 0;
    }

    /**
     * When a whole cluster starts, the archive has every commit but not the shutdown checkpoint. A
     * promotion without it would force the last leader to rewind.
     */
    private static long missingUpToShutdown(Situation s) {
        return CleanRelease.leader(s)
                .filter(_ -> s.memory().election().lastLocked().isEmpty() && !s.followsRemote())
                .flatMap(ClusterStatus.Writer::shutdownLsn)
                .map(checkpoint -> checkpoint.bytesBeyond(position(s)))
                .orElse(0L);
    }

    private static String lacking(Situation s) {
        return "this member lacks the last "
                + Math.max(Ranking.lag(s.cluster(), position(s)), missingUpToShutdown(s))
                + " bytes that "
                + s.cluster()
                        .status()
                        .writer()
                        .map(last -> last.name().value())
                        .orElse("the last leader")
                + " wrote";
    }

    private static Optional<Decision> lagsTooMuch(Situation s) {
        long lag = Ranking.lag(s.cluster(), position(s));
        Duration left = s.settings().maximumLagTimeout().minus(Election.vacantFor(s));
        return Election.ranking(s).isBarredByLag(position(s), Election.vacantFor(s))
                ? abstains(
                                s,
                                "election.lags-too-much",
                                "this member lags "
                                        + lag
                                        + " bytes, "
                                        + (lag - s.settings().maximumLagOnFailover())
                                        + " more than maximum_lag_on_failover")
                        .map(waits -> left.isPositive() ? waits.after(left) : waits)
                : Optional.empty();
    }

    private static Optional<Decision> isOnOldTimeline(Situation s) {
        int cluster = s.cluster().history().clusterTimeline();
        return Election.ranking(s).isOldTimeline(s.timeline())
                ? abstains(
                        s,
                        "election.old-timeline",
                        "this member is on timeline "
                                + s.timeline()
                                + ", the cluster on "
                                + cluster)
                : Optional.empty();
    }

    private static Optional<Decision> asksAll(Situation s) {
        List<Member> others = new ArrayList<>(electorate(s));
        if (s.settings().fastFailover()) {
            // a member that can't lead may have more WAL, and delays nothing if its machine is
            // silent
            OtherMembers.toAsk(s, Optional.empty()).stream()
                    .filter(member -> !others.contains(member))
                    .forEach(others::add);
        }
        return s.peers().isEmpty() && !others.isEmpty()
                ? Optional.of(ask(s, "election.asks-everybody", "the leader key is free", others))
                : Optional.empty();
    }

    private static Optional<Decision> needsVotes(Situation s) {
        int missing = EtcdRollback.commitsInDoubt(s) ? 0 : Candidates.missingVotes(s);
        return missing > 0 ? Optional.of(lacksVotes(s, missing)) : Optional.empty();
    }

    static Optional<Decision> waitsForFlowingWal(Situation s) {
        boolean mayFlow =
                !hasSteppedDown(s, askedToStepDown(s))
                        && !s.followsRemote()
                        && s.memory().election().fetch().isEmpty();
        return mayFlow
                        && s.server().answer().orElse(null)
                                instanceof LocalServer.Answer.Standby standby
                ? walFlows(s, standby)
                : Optional.empty();
    }

    /**
     * A request doesn't prove that the leader stepped down. etcd may have dropped the key before
     * the leader read the request.
     */
    private static boolean hasSteppedDown(Situation s, Optional<MemberName> asked) {
        return switch (asked.map(name -> answers(s).get(name)).orElse(null)) {
            case PeerAnswer.Reached answer -> !answer.primary();
            case PeerAnswer.NoPosition(ServerState state, ServerRole role, _) ->
                    role.is(ServerRole.REPLICA)
                            || state.is(ServerState.STOPPING, ServerState.STOPPED);
            case PeerAnswer.Unreachable _ -> false;
            case null -> false;
        };
    }

    /**
     * WAL that grows although there is no leader comes from a primary that lives: etcd may have
     * lost its lease.
     */
    private static Optional<Decision> walFlows(Situation s, LocalServer.Answer.Standby standby) {
        ElectionMemory.Vacancy vacancy = s.memory().election().vacancy().orElseThrow();
        boolean streams = standby.receiver().filter(LocalServer.Receiver::streaming).isPresent();
        boolean grew = standby.position().compareTo(vacancy.receivedAtStart()) > 0;
        // a voter interrupts its stream to stop confirming, which says nothing about the primary
        boolean mayReconnect = grew && SyncKey.votesCount(s) && !standby.confirms();
        if (!streams && !mayReconnect) {
            return Optional.empty();
        }
        Duration vacant = s.since(vacancy.sinceNanos());
        Duration quarter = s.settings().timing().ttl().dividedBy(4);
        Duration bound = Durations.longer(quarter, SHORTEST_WAIT_FOR_FLOWING_WAL);
        if (grew && vacant.compareTo(bound) < 0) {
            return Optional.of(
                    no(
                                    s,
                                    "election.wal-still-flows",
                                    "the leader key is gone but its server still sends WAL; waiting for it up to "
                                            + bound.toMillis()
                                            + " ms")
                            .after(SOON));
        }
        // a fast failover has watched the stream already
        boolean watched =
                s.memory()
                        .standby()
                        .fastFailover()
                        .silence()
                        .filter(silence -> !s.since(silence.quietAtNanos()).isNegative())
                        .isPresent();
        if (!grew && !watched && vacant.compareTo(LOOK_FOR_FLOWING_WAL) < 0) {
            return Optional.of(
                    no(
                                    s,
                                    "election.looks-whether-wal-flows",
                                    "the stream of the lost leader is still open")
                            .after(LOOK_FOR_FLOWING_WAL));
        }
        return Optional.empty();
    }
}
