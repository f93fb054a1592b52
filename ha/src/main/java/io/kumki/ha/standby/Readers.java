package io.kumki.ha.standby;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.NoReaders;
import io.kumki.dcs.cluster.Ranking;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.history.Comparison;
import io.kumki.ha.history.StandbyClusterData;
import io.kumki.ha.history.TimelineCheck;
import io.kumki.ha.keys.EtcdRollback;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.ReaderMemory;
import io.kumki.ha.model.ReaderMemory.Mark;
import io.kumki.ha.model.Situation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Decides whether the local standby gets readers.
 *
 * <p>Its age is measured without any wall clock. The agent notes when it saw each position of the
 * leader, and the standby is as old as the oldest one that it hasn't replayed. So an idle primary
 * ages no standby, and the size of a bulk load doesn't matter.
 */
public final class Readers {

    /** Twice PostgreSQL's default for how long a query may delay replay. */
    private static final Duration TOO_OLD = Duration.ofMinutes(1);

    /** Lower, so that a standby near the limit doesn't lose its readers again and again. */
    private static final Duration FRESH_AGAIN = Duration.ofSeconds(30);

    /** Limits the number of marks. */
    private static final Duration BETWEEN_MARKS = Duration.ofSeconds(5);

    private Readers() {}

    /** Why the local server gets no readers. One that doesn't answer keeps its last result. */
    public static Optional<NoReaders> refusal(Situation s) {
        return switch (s.server().answer().orElse(null)) {
            case null -> s.memory().standby().readers().refusal();
            case Answer.Primary _ -> Optional.empty();
            case Answer.Standby standby -> ofStandby(s, standby);
        };
    }

    private static Optional<NoReaders> ofStandby(Situation s, Answer.Standby standby) {
        if (diverged(s, standby)) {
            return Optional.of(NoReaders.DIVERGED);
        }
        if (uncompared(s, standby)) {
            return Optional.of(NoReaders.UNCOMPARED);
        }
        if (damaged(s)) {
            return Optional.of(NoReaders.DAMAGED);
        }
        return behind(s, standby) ? Optional.of(NoReaders.BEHIND) : Optional.empty();
    }

    /**
     * A comparison counts until the next one, also while the leader or etcd is away. A standby
     * cluster that keeps its own data, and doesn't take the remote's, continues to serve it.
     */
    private static boolean diverged(Situation s, Answer.Standby standby) {
        boolean found =
                s.memory()
                        .rejoin()
                        .verdict()
                        .filter(Divergence.Diverged.class::isInstance)
                        .isPresent();
        if (s.followsRemote()) {
            return found && StandbyClusterData.keptBecause(s).isEmpty();
        }
        return found || (!streams(standby) && leftHistory(s, standby));
    }

    /** What etcd shows without a comparison. */
    private static boolean leftHistory(Situation s, Answer.Standby standby) {
        int leaders = Comparison.leaderTimeline(s);
        boolean historyIsCurrent =
                leaders == 0 || leaders == s.cluster().history().clusterTimeline();
        Lsn replayed = standby.replayedLsn();
        Lsn shared = new Ranking(s.cluster(), s.settings()).position(standby.timeline(), replayed);
        return (historyIsCurrent && shared.compareTo(replayed) < 0)
                || (TimelineCheck.isUnknownToLeader(s.cluster(), standby.timeline())
                        && !EtcdRollback.leaderKeyIsOld(s));
    }

    /**
     * A former primary shows the commits that no standby has confirmed. Without etcd, any other
     * member may be its successor. A member with {@code nostream} is never compared while it runs.
     */
    private static boolean uncompared(Situation s, Answer.Standby standby) {
        boolean wroteLast =
                s.server().control().filter(LocalServer.ControlData::demoted).isPresent()
                        || s.memory()
                                .history()
                                .lineage()
                                .filter(line ->
                                        line.leader().equals(s.me())
                                                && line.timeline() == standby.timeline())
                                .isPresent();
        boolean onlyMember = s.cluster().members().keySet().equals(Set.of(s.me()));
        return wroteLast
                && (s.otherLeads() || (s.etcdSilent() && !onlyMember))
                && !streams(standby)
                && !Comparison.fits(s)
                && !s.followsRemote()
                && !s.self().tags().nostream();
    }

    /**
     * Only queries that need a damaged page fail. So readers leave only if an undamaged leader can
     * take them, and if they didn't choose this member.
     */
    private static boolean damaged(Situation s) {
        return s.server().health().damaged()
                && !s.self().tags().noloadbalance()
                && leaderMayRun(s)
                && s.cluster().leaderMember().flatMap(Member::unfit).isEmpty();
    }

    /**
     * Without a running leader, old data is better than none. A member whose settings make it lag,
     * or keep load balancers away from it, has readers that chose it.
     */
    private static boolean behind(Situation s, Answer.Standby standby) {
        Tags tags = s.self().tags();
        if (standby.delayed() || tags.nostream() || tags.noloadbalance() || !leaderMayRun(s)) {
            return false;
        }
        ReaderMemory known = s.memory().standby().readers();
        Duration limit =
                known.refusal().equals(Optional.of(NoReaders.BEHIND)) ? FRESH_AGAIN : TOO_OLD;
        return known.marks().stream()
                .filter(mark -> hasLasted(s, mark.atNanos(), limit))
                .anyMatch(mark -> mark.leaderLsn().compareTo(standby.replayedLsn()) > 0);
    }

    private static boolean leaderMayRun(Situation s) {
        return !s.leads()
                && (s.etcdSilent()
                        || s.cluster()
                                .leaderMember()
                                .map(Member::status)
                                .filter(Member.Status::running)
                                .filter(status ->
                                        status.role()
                                                .is(ServerRole.PRIMARY, ServerRole.STANDBY_LEADER))
                                .isPresent());
    }

    /**
     * @param s its memory must have this turn's other observations
     */
    public static ReaderMemory observe(Situation s) {
        ReaderMemory before = s.memory().standby().readers();
        ReaderMemory marked = leaderPosition(s).map(lsn -> marked(s, before, lsn)).orElse(before);
        Situation now = s.withMemory(s.memory().inStandby(it -> it.withReaders(marked)));
        return new ReaderMemory(marked.marks(), marked.heardNanos(), refusal(now));
    }

    /** In failsafe or maintenance mode, a primary writes without etcd. The stream shows that. */
    private static Optional<Lsn> leaderPosition(Situation s) {
        if (!s.etcdSilent()) {
            return s.cluster().status().leaderLsn();
        }
        return s.server().answer().orElse(null) instanceof Answer.Standby standby
                ? standby.receiver()
                        .filter(LocalServer.Receiver::streaming)
                        .map(LocalServer.Receiver::latestEndLsn)
                        .filter(lsn -> !lsn.isZero())
                : Optional.empty();
    }

    private static ReaderMemory marked(Situation s, ReaderMemory before, Lsn leaderLsn) {
        List<Mark> marks = new ArrayList<>(before.marks());
        // a failover, a restore or an upgrade may have taken WAL back
        marks.removeIf(mark -> mark.leaderLsn().compareTo(leaderLsn) > 0);
        if (before.heardNanos().stream().allMatch(heard -> hasLasted(s, heard, TOO_OLD))) {
            // after a reboot or a partition, this position may be of any age
            marks.add(new Mark(leaderLsn, s.nowNanos() - TOO_OLD.toNanos()));
        } else if (marks.isEmpty()
                || (!marks.getLast().leaderLsn().equals(leaderLsn)
                        && hasLasted(s, marks.getLast().atNanos(), BETWEEN_MARKS))) {
            marks.add(new Mark(leaderLsn, s.nowNanos()));
        }
        // of the marks beyond the limit, only the newest matters
        while (marks.size() > 1 && hasLasted(s, marks.get(1).atNanos(), TOO_OLD)) {
            marks.removeFirst();
        }
        return new ReaderMemory(marks, OptionalLong.of(s.nowNanos()), before.refusal());
    }

    private static boolean hasLasted(Situation s, long sinceNanos, Duration time) {
        return s.since(sinceNanos).compareTo(time) >= 0;
    }

    private static boolean streams(Answer.Standby standby) {
        return standby.receiver().filter(LocalServer.Receiver::streaming).isPresent();
    }
}
