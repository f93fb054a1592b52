package io.kumki.ctl.doctor;

import io.kumki.ctl.members.Report;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.SyncState;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Predicts the election that would follow if the leader died now. It mirrors the agents' election
 * rules.
 *
 * @param reports of all members of one group
 */
public record Rehearsal(ClusterView view, List<Report> reports) {

    private static final Comparator<Report> BETTER =
            Comparator.comparing((Report report) -> report.text("impaired").isEmpty())
                    .thenComparingInt(report -> report.member().tags().failoverPriority())
                    .thenComparingInt(report -> -report.unreadySlots().size());

    public List<Report> standbys() {
        return reports.stream().filter(report -> !report.leads(view)).toList();
    }

    /** The members that are equally good. The first of them to take the leader key wins. */
    public List<Report> winners() {
        Comparator<Report> order =
                Comparator.comparingInt(this::unpublishedTimeline)
                        .thenComparingLong(this::positionBytes)
                        .thenComparing(BETTER);
        List<Report> able = standbys().stream().filter(report -> barred(report).isEmpty()).toList();
        return able.stream()
                .filter(one -> able.stream().allMatch(other -> order.compare(one, other) >= 0))
                .toList();
    }

    /** What would become of a standby, and why. */
    public String verdict(Report standby) {
        Optional<String> barred = barred(standby);
        if (barred.isPresent()) {
            return "can't take over: " + barred.get();
        }
        List<Report> winners = winners();
        if (winners.contains(standby)) {
            return winners.size() == 1 ? "would win" : "may win";
        }
        Report winner = winners.getFirst();
        if (unpublishedTimeline(winner) > unpublishedTimeline(standby)) {
            return "would lose: " + winner.name() + " is on a later timeline";
        }
        if (positionBytes(winner) > positionBytes(standby)) {
            return "would lose: " + winner.name() + " has more WAL";
        }
        boolean lowerPriority =
                winner.member().tags().failoverPriority()
                        > standby.member().tags().failoverPriority();
        return "would lose: "
                + standby.text("impaired")
                        .orElse(
                                winner.name()
                                        + (lowerPriority
                                                ? " has a higher failover_priority"
                                                : " has more logical slots ready"));
    }

    /** The WAL that the leader has and a standby lacks. */
    public long behindBytes(Report standby) {
        return Math.max(
                0,
                Math.max(
                                publishedBytes(),
                                Report.ofLeader(view, reports)
                                        .map(Report::positionBytes)
                                        .orElse(0L))
                        - positionBytes(standby));
    }

    /**
     * Whether the sync key decides the election, so that the winner has every synchronous commit.
     */
    public boolean synchronous() {
        return settings().synchronousMode() != SynchronousMode.OFF && view.sync().active();
    }

    Optional<String> barred(Report standby) {
        return unfit(standby)
                .or(() -> standby.text("unable"))
                .or(() -> standby.text("foreign_timeline"))
                .or(() -> barredBySettings(standby))
                .or(() -> synchronous() ? barredBySyncKey(standby) : Optional.empty());
    }

    /** Such a member neither wins nor votes. */
    private static Optional<String> unfit(Report standby) {
        if (standby.failure().isPresent()) {
            return Optional.of("its agent doesn't answer");
        }
        if (!standby.running()) {
            return Optional.of("its state is " + standby.state());
        }
        if (standby.member().tags().nofailover()) {
            return Optional.of("it is tagged nofailover");
        }
        return standby.text("watchdog_failed")
                .map(_ -> "its required watchdog or lease guard is missing");
    }

    private Optional<String> barredBySettings(Report standby) {
        ClusterSettings settings = settings();
        if (settings.pause()) {
            return Optional.of("maintenance mode is on");
        }
        if (!standby.primary() && standbys().stream().anyMatch(Report::primary)) {
            return Optional.of("another member runs as a primary");
        }
        if (!synchronous()
                && publishedBytes() - positionBytes(standby) > settings.maximumLagOnFailover()) {
            return Optional.of("it lags more than maximum_lag_on_failover");
        }
        if (settings.checkTimeline()
                && settings.standbyCluster().isEmpty()
                && standby.timeline() < view.history().clusterTimeline()) {
            return Optional.of("it is on an old timeline, and check_timeline is on");
        }
        return view.failsafe()
                .filter(named ->
                        settings.failsafeMode() && !named.containsKey(standby.member().name()))
                .map(_ -> "the failsafe key doesn't name it yet");
    }

    private Optional<String> barredBySyncKey(Report standby) {
        SyncState sync = view.sync();
        if (sync.marksRollback()) {
            return Optional.of("etcd was restored, so the election waits for all former members");
        }
        boolean named = sync.names(standby.member().name());
        if (!named && settings().synchronousMode() != SynchronousMode.QUORUM) {
            return Optional.of("it isn't a synchronous standby");
        }
        // a voter's own vote counts too
        long votes =
                standbys().stream()
                        .filter(voter ->
                                sync.names(voter.member().name())
                                        && unfit(voter).isEmpty()
                                        && acceptsVote(standby, voter)
                                        && positionBytes(voter) <= positionBytes(standby))
                        .count();
        boolean formerLeader = sync.leader().equals(Optional.of(standby.member().name()));
        return votes > sync.syncQuorum() || formerLeader
                ? Optional.empty()
                : Optional.of("too few quorum standbys could confirm that it has every commit");
    }

    /**
     * Kumki ignores a voter that may have more WAL than it reports. Patroni never rules that out.
     */
    private static boolean acceptsVote(Report candidate, Report voter) {
        return voter.equals(candidate)
                || !candidate.status().has("kumki")
                || voter.status().path("xlog").path("received_since_start").asBoolean();
    }

    /** WAL beyond the point where the cluster left a member's timeline doesn't count. */
    private long positionBytes(Report standby) {
        boolean comparable = standby.timeline() > 0 && settings().standbyCluster().isEmpty();
        return view.history().entries().stream()
                .filter(ended -> comparable && ended.timeline() >= standby.timeline())
                .mapToLong(ended -> ended.switchLsn().bytes())
                .reduce(standby.positionBytes(), Math::min);
    }

    /** Such a timeline outranks longer WAL on earlier ones. 0 if the history has it. */
    private int unpublishedTimeline(Report standby) {
        return settings().standbyCluster().isEmpty()
                        && standby.timeline() > view.history().clusterTimeline()
                ? standby.timeline()
                : 0;
    }

    private long publishedBytes() {
        return view.status().leaderLsn().map(Lsn::bytes).orElse(0L);
    }

    private ClusterSettings settings() {
        return Groups.settings(view);
    }
}
