package io.kumki.ha.election;

import static io.kumki.ha.election.Election.abstains;
import static io.kumki.ha.election.Election.defers;
import static io.kumki.ha.election.Election.no;
import static io.kumki.ha.keys.OtherMembers.SOON;
import static io.kumki.ha.keys.Requests.dueRequest;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.ha.history.EarlierCopy;
import io.kumki.ha.history.Following;
import io.kumki.ha.history.TimelineCheck;
import io.kumki.ha.history.WalOrigin;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.keys.SyncKey;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Rule;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.standby.NewLeaderRules;
import java.util.List;
import java.util.Optional;

/**
 * The leader key is free, and the local server is up: may this member take the key?
 *
 * <p>Each member asks all others, and defers to a running primary or a better standby. One
 * transaction takes the key, so only one of several equal members wins.
 */
public final class ElectionRules {

    /** What decides for a standby before the ordinary race ({@link RaceRules}). */
    private static final List<Rule> BEFORE_RACE =
            List.of(
                    // this member isn't available
                    WalFetch::replacesDamagedWal,
                    ElectionRules::yields,
                    ElectionRules::isTaggedNofailover,
                    ElectionRules::isUnfit,
                    ElectionRules::isPaused,
                    // its data may be wrong or incomplete; a failover by hand overrides these
                    ElectionRules::isEarlierCopy,
                    ElectionRules::isOnForeignTimeline,
                    ElectionRules::isOnUnconfirmedTimeline,
                    ElectionRules::isOnUnpublishedTimeline,
                    ElectionRules::waitsAfterRollback,
                    EmptyStoreElection::barsLeadership,
                    ElectionRules::cannotReadSyncKey,
                    ElectionRules::isNotSynchronous,
                    // an operator has chosen
                    RequestedElection::decide);

    private ElectionRules() {}

    public static Optional<Decision> decide(Situation s) {
        if (!s.vacant()) {
            return Optional.empty();
        }
        return Optional.of(LongVacancy.explained(s, decideVacant(s)));
    }

    private static Decision decideVacant(Situation s) {
        return switch (s.server().answer().orElse(null)) {
            case null -> no(s, "election.server-silent", "the local server didn't answer");
            case LocalServer.Answer.Primary primary -> PrimaryElection.decide(s, primary);
            case LocalServer.Answer.Standby _ ->
                    FinalVotes.whileWaiting(
                            s, followsRemoteMeanwhile(s, leavesLostLeader(s, standby(s))));
        };
    }

    private static Decision leavesLostLeader(Situation s, Decision decision) {
        return decision.actions().isEmpty()
                ? NewLeaderRules.inElection(s).orElse(decision)
                : decision;
    }

    /** A member that can't lead a standby cluster may only lack WAL that the remote has. */
    private static Decision followsRemoteMeanwhile(Situation s, Decision decision) {
        StandbyTarget target = Following.target(s);
        boolean changes =
                target.source() == StandbyTarget.Source.REMOTE_MEANWHILE
                        && !s.followsTarget()
                        && decision.actions().isEmpty()
                        && s.ongoing().isEmpty()
                        && s.reached(s.memory().rejoin().retryAtNanos());
        return changes
                ? Decision.of(
                        "election.follows-remote",
                        "there is no leader ("
                                + decision.reason()
                                + "): following "
                                + target.described(),
                        s.memory(),
                        new Action.Start(new Operation.Follow(target)))
                : decision;
    }

    private static Decision standby(Situation s) {
        return Rule.first(BEFORE_RACE, s).orElseGet(() -> RaceRules.decide(s));
    }

    private static Optional<Decision> yields(Situation s) {
        return !s.yieldIsOver()
                ? defers(
                        s,
                        "election.yields",
                        "this member gave up the leader key a moment ago, or confirmed another leader in failsafe mode")
                : Optional.empty();
    }

    private static Optional<Decision> isTaggedNofailover(Situation s) {
        return s.self().tags().nofailover()
                ? abstains(
                        s,
                        "election.tagged-nofailover",
                        "following a different leader because I am not allowed to promote")
                : Optional.empty();
    }

    private static Optional<Decision> isUnfit(Situation s) {
        return s.self().unfit().map(why -> no(s, "election.unfit", why));
    }

    private static Optional<Decision> isPaused(Situation s) {
        return s.paused() && dueRequest(s).isEmpty()
                ? abstains(
                        s,
                        "election.paused",
                        "maintenance mode: no member is promoted automatically")
                : Optional.empty();
    }

    private static Optional<Decision> isOnForeignTimeline(Situation s) {
        return TimelineCheck.foreign(s)
                .filter(_ -> !Requests.askedForByHand(s))
                .map(why ->
                        no(
                                        s,
                                        "election.foreign-timeline",
                                        why
                                                + (TimelineCheck.ended(s).isPresent()
                                                        ? TimelineCheck.REMEDY_IF_ENDED
                                                        : TimelineCheck.REMEDY))
                                .needingOperator());
    }

    private static Optional<Decision> isOnUnconfirmedTimeline(Situation s) {
        return TimelineCheck.unconfirmed(s)
                .filter(_ -> !Requests.askedForByHand(s))
                .map(why ->
                        no(s, "election.unconfirmed-timeline", why + TimelineCheck.REMEDY)
                                .after(SOON));
    }

    /**
     * A leader publishes its timeline before it chooses standbys, so a sync key with standbys is
     * older than that promotion. The key stays as it is, because it may still be right about the
     * other members.
     */
    private static Optional<Decision> isOnUnpublishedTimeline(Situation s) {
        boolean outdated =
                SyncKey.syncActive(s)
                        && !EtcdRollback.commitsInDoubt(s)
                        && s.cluster().sync().names(s.me())
                        && !s.cluster().sync().standbys().isEmpty()
                        && TimelineCheck.streamedUnpublished(s);
        if (!outdated || Requests.askedForByHand(s)) {
            return Optional.empty();
        }
        String why =
                "this standby has streamed timeline "
                        + s.timeline()
                        + ", which etcd doesn't show, so the key \"sync\" may be outdated."
                        + " Perhaps etcd was restored, or a server was promoted by hand."
                        + " Choose the member with the right data: kumkictl failover --candidate NAME";
        return Optional.of(no(s, "election.unpublished-timeline", why).needingOperator());
    }

    private static Optional<Decision> waitsAfterRollback(Situation s) {
        return RollbackElection.barsLeadership(s, s.server().answer().orElseThrow());
    }

    private static Optional<Decision> cannotReadSyncKey(Situation s) {
        return SyncKey.syncActive(s)
                        && s.cluster().sync().isUnreadable()
                        && !Requests.askedForByHand(s)
                ? abstains(
                        s,
                        "election.sync-unreadable",
                        "the key \"sync\" can't be read, so it doesn't show which member has every"
                                + " acknowledged commit. The member with the newest data must be named by"
                                + " hand: kumkictl failover --candidate")
                : Optional.empty();
    }

    private static Optional<Decision> isNotSynchronous(Situation s) {
        boolean outsider =
                SyncKey.syncActive(s)
                        && !EtcdRollback.commitsInDoubt(s)
                        && !s.cluster().sync().names(s.me())
                        && (s.synchronousMode() != ClusterSettings.SynchronousMode.QUORUM
                                || !WalOrigin.isOfSyncLeader(s));
        boolean chosen = dueRequest(s).isPresent() && Requests.askedForByHand(s);
        return outsider && !chosen
                ? abstains(s, "election.not-synchronous", "this member isn't a synchronous standby")
                : Optional.empty();
    }

    /**
     * The leader key is free, and the local server is a standby. Replay may still close its gap.
     */
    private static Optional<Decision> isEarlierCopy(Situation s) {
        return EarlierCopy.why(s)
                .filter(_ -> !Requests.askedForByHand(s))
                .flatMap(why -> Election.defers(s, "election.earlier-copy", why));
    }
}
