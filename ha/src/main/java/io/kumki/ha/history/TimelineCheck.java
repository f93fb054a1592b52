package io.kumki.ha.history;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.LineRecord;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.dcs.cluster.TimelineHistory;
import io.kumki.ha.keys.OtherMembers;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.ha.model.Situation;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Timelines;
import java.util.Optional;
import java.util.OptionalInt;

/** Tells whether the local WAL is on one of the cluster's {@link Timelines}. */
public final class TimelineCheck {

    /** What an operator can do if there is no leader. */
    public static final String REMEDY =
            ". Start a member that has the cluster's WAL, preferably the last leader. If none is left, and"
                    + " you want the data of this one: kumkictl failover --candidate";

    /** The same after {@link #ended}. */
    public static final String REMEDY_IF_ENDED =
            ". Switch this machine off. Only if the survivor is lost too, and you give up its commits: kumkictl failover --candidate";

    private TimelineCheck() {}

    /** What this turn shows. */
    public static Timelines refresh(Situation s) {
        Timelines before = s.memory().history().timelines();
        if (s.etcdSilent()) {
            // otherwise this leader could later take its unpublished timeline for the archive's
            return before.exposed() && s.leadsByClock() ? before.including(begunHere(s)) : before;
        }
        Optional<Member> leader = s.cluster().leaderMember().filter(TimelineCheck::tells);
        int published = leader.map(member -> member.wal().timeline()).orElse(0);
        int inStore = Math.max(s.cluster().history().clusterTimeline(), published);
        int newest = Math.max(before.newest(), Math.max(inStore, begunHere(s)));
        int own = own(s);
        boolean belongs = own > 0 && own <= newest;
        long term =
                s.cluster().leadership() instanceof Leadership.Held held && !s.iHoldKey()
                        ? held.createRevision()
                        : before.term();
        // a short term can end between two reads, and then only the key "history" shows it
        boolean toldByHistory =
                isExposed(s)
                        && term == before.term()
                        && before.newest() > 0
                        && inStore > before.newest();
        boolean told =
                leader.isPresent()
                        || toldByHistory
                        || s.vacant() && lastLeaderBeganNone(s)
                        || (term == before.term()
                                ? before.told()
                                : (before.term() == 0
                                                && s.memory().election().lastLocked().isEmpty()
                                        || !s.leaderAwaitsPromotion()));
        boolean unexplained =
                before.told()
                        && newest > 0
                        && own > newest
                        && s.server().answer().orElse(null)
                                instanceof LocalServer.Answer.Standby standby
                        && (standby.receiver().isEmpty() || cascades(s));
        // remembered, because the last leader may not answer again
        boolean denied = isExposed(s) && s.vacant() && own > newest && lastLeaderIsBehind(s);
        return new Timelines(
                newest,
                before.ownBelonged() || belongs,
                term,
                told,
                unexplained || denied ? own : before.stray(),
                before.exposed() || isExposed(s));
    }

    /**
     * The last leader is a standby on a timeline that it didn't begin, so it has none to publish.
     */
    private static boolean lastLeaderBeganNone(Situation s) {
        return lastLeadersAnswer(s).flatMap(PeerAnswer.Reached::foreignTimeline).isPresent();
    }

    private static Optional<PeerAnswer.Reached> lastLeadersAnswer(Situation s) {
        return ofLastLeader(s)
                .filter(PeerAnswer.Reached.class::isInstance)
                .map(PeerAnswer.Reached.class::cast);
    }

    private static Optional<PeerAnswer> ofLastLeader(Situation s) {
        return s.peers()
                .flatMap(peers ->
                        s.memory().election().lastLocked().map(last -> peers.get(last.leader())));
    }

    /** A leader whose server is a primary, or follows the remote of a standby cluster. */
    private static boolean tells(Member leader) {
        return leader.status().role().is(ServerRole.PRIMARY, ServerRole.STANDBY_LEADER);
    }

    /**
     * Replay never makes a primary: an agent or an operator did. One that runs beside the leader
     * doesn't count. In a standby cluster all timelines are the remote's, and belong.
     */
    private static int begunHere(Situation s) {
        boolean wasPrimary =
                s.server().answer().isPresent()
                        ? s.server().primary()
                        : s.server()
                                .control()
                                .filter(control ->
                                        !control.standbySignal() && !control.backupLabel())
                                .isPresent();
        return s.followsRemote() || wasPrimary && !s.otherLeads() ? own(s) : 0;
    }

    /**
     * A warning if a promotion here takes a number that the cluster has used. PostgreSQL takes the
     * first number without a history file, and sees the archive only through {@code
     * restore_command}.
     */
    public static Optional<String> reusedByPromotion(Situation s) {
        boolean reuses =
                s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby standby
                        && !standby.restoreCommand()
                        && standby.timeline() > 0
                        && standby.timeline() < s.memory().history().timelines().newest();
        return reuses
                ? Optional.of(
                        "PostgreSQL may reuse timeline "
                                + (s.timeline() + 1)
                                + ", which an earlier leader began. If you archive WAL, check"
                                + " pg_stat_archiver and take a new backup. A restore_command prevents this")
                : Optional.empty();
    }

    private static int own(Situation s) {
        return s.timeline() != 0 ? s.timeline() : Comparison.newestTimeline(s);
    }

    /**
     * Starts the stopped server as a standby. If its WAL is on {@code timeline}, it ignores newer
     * ones in the archive. A member that reads only the archive can't do that, because it would
     * miss every promotion.
     *
     * @param timeline the newest that a leader had; 0 if unknown
     */
    public static Operation.StartStandby start(Situation s, StandbyTarget target, int timeline) {
        boolean there =
                Comparison.newestTimeline(s) == timeline
                        && (s.memory().history().timelines().told() || lastRanAsPrimary(s))
                        && mayIgnoreLater(s, timeline);
        return new Operation.StartStandby(
                target, there ? OptionalInt.of(timeline) : OptionalInt.empty());
    }

    /**
     * A server that last ran as a primary has confirmed no commit of a later leader. Replaying a
     * test restore's timeline would discard its last commits.
     */
    private static boolean lastRanAsPrimary(Situation s) {
        return s.server()
                .control()
                .filter(control -> !control.backupLabel())
                .map(LocalServer.ControlData::state)
                .filter(state -> state.unclean() || state == ClusterState.SHUT_DOWN)
                .isPresent();
    }

    /** Whether this member may ignore all timelines after the newest that a leader had. */
    public static boolean mayIgnoreLater(Situation s, int newest) {
        return newest > 0 && !s.followsRemote() && !s.self().tags().nostream();
    }

    public static boolean hasArchive(Situation s) {
        return s.server().answer().orElse(null) instanceof LocalServer.Answer.Standby standby
                && standby.restoreCommand();
    }

    /** Whether the local standby may have WAL from the archive, directly or through a cascade. */
    private static boolean isExposed(Situation s) {
        return hasArchive(s)
                || s.server().standby()
                        && (cascades(s) || s.memory().history().timelines().exposed());
    }

    /** Whether a leader's stream gave the local standby a timeline that etcd never showed. */
    public static boolean streamedUnpublished(Situation s) {
        int history = s.cluster().history().clusterTimeline();
        return s.server().standby()
                && !isExposed(s)
                && !s.followsRemote()
                && history > 0
                && s.memory().history().timelines().told()
                && s.timeline() > Math.max(history, s.memory().history().timelines().newest());
    }

    private static boolean cascades(Situation s) {
        return s.self().tags().replicatefrom().isPresent();
    }

    /** Whether a running primary leads, and its WAL can't include this timeline. */
    public static boolean isUnknownToLeader(ClusterView cluster, int timeline) {
        int leaders =
                cluster.leaderMember()
                        .filter(leader -> leader.status().primary())
                        .map(leader -> leader.wal().timeline())
                        .orElse(0);
        return leaders > 0
                && (timeline > leaders || Histories.skipped(cluster.history(), timeline));
    }

    /** As {@link #start} where there is no leader. */
    public static Operation.StartStandby startAlone(Situation s) {
        return start(s, Following.noUpstream(s), s.memory().history().timelines().newest());
    }

    /**
     * Why the local standby isn't on a timeline of the cluster; empty if nothing shows that. Only
     * an archive can bring it there, or show that its line has {@linkplain #ended ended}.
     */
    public static Optional<String> foreign(Situation s) {
        if (ended(s).isPresent() || !isExposed(s) || s.followsRemote()) {
            return ended(s);
        }
        int newest = s.memory().history().timelines().newest();
        if (newest > 0 && s.timeline() > newest && !mayBeLastLeaders(s)) {
            return Optional.of(
                    "timeline "
                            + s.timeline()
                            + " came from the archive, and no leader of this cluster began it"
                            + " (their newest is "
                            + newest
                            + "): perhaps a test restore wrote it there");
        }
        return Histories.skipped(s.cluster().history(), s.timeline())
                ? Optional.of(
                        "timeline "
                                + s.timeline()
                                + " isn't in the cluster's history: a failover abandoned it, or a test restore wrote it to the archive")
                : Optional.empty();
    }

    /**
     * Why this member mustn't lead, if the cluster has continued without it and without its etcd.
     * Once it reaches the survivor's etcd, it learns that timeline.
     */
    public static Optional<String> ended(Situation s) {
        int known = s.memory().history().timelines().newest();
        int own = known == 0 || s.server().primary() ? Math.max(known, own(s)) : known;
        return s.server()
                .health()
                .survivor()
                .filter(survivor -> !s.followsRemote())
                .filter(survivor ->
                        survivor.timeline() > own
                                || survivor.timeline() == own
                                        && isNamesake(s.cluster().history(), survivor))
                .map(LineRecord.Survivor::described);
    }

    /**
     * Whether another member has begun the survivor's number here, because it couldn't read the
     * archive at that time.
     */
    private static boolean isNamesake(TimelineHistory history, LineRecord.Survivor survivor) {
        return history.clusterTimeline() == survivor.timeline()
                && Histories.endsWithAnother(history, new MemberName(survivor.member()));
    }

    /**
     * Why the local standby's timeline is in doubt. The last leader's server is a standby, so it
     * may never have been promoted. Once it answers, its timeline shows whether it began this one.
     */
    public static Optional<String> unconfirmed(Situation s) {
        int newest = s.memory().history().timelines().newest();
        boolean newer = isExposed(s) && !s.followsRemote() && newest > 0 && s.timeline() > newest;
        return ofLastLeader(s)
                .filter(_ -> newer)
                .flatMap(answer -> silentStandby(s, answer))
                .map(why ->
                        "timeline "
                                + s.timeline()
                                + " may have come from the archive, and the last leader can't confirm it while "
                                + why);
    }

    /** Why the last leader reports no timeline, if its agent lives and has a standby. */
    private static Optional<String> silentStandby(Situation s, PeerAnswer answer) {
        return switch (answer) {
            case PeerAnswer.NoPosition(ServerState state, ServerRole role, _) ->
                    Optional.of("its server is \"" + state + "\"")
                            .filter(_ -> role.is(ServerRole.REPLICA));
            case PeerAnswer.Unreachable _ ->
                    OtherMembers.formerLeader(s)
                            .flatMap(s.cluster()::member)
                            .filter(member -> member.status().role().is(ServerRole.REPLICA))
                            .map(_ -> "its REST API isn't reachable (check the network)");
            case PeerAnswer.Reached _ -> Optional.empty();
        };
    }

    /**
     * The same as {@link #foreign}, if the others needn't wait for this member. An agent that has
     * never seen the server on a timeline of the cluster can't say so: etcd may have been restored
     * from a backup that lacks the newest ones.
     */
    public static Optional<String> surelyForeign(Situation s) {
        return s.memory().history().timelines().ownBelonged() ? foreign(s) : Optional.empty();
    }

    /**
     * The last leader was lost before it published its timeline, and hasn't returned without one.
     */
    private static boolean mayBeLastLeaders(Situation s) {
        return !s.memory().history().timelines().told()
                && !lastLeaderIsBehind(s)
                && s.timeline() != s.memory().history().timelines().stray();
    }

    /**
     * Whether the last leader answers as a standby on an earlier timeline, so it didn't begin the
     * local one.
     */
    private static boolean lastLeaderIsBehind(Situation s) {
        return lastLeadersAnswer(s)
                .filter(now -> !now.primary())
                .filter(now -> now.timeline() < s.timeline())
                .isPresent();
    }
}
