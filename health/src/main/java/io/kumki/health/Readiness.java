package io.kumki.health;

import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import java.util.List;
import java.util.Optional;

/** The conditions that {@code kumkictl wait} waits for. */
public enum Readiness {
    /** A leader's server runs in its role. */
    leader,
    /** Also, there are standbys, and they stream on the leader's timeline. */
    streaming,
    /** Every member leads or streams, and synchronous replication is active if it is configured. */
    healthy;

    /**
     * What is missing in a group; empty if the condition holds.
     *
     * @param only the member that the condition is about; empty for all
     */
    public Optional<String> obstacle(
            ClusterView view, List<Report> reports, Optional<String> only) {
        Report head = Report.ofLeader(view, reports).orElse(null);
        if (head == null) {
            return Optional.of("there is no leader");
        }
        boolean follows = view.settings().standbyCluster().isPresent();
        if (!head.running() || head.primary() == follows) {
            return Optional.of(
                    "the leader " + head.name() + " isn't ready (" + head.activity() + ")");
        }
        if (this == leader) {
            return only.filter(name -> !name.equals(head.name()))
                    .map(_ -> head.name() + " is the leader");
        }
        Optional<String> cutOff = cutOffFromSource(view, head);
        if (cutOff.isPresent() && only.map(head.name()::equals).orElse(true)) {
            return cutOff;
        }
        List<Report> standbys =
                reports.stream()
                        .filter(report -> !report.leads(view) && includesStandby(report, only))
                        .toList();
        if (this == streaming && standbys.isEmpty()) {
            return Optional.of(
                    only.map(name -> name + " is the leader").orElse("there is no standby"));
        }
        for (Report standby : standbys) {
            if (standby.isReserve(view)) {
                return Optional.of(
                        standby.name()
                                + " is the upgrade's reserve, and stays stopped until kumkictl upgrade --confirm");
            }
            if (standby.standstill().isPresent()) {
                return standby.standstill();
            }
            if (standby.member().tags().nostream() && standby.running()) {
                continue;
            }
            if (!standby.streams(reports)) {
                return Optional.of(
                        standby.name() + " isn't streaming (" + standby.activity() + ")");
            }
            if (standby.timeline() != 0 && standby.timeline() != head.timeline()) {
                return Optional.of(
                        standby.name()
                                + " is on timeline "
                                + standby.timeline()
                                + ", the leader on "
                                + head.timeline());
            }
        }
        return this == healthy && only.isEmpty() && !follows && lacksSyncStandby(view, standbys)
                ? Optional.of("there is no synchronous standby")
                : Optional.empty();
    }

    /**
     * Like {@link #obstacle}, but the members' keys must also show that their servers run. A member
     * says so before it updates its key, and a script's next command reads the keys.
     */
    public Optional<String> obstacleToNextCommand(
            ClusterView view, List<Report> reports, Optional<String> only) {
        Optional<String> unpublished =
                reports.stream()
                        .filter(report -> report.leads(view) || includesStandby(report, only))
                        .filter(Report::isAheadOfItsKey)
                        .findFirst()
                        .map(report ->
                                report.name() + " runs, but hasn't written that to its key yet");
        return obstacle(view, reports, only).or(() -> unpublished);
    }

    /** Names the source if a standby leader should stream from it, and reports that it doesn't. */
    public static Optional<String> cutOffFromSource(ClusterView view, Report leader) {
        boolean reportsState =
                leader.status().has("kumki") || leader.status().has("replication_state");
        return view.settings()
                .standbyCluster()
                .flatMap(ClusterSettings.StandbyCluster::address)
                .filter(_ -> reportsState && leader.running() && !leader.streams(List.of()))
                .map(source ->
                        "the standby leader " + leader.name() + " isn't streaming from " + source);
    }

    private boolean includesStandby(Report standby, Optional<String> only) {
        return this != leader && only.map(standby.name()::equals).orElse(true);
    }

    private static boolean lacksSyncStandby(ClusterView view, List<Report> standbys) {
        ClusterSettings settings = view.settings();
        boolean expected =
                settings.synchronousModeStrict()
                        || standbys.stream()
                                .map(Report::member)
                                .filter(view::siteMayConfirm)
                                .map(Member::tags)
                                .anyMatch(tags ->
                                        !tags.nosync()
                                                && !tags.nostream()
                                                && tags.replicatefrom().isEmpty());
        return settings.synchronousMode() != SynchronousMode.OFF
                && expected
                && (!view.sync().leader().equals(view.leader())
                        || standbys.stream()
                                .noneMatch(report ->
                                        view.sync().namesStandby(report.member().name())));
    }
}
