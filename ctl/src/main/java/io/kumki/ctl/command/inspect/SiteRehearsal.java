package io.kumki.ctl.command.inspect;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.doctor.Doctor;
import io.kumki.ctl.output.Column;
import io.kumki.ctl.output.OutputFormat;
import io.kumki.ctl.output.OutputFormat.Missing;
import io.kumki.ctl.output.Table;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.ctl.session.Session;
import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.cluster.ShownRole;
import io.kumki.dcs.cluster.Site;
import io.kumki.health.Evidence;
import io.kumki.health.Finding;
import io.kumki.health.Report;
import io.kumki.health.SiteChecks;
import io.kumki.health.SiteLoss;
import io.kumki.health.SiteMap;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** {@code rehearse --site}: what would become of each member and each etcd server. */
record SiteRehearsal(Session session, ClusterAccess cluster, Site site, OutputFormat format) {

    private static final String LOST = "would be lost";
    private static final String STAYS = "would stay";

    /** Returns whether every group is known to survive. */
    boolean show(Groups groups) {
        Doctor doctor = new Doctor(session, cluster, Set.of(Finding.Check.sql));
        SortedMap<Integer, Evidence> evidence = new TreeMap<>();
        groups.views().keySet().forEach(group -> evidence.put(group, doctor.evidence(group)));
        List<Site> sites =
                evidence.values().stream()
                        .flatMap(group -> SiteChecks.of(group).map().sites().stream())
                        .toList();
        if (!sites.contains(site)) {
            throw new CtlException("There is no site \"" + site + "\". " + Site.listed(sites));
        }
        session.console().print(format.format("", table(evidence), Missing.LEAVE_OUT));
        Consumer<String> out =
                format == OutputFormat.pretty
                        ? session.console()::print
                        : session.console()::printError;
        boolean survives = true;
        for (var group : evidence.entrySet()) {
            if (cluster.allGroups()) {
                out.accept("Citus group: " + group.getKey());
            }
            survives &= summarize(group.getValue(), out);
        }
        return survives;
    }

    private Table table(SortedMap<Integer, Evidence> groups) {
        List<List<Object>> rows = new ArrayList<>();
        groups.forEach((group, evidence) -> {
            SiteLoss loss = SiteChecks.of(evidence).lossOf(site);
            for (Report report : evidence.reports()) {
                rows.add(
                        List.of(
                                group,
                                text(report.member().site()),
                                report.name(),
                                ShownRole.of(
                                                report.member(),
                                                evidence.view(),
                                                Groups.settings(evidence.view()))
                                        .text(),
                                result(loss, report)));
            }
        });
        SiteMap map = SiteChecks.of(groups.firstEntry().getValue()).map();
        for (EtcdMember server : map.etcd()) {
            Optional<Site> its = map.siteOf(server);
            rows.add(List.of("", text(its), server.label(), "etcd", result(server, its)));
        }
        Table table =
                new Table(
                        Stream.concat(
                                        Stream.of(Column.right("Group")),
                                        Stream.of("Site", "Member", "Role", "Result")
                                                .map(Column::left))
                                .toList(),
                        rows);
        return cluster.citus() ? table : table.withoutFirstColumn();
    }

    private static String result(SiteLoss loss, Report report) {
        if (loss.isLost(report.member().name())) {
            return LOST;
        }
        if (loss.hasLeader()) {
            return loss.rehearsal().verdict(report);
        }
        return report.running() ? STAYS : "is " + report.state();
    }

    private String result(EtcdMember server, Optional<Site> its) {
        if (its.equals(Optional.of(site))) {
            return LOST;
        }
        return switch (server.state()) {
            case ANSWERS -> its.isPresent() ? STAYS : "may be lost";
            case SILENT -> "doesn't answer";
            case UNCHECKED -> "wasn't checked";
            case LEARNER -> "is a learner, and has no vote";
        };
    }

    private boolean summarize(Evidence evidence, Consumer<String> out) {
        SiteChecks checks = SiteChecks.of(evidence);
        SiteLoss loss = checks.lossOf(site);
        List<Finding> fatal = loss.findings();
        List<Finding> doubts = checks.doubts();
        Optional<String> outcome = loss.outcome();
        boolean survives = fatal.isEmpty() && doubts.isEmpty() && outcome.isPresent();
        if (survives) {
            out.accept(
                    "Without the site %s, %s. etcd would keep %d of %d servers."
                            .formatted(
                                    site,
                                    outcome.get(),
                                    loss.etcdLeft(),
                                    loss.map().voters().size()));
        } else if (fatal.isEmpty() && doubts.isEmpty()) {
            out.accept("No: without the site " + site + ", no member would be ready to lead.");
        }
        fatal.forEach(one -> out.accept("No: " + one.problem() + ". " + one.remedy()));
        doubts.forEach(one -> out.accept("Unknown: " + one.problem() + ". " + one.remedy()));
        if (loss.hasLeader()) {
            loss.rehearsal().winners().stream()
                    .flatMap(winner -> evidence.proofs().against(winner).stream())
                    .forEach(risk -> out.accept(RehearseCommand.line(risk)));
        }
        return survives;
    }

    private static String text(Optional<Site> site) {
        return site.map(Site::value).orElse("");
    }
}
