package io.kumki.dcs.cluster;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Compares the standbys in an election. The agents and {@code kumkictl rehearse} both use it.
 *
 * <p>It isn't a total order. Two standbys with equal WAL can each have an advantage, so those
 * advantages expire.
 */
public record Ranking(ClusterView cluster, ClusterSettings settings) {

    /** How long to defer to a preferred member, which takes the key in one turn if it can. */
    public static final Duration PATIENCE = Duration.ofSeconds(5);

    /**
     * What is compared.
     *
     * @param timeline 0 if unknown
     * @param position the end of its WAL, as it reports it
     * @param readySlots how many permanent logical slots would lose nothing by its promotion
     * @param formerLeader such a member gets no preference among those with equal WAL
     * @param site where it is
     */
    public record Standby(
            int timeline,
            Lsn position,
            int priority,
            boolean impaired,
            int readySlots,
            boolean formerLeader,
            Optional<Site> site) {}

    /** The reasons to defer to another standby, strongest first. */
    public enum Advantage {
        LATER_TIMELINE,
        MORE_WAL,
        MORE_READY_SLOTS,
        BETTER_HEALTH,
        LEADERS_SITE,
        HIGHER_PRIORITY
    }

    /**
     * Why a standby defers to a rival that could lead; empty if it doesn't.
     *
     * @param vacantFor how long the leader key has been free
     */
    public Optional<Advantage> advantage(Standby rival, Standby standby, Duration vacantFor) {
        if (hasLaterTimeline(rival, standby) && !isBarredByLag(position(rival), vacantFor)) {
            return Optional.of(Advantage.LATER_TIMELINE);
        }
        int wal =
                hasLaterTimeline(standby, rival)
                        ? -1
                        : position(rival).compareTo(position(standby));
        if (wal > 0) {
            return Optional.of(Advantage.MORE_WAL);
        }
        return wal == 0 && !rival.position().isZero() && !rival.formerLeader()
                ? preference(rival, standby, vacantFor)
                : Optional.empty();
    }

    /** The times without a leader from which {@link #advantage} may differ, shortest first. */
    public List<Duration> stages() {
        return Stream.of(Duration.ZERO, PATIENCE, settings.timing().ttl()).sorted().toList();
    }

    private Optional<Advantage> preference(Standby rival, Standby standby, Duration vacantFor) {
        boolean patient = vacantFor.compareTo(PATIENCE) < 0;
        if (patient && betterState(rival, standby).isPresent()) {
            return betterState(rival, standby);
        }
        if (patient
                && isInLeadersSite(rival) != isInLeadersSite(standby)
                && betterState(standby, rival).isEmpty()) {
            return Optional.of(Advantage.LEADERS_SITE).filter(_ -> isInLeadersSite(rival));
        }
        // for one ttl only, because the rival may lack votes or be unable to reach etcd
        boolean priorityCounts = vacantFor.compareTo(settings.timing().ttl()) < 0;
        boolean lessHealthy = rival.impaired() && !standby.impaired();
        return priorityCounts && rival.priority() > standby.priority() && !lessHealthy
                ? Optional.of(Advantage.HIGHER_PRIORITY)
                : Optional.empty();
    }

    private static Optional<Advantage> betterState(Standby one, Standby other) {
        if (one.priority() == other.priority() && one.readySlots() > other.readySlots()) {
            return Optional.of(Advantage.MORE_READY_SLOTS);
        }
        return Optional.of(Advantage.BETTER_HEALTH)
                .filter(_ -> other.impaired() && !one.impaired());
    }

    private boolean isInLeadersSite(Standby standby) {
        return standby.site().isPresent() && standby.site().equals(cluster.status().currentSite());
    }

    /**
     * Whether a timeline is later than another and than the published history. Its leader was then
     * lost before publishing it. It outranks longer WAL on earlier timelines.
     */
    private boolean hasLaterTimeline(Standby one, Standby other) {
        return !followsRemote()
                && other.timeline() > 0
                && one.timeline() > other.timeline()
                && one.timeline() > cluster.history().clusterTimeline();
    }

    /** The end of a standby's WAL, as far as it belongs to the cluster's history. */
    public Lsn position(Standby standby) {
        return position(standby.timeline(), standby.position());
    }

    /**
     * How far WAL belongs to the cluster's history. WAL on a timeline that the cluster has left
     * counts only up to the switch.
     *
     * <p>A standby cluster's timelines are the remote's, of which the local history says nothing.
     *
     * @param timeline 0 if unknown: then the position counts as it is
     */
    public Lsn position(int timeline, Lsn reported) {
        if (timeline == 0 || followsRemote()) {
            return reported;
        }
        return cluster.history().entries().stream()
                .filter(entry -> entry.timeline() >= timeline)
                .map(TimelineHistory.Entry::switchLsn)
                .filter(left -> left.compareTo(reported) < 0)
                .min(Lsn::compareTo)
                .orElse(reported);
    }

    /**
     * Bytes by which a position is behind the leader's last published one; 0 if that isn't known.
     */
    public static long lag(ClusterView cluster, Lsn position) {
        return cluster.status().leaderLsn().map(leader -> leader.bytesBeyond(position)).orElse(0L);
    }

    /**
     * Whether a position is too far behind for an automatic failover. The lag doesn't matter if the
     * sync key decides, because the missing WAL was never acknowledged.
     */
    public boolean isTooFarBehind(Lsn position) {
        return !syncKeyDecides() && lag(cluster, position) > settings.maximumLagOnFailover();
    }

    /** Like {@link #isTooFarBehind}, until {@code maximum_lag_timeout} has passed. */
    public boolean isBarredByLag(Lsn position, Duration vacantFor) {
        Duration limit = settings.maximumLagTimeout();
        return isTooFarBehind(position) && (limit.isZero() || vacantFor.compareTo(limit) < 0);
    }

    /** Whether {@code check_timeline} excludes a standby on this timeline. */
    public boolean isOldTimeline(int timeline) {
        return settings.checkTimeline()
                && !followsRemote()
                && timeline < cluster.history().clusterTimeline();
    }

    /**
     * Whether other standbys compare themselves with this one. They ignore a standby outside the
     * sync key, although it may win by the votes of a quorum.
     */
    public boolean countsAsRival(MemberName name, int timeline) {
        return !isOldTimeline(timeline) && (!syncKeyDecides() || cluster.sync().names(name));
    }

    /** Whether synchronous replication is switched on and some primary maintains its state. */
    public boolean syncKeyDecides() {
        return settings.synchronousMode() != ClusterSettings.SynchronousMode.OFF
                && cluster.sync().active()
                && !(followsRemote() && cluster.sync().marksRollback());
    }

    /**
     * Whether the sync key requires votes for this member. A key from quorum mode does until it is
     * rewritten, even if the mode has changed.
     */
    public boolean votesCount(MemberName candidate) {
        boolean quorum =
                settings.synchronousMode() == ClusterSettings.SynchronousMode.QUORUM
                        || cluster.sync().syncQuorum() > 0;
        return quorum
                && syncKeyDecides()
                && cluster.sync().leader().filter(candidate::equals).isEmpty();
    }

    /**
     * How many voters must still report that they have no more WAL than the candidate; 0 if votes
     * don't count. A candidate that isn't a voter needs one more.
     *
     * @param voters the positions of the other members in the sync key that can vote
     */
    public int missingVotes(MemberName candidate, Lsn position, List<Lsn> voters) {
        if (!votesCount(candidate)) {
            return 0;
        }
        int needed = cluster.sync().syncQuorum() + (cluster.sync().names(candidate) ? 0 : 1);
        long votes = voters.stream().filter(voter -> voter.compareTo(position) <= 0).count();
        return (int) Math.max(0, needed - votes);
    }

    private boolean followsRemote() {
        return settings.standbyCluster().isPresent();
    }
}
