package io.kumki.ha.leader;

import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Ranking;
import io.kumki.ha.fencing.LeaseGapRules;
import io.kumki.ha.history.CleanRelease;
import io.kumki.ha.history.TimelineCheck;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.keys.Requests;
import io.kumki.ha.keys.SyncKey;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.ArchivePatience;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Rule;
import io.kumki.ha.model.Situation;
import io.kumki.ha.standby.FastFailoverRules;
import io.kumki.ha.sync.FailedPromotions;
import io.kumki.ha.sync.SyncTakeover;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** This member holds the leader key, and its server is a running standby. */
public final class PromotionRules {

    /** The server is promoted if none of these rules applies. */
    private static final List<Rule> ORDER =
            List.of(
                    PromotionRules::isPaused,
                    PromotionRules::yields,
                    PromotionRules::isUnfit,
                    PromotionRules::holdsKeyFromBackup,
                    LeaseGapRules::barsPrimary,
                    PromotionRules::isOnForeignTimeline,
                    PromotionRules::isNotSynchronous,
                    PromotionRules::hasDamagedWal,
                    PromotionRules::keepsTimeline,
                    PromotionRules::notesSyncKey);

    private PromotionRules() {}

    static Decision decide(Situation s) {
        return Rule.first(ORDER, s).orElseGet(() -> promotes(s));
    }

    private static Optional<Decision> isPaused(Situation s) {
        boolean asked = s.cluster().failover().candidate().filter(s.me()::equals).isPresent();
        return s.paused() && !asked
                ? Optional.of(
                        givesBothKeysBack(
                                s,
                                Optional.empty(),
                                "pause.standby-gives-up-lead",
                                "maintenance mode, and the server isn't a primary any more"))
                : Optional.empty();
    }

    private static Optional<Decision> yields(Situation s) {
        return !s.yieldIsOver() ? Optional.of(givesUpAfterFailure(s)) : Optional.empty();
    }

    /**
     * This also applies to a stopped server, so that the others needn't wait until it runs again.
     */
    public static Decision givesUpAfterFailure(Situation s) {
        return givesBothKeysBack(
                s,
                Optional.empty(),
                "leader.gives-up-after-failed-promotion",
                "the promotion failed a moment ago, or this member confirmed another leader in failsafe mode");
    }

    /**
     * Releases the leader key, and first restores the sync key that a failed promotion replaced.
     */
    public static Decision givesBothKeysBack(
            Situation s, Optional<Lsn> finalLsn, String rule, String reason) {
        List<Action> actions = new ArrayList<>(FailedPromotions.putsKeyBack(s).stream().toList());
        actions.add(new Action.ReleaseLeadership(finalLsn));
        return new Decision(rule, reason, actions, s.memory(), new Decision.Next.LoopWait());
    }

    private static Optional<Decision> isUnfit(Situation s) {
        return s.self()
                .unfit()
                .filter(_ -> !s.paused())
                .flatMap(why -> givesUp(s, "leader.unfit-gives-up-lead", why));
    }

    private static Optional<Decision> holdsKeyFromBackup(Situation s) {
        return EtcdRollback.leaderKeyIsOld(s) && !Requests.askedForByHand(s)
                ? givesUp(
                        s,
                        "leader.set-back-gives-up-lead",
                        "etcd was rolled back, and its leader key names this member, which isn't a primary")
                : Optional.empty();
    }

    private static Optional<Decision> isOnForeignTimeline(Situation s) {
        return TimelineCheck.foreign(s)
                .filter(_ -> !Requests.askedForByHand(s))
                .flatMap(why -> givesUp(s, "leader.foreign-timeline-gives-up-lead", why));
    }

    private static Optional<Decision> isNotSynchronous(Situation s) {
        return SyncTakeover.barred(s)
                .flatMap(why -> givesUp(s, "leader.not-synchronous-gives-up-lead", why));
    }

    private static Optional<Decision> hasDamagedWal(Situation s) {
        return s.server()
                .health()
                .damagedWal()
                .filter(_ -> !Requests.askedForByHand(s))
                .flatMap(damage ->
                        givesUp(s, "leader.damaged-wal-gives-up-lead", damage.described()));
    }

    /**
     * A standby looks for a later timeline when its stream ends, and may be fetching one right now.
     * After a switchover its WAL is too new for that, and a failover by hand accepts any timeline.
     * A lost leader's unpublished timeline is ignored too, because it looks like a test restore's.
     */
    private static Optional<Decision> keepsTimeline(Situation s) {
        boolean switchover =
                Requests.askedToStepDown(s).isPresent()
                        && Ranking.lag(s.cluster(), s.position()) <= 0;
        boolean due =
                !s.memory().leader().archiveChecked()
                        && TimelineCheck.hasArchive(s)
                        && TimelineCheck.mayIgnoreLater(s, s.timeline())
                        && s.timeline() == s.memory().history().timelines().newest()
                        && !switchover
                        && !Requests.askedForByHand(s);
        return due
                ? Optional.of(
                        Decision.of(
                                "leader.keeps-timeline",
                                "the promotion must not replay a later timeline from the archive, which no leader of this cluster began",
                                s.memory(),
                                new Action.Start(
                                        new Operation.KeepTimeline(
                                                s.timeline(), archivePatience(s)))))
                : Optional.empty();
    }

    /**
     * The archive may have died with the leader. A successor by the sync key has every acknowledged
     * commit without it, and no other member was promoted since that key was written. But if the
     * successor lagged, the archive may have commits that didn't wait for a standby.
     */
    private static ArchivePatience archivePatience(Situation s) {
        boolean lagged =
                Ranking.lag(s.cluster(), s.position()) > 0
                        || s.server().answer().orElse(null)
                                        instanceof LocalServer.Answer.Standby standby
                                && standby.receiver()
                                        .filter(stream ->
                                                stream.latestEndLsn().compareTo(s.position()) > 0)
                                        .isPresent();
        return FastFailoverRules.confirmedSilent(s).isPresent()
                        && SyncKey.syncActive(s)
                        && s.memory().history().timelines().told()
                        && !lagged
                ? ArchivePatience.BRIEF
                : ArchivePatience.FULL;
    }

    private static Optional<Decision> notesSyncKey(Situation s) {
        return FailedPromotions.remembersAnother(s)
                ? Optional.of(
                        Decision.of(
                                        "leader.notes-synchronous-key",
                                        "the key \"sync\" was written since this member was elected, and is put"
                                                + " back if its promotion fails",
                                        s.memory()
                                                .inLeader(it ->
                                                        it.withPromotions(
                                                                FailedPromotions.electedBy(s))))
                                .atOnce())
                : Optional.empty();
    }

    private static Decision promotes(Situation s) {
        FailoverRequest request = s.cluster().failover();
        List<Action> actions = new ArrayList<>(SyncTakeover.steps(s));
        if (Requests.askedToStepDown(s).isEmpty()
                && CleanRelease.leader(s).isEmpty()
                && s.self().rejoin().canRewind()) {
            // the last step writes the settings, and those before it may fail
            actions.add(actions.size() - 1, new Action.PauseWalRecycling());
        }
        CleanRelease.removal(s).ifPresent(actions::addFirst);
        if (s.server().health().damagedWal().isPresent()) {
            actions.add(new Action.AcceptDamagedWal());
        }
        actions.add(new Action.Start(new Operation.Promote()));
        if (request.present()) {
            actions.add(new Action.ClearRequest(OptionalLong.of(request.modRevision())));
        }
        Optional<String> reuse = TimelineCheck.reusedByPromotion(s);
        return new Decision(
                "leader.promotes",
                "promoted self to leader by acquiring session lock"
                        + reuse.map(warning -> ". " + warning).orElse(""),
                actions,
                s.memory(),
                new Decision.Next.LoopWait(),
                reuse.isPresent() ? Decision.Severity.WARNING : Decision.Severity.ROUTINE);
    }

    private static Optional<Decision> givesUp(Situation s, String rule, String reason) {
        return Optional.of(givesBothKeysBack(s, Optional.empty(), rule, reason));
    }
}
