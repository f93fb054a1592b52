package io.kumki.health;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.dcs.cluster.Amounts;
import io.kumki.dcs.cluster.ApplicationNames;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.DynamicKeys;
import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.SettingsCheck;
import io.kumki.dcs.cluster.SharedAddress;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question.Answer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Checks one group as a whole: its leader, its ability to fail over, and its dynamic configuration.
 */
final class GroupChecks {

    private final ClusterView view;
    private final ClusterSettings settings;
    private final List<Report> reports;
    private final Rehearsal rehearsal;
    private final List<Finding> findings = new ArrayList<>();

    private GroupChecks(ClusterView view, List<Report> reports) {
        this.view = view;
        this.settings = view.settings();
        this.reports = reports;
        this.rehearsal = new Rehearsal(view, reports);
    }

    static List<Finding> of(ClusterView view, List<Report> reports) {
        GroupChecks checks = new GroupChecks(view, reports);
        checks.leader();

        checks.failover();
        checks.sync();
        view.procedure()
                .ifPresent(now ->
                        checks.findings.add(
                                Check.maintenance
                                        .unknown(
                                                "the "
                                                        + now.kind()
                                                        + " is in progress: "
                                                        + now.activity(),
                                                "Look again when it has ended.")
                                        .answers(Answer.changing, Question.failover)));
        view.upgrade().filter(MajorUpgrade::unconfirmed).ifPresent(checks::unconfirmed);
        view.restore()
                .currentOf(view.systemIdentifier())
                .filter(made -> made.stage() == RestoreState.Stage.KEPT)
                .ifPresent(checks::unconfirmed);
        ApplicationNames.clashes(view.members().keySet())
                .forEach(clash ->
                        checks.findings.add(Check.members.warning(clash, "Rename all but one.")));
        SharedAddress.among(view.members().values())
                .forEach(shared -> checks.findings.add(of(shared)));
        checks.rehearsal.standbys().stream()
                .filter(report -> report.running() && !report.primary())
                .forEach(checks::standby);
        view.config().ifPresent(checks::configuration);
        view.status()
                .lostSlots()
                .keySet()
                .forEach(slot ->
                        checks.findings.add(
                                Check.slots.critical(
                                        "the logical slot " + slot + " was lost",
                                        "Its consumer must copy the data again. See docs/options/slots.md.")));
        return checks.findings;
    }

    private void leader() {
        // the server may outlive its agent
        boolean silent = Report.ofLeader(view, reports).flatMap(Report::failure).isPresent();
        Readiness.leader
                .obstacle(view, reports, Optional.empty())
                .ifPresent(problem ->
                        findings.add(
                                Check.leader
                                        .critical(
                                                problem,
                                                "kumkictl why --all shows what the members wait for.")
                                        .answers(
                                                silent ? Answer.unknown : Answer.no,
                                                Question.write)));
        Report.ofLeader(view, reports)
                .filter(leader -> leader.status().has("cannot_commit"))
                .map(GroupChecks::cannotCommit)
                .ifPresent(findings::add);
        Report.ofLeader(view, reports)
                .flatMap(leader -> Readiness.cutOffFromSource(view, leader))
                .ifPresent(problem ->
                        findings.add(
                                Check.leader.critical(
                                        problem,
                                        "Check the source, the network and the replication password.")));
        rehearsal.standbys().stream()
                .filter(Report::primary)
                .forEach(report ->
                        findings.add(
                                Check.leader.critical(
                                        report.name() + " takes writes without being the leader",
                                        "Keep clients away from it, and read kumkictl why "
                                                + report.name()
                                                + ".")));
    }

    private static Finding cannotCommit(Report leader) {
        JsonNode stall = leader.status().path("cannot_commit");
        return Check.leader
                .critical(
                        leader.name()
                                + " has been unable to commit for "
                                + stall.path("seconds").asLong()
                                + " s, because "
                                + stall.path("reason").asText(),
                        "Repair its machine, or run kumkictl failover --candidate with a synchronous standby.")
                .answers(Answer.no, Question.write);
    }

    private void failover() {
        if (settings.pause()) {
            findings.add(
                    Check.maintenance
                            .warning(
                                    "maintenance mode is on, so there is no automatic failover",
                                    "Run kumkictl resume when the work is done.")
                            .answers(Answer.no, Question.failover));
        }
        if (rehearsal.standbys().isEmpty()) {
            findings.add(
                    Check.standbys
                            .critical("there is no standby", "Start or add a second member.")
                            .answers(Answer.no, Question.failover));
        } else if (!settings.pause() && rehearsal.winners().isEmpty()) {
            findings.add(
                    Check.standbys
                            .critical(
                                    "no standby could take over",
                                    "kumkictl rehearse shows the reason for each.")
                            .answers(Answer.no, Question.failover));
        } else if (settings.synchronousModeStrict() && rehearsal.standbys().size() > 1) {
            rehearsal.winners().stream()
                    .filter(this::hasNoAllowedStandby)
                    .findFirst()
                    .ifPresent(next ->
                            findings.add(
                                    Check.sync
                                            .warning(
                                                    "after a failover to %s, strict mode would block commits, because %s allows none of the other standbys"
                                                            .formatted(
                                                                    next.name(),
                                                                    settings.synchronousCrossSite()
                                                                            .word()),
                                                    "Add a standby in a site that it allows, or set synchronous_cross_site to prefer_remote.")
                                            .answers(Answer.no, Question.failover)));
        }
    }

    private boolean hasNoAllowedStandby(Report next) {
        return rehearsal.standbys().stream()
                .filter(other -> !other.name().equals(next.name()))
                .noneMatch(other ->
                        settings.synchronousCrossSite()
                                .allows(next.member().site(), other.member().site()));
    }

    private void unconfirmed(MajorUpgrade upgrade) {
        findings.add(
                Check.maintenance.warning(
                        "the upgrade to PostgreSQL "
                                + upgrade.to()
                                + " isn't confirmed, so no backup expires"
                                + upgrade.reserve()
                                        .map(name ->
                                                ", and the reserve " + name + " can't take over")
                                        .orElse(""),
                        "Run kumkictl upgrade --confirm once your applications work."));
    }

    private void unconfirmed(RestoreState.Generation restore) {
        findings.add(
                Check.maintenance
                        .warning(
                                (restore.undoes()
                                                ? "the undo of a restore"
                                                : "the restore to "
                                                        + restore.target().orElseThrow())
                                        + " isn't confirmed, so no backup expires, and each member keeps a second copy of the data",
                                (restore.detail().strip()
                                                + " Run kumkictl restore --confirm once you have checked the data.")
                                        .strip())
                        .openly("a restore isn't confirmed, so no backup expires"));
    }

    private void sync() {
        if (settings.standbyCluster().isPresent() || view.leader().isEmpty()) {
            return;
        }
        if (settings.synchronousMode() == SynchronousMode.OFF) {
            findings.add(
                    Check.sync.note(
                            "replication is asynchronous, so a failover can lose the last commits",
                            "To prevent that: kumkictl edit-config -s synchronous_mode=true"));
            return;
        }
        Report.ofLeader(view, reports)
                .ifPresent(leader -> reports.forEach(report -> namesake(leader, report)));
        long streaming =
                rehearsal.standbys().stream()
                        .filter(report ->
                                view.sync().namesStandby(report.member().name())
                                        && report.streams(reports))
                        .count();
        String remedy =
                rehearsal.standbys().stream().map(Report::member).allMatch(view::siteMayConfirm)
                        ? "Start more standbys, and check their nosync tags."
                        : "Start more standbys in a site that synchronous_cross_site: "
                                + settings.synchronousCrossSite().word()
                                + " allows, or choose another value.";
        if (streaming == 0) {
            findings.add(
                    Check.sync
                            .critical(
                                    "no synchronous standby streams, so commits "
                                            + (settings.synchronousModeStrict()
                                                    ? "are blocked"
                                                    : "aren't protected"),
                                    remedy)
                            .answersIf(
                                    settings.synchronousModeStrict(), Answer.no, Question.write));
        } else if (streaming < settings.synchronousNodeCount()) {
            findings.add(
                    Check.sync.warning(
                            "the leader has "
                                    + Amounts.count(streaming, "synchronous standby")
                                    + ", but synchronous_node_count is "
                                    + settings.synchronousNodeCount(),
                            remedy));
        } else if (settings.synchronousModeStrict() && rehearsal.standbys().size() == 1) {
            findings.add(
                    Check.sync
                            .warning(
                                    "with synchronous_mode_strict and two members, the loss of either blocks commits",
                                    "Add a third member.")
                            .answers(Answer.no, Question.failover));
        }
    }

    /** Reports more connections with a member's name than that member has opened. */
    private void namesake(Report leader, Report member) {
        List<String> addresses =
                leader.status()
                        .path("replication")
                        .valueStream()
                        .filter(sender ->
                                ApplicationNames.same(
                                        member.member().name(),
                                        sender.path("application_name").asText()))
                        .filter(sender -> sender.path("state").asText().equals("streaming"))
                        .map(sender -> sender.path("client_addr").asText("a unix socket"))
                        .toList();
        int own = member.failure().isPresent() || member.streams(reports) ? 1 : 0;
        if (addresses.size() > own) {
            findings.add(
                    Check.sync.warning(
                            member.name()
                                    + " can't be synchronous, because another client uses its name (connections from "
                                    + String.join(" and ", addresses)
                                    + ")",
                            "Change that client's application_name."));
        }
    }

    private void standby(Report standby) {
        String name = standby.name();
        String why = "kumkictl why " + name + " shows what it waits for.";
        boolean shouldStream = !standby.member().tags().nostream();
        if (shouldStream && !standby.streams(reports)) {
            findings.add(Check.standbys.warning(name + " isn't streaming", why));
        }
        int timeline = Report.ofLeader(view, reports).map(Report::timeline).orElse(0);
        if (timeline > 0 && standby.timeline() > 0 && standby.timeline() != timeline) {
            findings.add(
                    Check.timelines.warning(
                            name
                                    + " is on timeline "
                                    + standby.timeline()
                                    + ", the leader on "
                                    + timeline,
                            why));
        }
        long behind = rehearsal.behindBytes(standby);
        if (shouldStream && behind > settings.maximumLagOnFailover()) {
            findings.add(
                    Check.lag.warning(
                            name
                                    + " lacks "
                                    + Amounts.bytes(behind)
                                    + " of WAL, more than maximum_lag_on_failover",
                            "Check its network and disk."));
        }
    }

    private void configuration(DynamicConfig config) {
        String remedy = "Correct it with kumkictl edit-config.";
        SettingsCheck.findings(config.values())
                .forEach(problem -> findings.add(Check.settings.warning(problem, remedy)));
        DynamicKeys.unknown(config.values())
                .forEach(problem -> findings.add(Check.settings.note(problem, remedy)));
    }

    /** As the leader, one of these members could be reached by no standby or client. */
    static Finding of(SharedAddress shared) {
        return Check.members
                .warning(shared.text(), SharedAddress.REMEDY + ".")
                .answers(Answer.at_risk, Question.failover);
    }
}
