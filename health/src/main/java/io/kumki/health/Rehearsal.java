package io.kumki.health;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Ranking;
import io.kumki.dcs.cluster.SyncState;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Predicts the election that would follow if the leader died now. It compares the standbys by the
 * agents' {@link Ranking}.
 *
 * @param reports of all members of one group
 */
public record Rehearsal(ClusterView view, List<Report> reports) {

    public List<Report> standbys() {
        return reports.stream().filter(report -> !report.leads(view)).toList();
    }

    /** The members that are equally good. The first of them to take the leader key wins. */
    public List<Report> winners() {
        return winnersAfter(decisiveStage());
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
        return "would lose: " + defers(standby, decisiveStage()).orElseThrow();
    }

    /** How long the leader key stays free until a standby defers to no other. */
    private Duration decisiveStage() {
        List<Duration> stages = ranking().stages();
        return stages.stream()
                .filter(stage -> !winnersAfter(stage).isEmpty())
                .findFirst()
                .orElse(stages.getLast());
    }

    private List<Report> winnersAfter(Duration vacantFor) {
        return standbys().stream()
                .filter(standby ->
                        barred(standby).isEmpty() && defers(standby, vacantFor).isEmpty())
                .toList();
    }

    /** Why a standby leaves the leader key to another one. It names the rival with the most WAL. */
    private Optional<String> defers(Report standby, Duration vacantFor) {
        return standbys().stream()
                .filter(rival -> !rival.equals(standby) && isRival(rival))
                .sorted(Comparator.comparing(this::position).reversed())
                .flatMap(rival ->
                        ranking()
                                .advantage(ranked(rival), ranked(standby), vacantFor)
                                .map(advantage -> describe(advantage, rival, standby))
                                .stream())
                .findFirst();
    }

    private static String describe(Ranking.Advantage advantage, Report rival, Report standby) {
        return switch (advantage) {
            case LATER_TIMELINE -> rival.name() + " is on a later timeline";
            case MORE_WAL -> rival.name() + " has more WAL";
            case MORE_READY_SLOTS -> rival.name() + " has more logical slots ready";
            case BETTER_HEALTH -> weakness(standby).orElseThrow();
            case LEADERS_SITE -> rival.name() + " is in the leader's site";
            case HIGHER_PRIORITY -> rival.name() + " has a higher failover_priority";
        };
    }

    /** Standbys also defer to a rival that lacks votes, because they can't see its votes. */
    private boolean isRival(Report standby) {
        return excluded(standby).isEmpty()
                && ranking().countsAsRival(standby.member().name(), standby.timeline());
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
                        - position(standby).bytes());
    }

    /**
     * Whether the sync key decides the election, so that the winner has every synchronous commit.
     */
    public boolean synchronous() {
        return ranking().syncKeyDecides();
    }

    private Optional<String> barred(Report standby) {
        return excluded(standby)
                .or(() -> barredByWal(standby))
                .or(() -> synchronous() ? barredBySyncKey(standby) : Optional.empty());
    }

    /** An excluded member doesn't win, and no standby defers to it. */
    private Optional<String> excluded(Report standby) {
        return unfit(standby)
                .or(() -> standby.text("unable"))
                .or(() -> standby.text("foreign_timeline"))
                .or(() -> barredByCluster(standby));
    }

    /** An unfit member neither wins nor votes. */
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

    private Optional<String> barredByCluster(Report standby) {
        ClusterSettings settings = settings();
        if (settings.pause()) {
            return Optional.of("maintenance mode is on");
        }
        if (!standby.primary() && standbys().stream().anyMatch(Report::primary)) {
            return Optional.of("another member runs as a primary");
        }
        return view.failsafe()
                .filter(named ->
                        settings.failsafeMode() && !named.containsKey(standby.member().name()))
                .filter(named -> !named.keySet().stream().allMatch(this::answersAsStandby))
                .map(_ -> "the failsafe key doesn't name it yet");
    }

    private boolean answersAsStandby(MemberName name) {
        return standbys().stream()
                .anyMatch(other ->
                        other.member().name().equals(name) && other.running() && !other.primary());
    }

    private Optional<String> barredByWal(Report standby) {
        if (ranking().isTooFarBehind(position(standby))) {
            return Optional.of("it lags more than maximum_lag_on_failover");
        }
        return ranking().isOldTimeline(standby.timeline())
                ? Optional.of("it is on an old timeline, and check_timeline is on")
                : Optional.empty();
    }

    private Optional<String> barredBySyncKey(Report standby) {
        SyncState sync = view.sync();
        if (sync.marksRollback()) {
            return Optional.of("etcd was restored, so the election waits for all former members");
        }
        boolean named = sync.names(standby.member().name());
        if (named && !sync.standbys().isEmpty() && isOnUnpublishedTimeline(standby)) {
            return Optional.of("etcd doesn't show its timeline, so the sync key may be outdated");
        }
        // votes compare only positions, which say nothing about WAL of another leader's timeline
        boolean comparable =
                standby.timeline() == 1 || standby.timeline() == view.history().clusterTimeline();
        if (!named && (settings().synchronousMode() != SynchronousMode.QUORUM || !comparable)) {
            return Optional.of("it isn't a synchronous standby");
        }
        List<Lsn> voters =
                standbys().stream()
                        .filter(voter ->
                                !voter.equals(standby) && sync.names(voter.member().name()))
                        .filter(voter -> unfit(voter).isEmpty() && acceptsVote(standby, voter))
                        .map(this::position)
                        .toList();
        return ranking().missingVotes(standby.member().name(), position(standby), voters) == 0
                ? Optional.empty()
                : Optional.of("too few quorum standbys could confirm that it has every commit");
    }

    /**
     * Kumki ignores a voter that may have more WAL than it reports. Patroni never rules that out.
     */
    private static boolean acceptsVote(Report candidate, Report voter) {
        return !candidate.status().has("kumki")
                || voter.status().path("xlog").path("received_since_start").asBoolean();
    }

    private boolean isOnUnpublishedTimeline(Report standby) {
        int history = view.history().clusterTimeline();
        int leaders = view.leaderMember().map(leader -> leader.wal().timeline()).orElse(0);
        return settings().standbyCluster().isEmpty()
                && history > 0
                && standby.timeline() > Math.max(history, leaders);
    }

    private long publishedBytes() {
        return view.status().leaderLsn().map(Lsn::bytes).orElse(0L);
    }

    private ClusterSettings settings() {
        return view.settings();
    }

    private Ranking ranking() {
        return new Ranking(view, settings());
    }

    private Lsn position(Report standby) {
        return ranking().position(standby.timeline(), new Lsn(standby.positionBytes()));
    }

    private Ranking.Standby ranked(Report standby) {
        Optional<MemberName> lastLeader =
                view.leader().or(() -> view.status().writer().map(writer -> writer.name()));
        return new Ranking.Standby(
                standby.timeline(),
                new Lsn(standby.positionBytes()),
                standby.member().tags().failoverPriority(),
                weakness(standby).isPresent(),
                standby.status().path("logical_slots_ready").size() - standby.unreadySlots().size(),
                lastLeader.equals(Optional.of(standby.member().name())),
                standby.member().site());
    }

    private static Optional<String> weakness(Report standby) {
        return standby.text("impaired").or(standby.member()::unfit);
    }
}
