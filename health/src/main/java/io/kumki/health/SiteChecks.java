package io.kumki.health;

import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.json.JsonText;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question.Answer;
import io.kumki.health.Verdict.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Answers whether a group would survive the loss of any one site. A missing site is only a note,
 * because sites are introduced one member at a time. Pure.
 */
public record SiteChecks(SiteMap map, List<Report> reports) {

    static final Reply NO_SITES = new Reply(Answer.off, "no member has a site");

    public static SiteChecks of(Evidence evidence) {
        return new SiteChecks(evidence.sites(), evidence.reports());
    }

    public SiteLoss lossOf(Site site) {
        return new SiteLoss(site, map, reports);
    }

    List<Finding> findings() {
        if (!map.inUse()) {
            return List.of();
        }
        List<Finding> findings = new ArrayList<>(etcdSites());
        if (off().isEmpty()) {
            findings.addAll(doubts());
            map.sites().forEach(site -> findings.addAll(lossOf(site).findings()));
        }
        return List.copyOf(findings);
    }

    /** Why no rehearsal of a lost site is certain. */
    public List<Finding> doubts() {
        List<Finding> findings = new ArrayList<>(lookalikes());
        List<MemberName> members = map.membersWithoutSite();
        if (!members.isEmpty()) {
            findings.add(
                    forAllGroups(
                            doubt(
                                    haveNoSite(members),
                                    "Set site in each member's file, and restart its agent. Patroni may report none.")));
            return findings; // their hosts may place the etcd servers
        }
        List<MemberName> vanished =
                map.vanished().stream().filter(name -> map.siteOf(name).isEmpty()).toList();
        if (!vanished.isEmpty()) {
            findings.add(
                    doubt(
                            haveNoSite(vanished),
                            "Start each member that has left, or remove it with kumkictl forget."));
        }
        map.votersWithoutSite().forEach(server -> findings.add(withoutSite(server)));
        if (map.voters().isEmpty()
                || map.voters().stream()
                        .anyMatch(server -> server.state() == EtcdMember.State.UNCHECKED)) {
            findings.add(
                    forAllGroups(
                            doubt(
                                    "not every etcd server could be checked",
                                    "Let this machine reach each of them without a proxy.")));
        }
        return findings;
    }

    /** The reply if no finding speaks against it. */
    Reply atBest() {
        return off().or(this::yes)
                .orElse(new Reply(Answer.unknown, "no standby in another site is ready to lead"));
    }

    private Optional<Reply> off() {
        if (!map.inUse()) {
            return Optional.of(NO_SITES);
        }
        return map.sites().size() < 2 && map.membersWithoutSite().isEmpty()
                ? Optional.of(
                        new Reply(Answer.off, "all members are in the site " + map.sites().first()))
                : Optional.empty();
    }

    private Optional<Reply> yes() {
        Optional<Site> leaders = map.view().leader().flatMap(map::siteOf);
        if (leaders.isEmpty()) {
            return Optional.of(new Reply(Answer.unknown, "no leader with a site is known"));
        }
        return lossOf(leaders.get())
                .outcome()
                .map(text ->
                        new Reply(Answer.yes, "without the site " + leaders.get() + ", " + text));
    }

    private static String haveNoSite(List<MemberName> names) {
        return names.stream().map(MemberName::value).collect(Collectors.joining(", "))
                + (names.size() == 1 ? " has" : " have")
                + " no site";
    }

    private static Finding withoutSite(EtcdMember server) {
        return forAllGroups(
                doubt(
                                "the etcd server " + server.label() + " has no site",
                                "Name it with kumkictl edit-config, as in etcd_sites: "
                                        + JsonText.write(Map.of(server.label(), "SITE")))
                        .openly("an etcd server has no site, so etcd_sites must name it"));
    }

    /** Names such as dc1 and DC-1. If they are one site, a remote standby isn't remote. */
    private List<Finding> lookalikes() {
        Map<String, List<String>> alike =
                map.sites().stream()
                        .collect(
                                Collectors.groupingBy(
                                        Site::essence,
                                        TreeMap::new,
                                        Collectors.mapping(Site::value, Collectors.toList())));
        return alike.values().stream()
                .filter(names -> names.size() > 1)
                .map(names ->
                        Check.settings
                                .warning(
                                        "the sites \""
                                                + String.join("\" and \"", names)
                                                + "\" differ only in case or separators, but count as different sites",
                                        "Use one spelling in etcd_sites and in the members' files, and restart the agents that you change.")
                                .answers(Answer.unknown, Question.site_loss))
                .map(SiteChecks::forAllGroups)
                .toList();
    }

    /** The entries of {@code etcd_sites} that have no effect. */
    private List<Finding> etcdSites() {
        return map.view().settings().etcdSites().entrySet().stream()
                .filter(_ -> !map.etcd().isEmpty())
                .flatMap(entry -> unused(entry.getKey(), entry.getValue()))
                .map(finding -> finding.openly("an entry of etcd_sites has no effect"))
                .toList();
    }

    private Stream<Finding> unused(String key, Site site) {
        List<EtcdMember> meant =
                map.etcd().stream().filter(server -> map.isNamed(server, key)).toList();
        if (meant.isEmpty()) {
            String problem = "etcd_sites names " + key + ", but etcd has no such server";
            String remedy =
                    "Correct it with kumkictl edit-config. The servers are "
                            + map.etcd().stream()
                                    .map(EtcdMember::label)
                                    .collect(Collectors.joining(", "))
                            + ".";
            // an entry does no harm while its server is being added or removed
            return Stream.of(
                    map.votersWithoutSite().isEmpty()
                            ? Check.settings.note(problem, remedy)
                            : Check.settings.warning(problem, remedy));
        }
        return meant.stream()
                .flatMap(server -> map.siteOfHost(server).stream())
                .filter(actual -> !actual.equals(site))
                .map(actual ->
                        Check.settings.warning(
                                "etcd_sites puts %s into the site %s, but the member on its host is in %s"
                                        .formatted(key, site, actual),
                                "Correct the member's site, or the entry with kumkictl edit-config."));
    }

    private static Finding doubt(String problem, String remedy) {
        return Check.sites.note(problem, remedy).answers(Answer.unknown, Question.site_loss);
    }

    private static Finding forAllGroups(Finding finding) {
        return finding.withCodeIf(true, Finding.SITE_LAYOUT);
    }
}
