package io.kumki.health;

import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.cluster.Amounts;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.CrossSite;
import io.kumki.dcs.cluster.FastFailover;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.Tags;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question.Answer;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Predicts what the loss of one site would do to one group. It judges the keys, not the settings.
 * The group survives if
 *
 * <ol>
 *   <li>etcd keeps its majority,
 *   <li>the leader is elsewhere, or {@code sync} names more than {@code quorum} standbys elsewhere
 *       and a standby there can lead, and
 *   <li>in strict mode, the next leader has a standby that may be synchronous.
 * </ol>
 *
 * @param reports of all members of the group
 */
public record SiteLoss(Site site, SiteMap map, List<Report> reports) {

    /** Why the group wouldn't survive. Nothing is certain while a member has no site. */
    public List<Finding> findings() {
        if (!map.membersWithoutSite().isEmpty()) {
            return List.of();
        }
        return Stream.of(etcdMajority(), takeOver().or(this::strictMode))
                .flatMap(Optional::stream)
                .toList();
    }

    public boolean hasLeader() {
        return view().leader().filter(this::isLost).isPresent();
    }

    public boolean isLost(MemberName name) {
        return map.siteOf(name).equals(Optional.of(site));
    }

    /** The election in which the standbys of this site don't answer. */
    public Rehearsal rehearsal() {
        return new Rehearsal(
                view(),
                reports.stream()
                        .map(report ->
                                isLost(report.member().name()) && !report.leads(view())
                                        ? Report.failed(report.member(), "its site is lost")
                                        : report)
                        .toList());
    }

    /** The voters that may reach each other without this site. One without a site counts. */
    public long etcdLeft() {
        return new EtcdLinks(votersElsewhere().toList()).votes();
    }

    /** Which member would lead, how soon, and what could be lost. Empty if none would. */
    public Optional<String> outcome() {
        if (!hasLeader()) {
            return Report.ofLeader(view(), reports)
                    .filter(Report::running)
                    .map(leader -> leader.name() + " would stay the leader" + commitsMayWait());
        }
        return rehearsal().winners().stream()
                .map(Report::name)
                .reduce((one, other) -> one + " or " + other)
                .map(names -> names + " would take over " + delay() + loss());
    }

    private String delay() {
        return FastFailover.applies(view(), settings())
                ? "within seconds (fast_failover)"
                : "when the lease runs out (at most "
                        + settings().timing().ttl().toSeconds()
                        + " s"
                        + withoutRepository()
                        + ")";
    }

    /** No setting names the repository's site. Only a fast failover skips a silent archive. */
    private String withoutRepository() {
        return reports.stream().anyMatch(report -> report.status().has("backup"))
                ? ", and up to 25 s more if the backups' repository is lost too"
                : "";
    }

    private String loss() {
        if (settings().standbyCluster().isPresent()) {
            return ", but a standby cluster is asynchronous, and may lack its source's last commits";
        }
        return isSynchronous(settings())
                ? ", with every synchronous commit"
                : ", but replication is asynchronous, so the last commits may be lost";
    }

    private String commitsMayWait() {
        long left = view().sync().standbys().stream().filter(name -> !isLost(name)).count();
        int needed = view().sync().standbys().size() - view().sync().syncQuorum();
        if (!isSynchronous(settings()) || left >= needed) {
            return "";
        }
        return ", and commits would wait a few seconds";
    }

    /** Whether commits wait for standbys, so that none may be lost. */
    private static boolean isSynchronous(ClusterSettings settings) {
        return settings.synchronousMode() != SynchronousMode.OFF
                && settings.standbyCluster().isEmpty();
    }

    Stream<EtcdMember> votersElsewhere() {
        return map.voters().stream()
                .filter(server -> !map.siteOf(server).equals(Optional.of(site)));
    }

    private Optional<Finding> etcdMajority() {
        int voters = map.voters().size();
        long elsewhere = votersElsewhere().count();
        if (elsewhere == voters || etcdLeft() > voters / 2) {
            return Optional.empty();
        }
        Optional<String> broken = new EtcdLinks(votersElsewhere().toList()).broken();
        if (broken.isPresent() && elsewhere > voters / 2) {
            String problem = "etcd would have no majority, because ";
            return Optional.of(
                    fatal(problem + broken.get(), EtcdLinks.REMEDY)
                            .openly(withoutSite(problem + EtcdLinks.OPEN_PROBLEM))
                            .withCode(Finding.SITE_LAYOUT));
        }
        return Optional.of(
                fatal(
                                "etcd would have no majority, with %d of %s left"
                                        .formatted(etcdLeft(), Amounts.count(voters, "server")),
                                elsewhere > voters / 2
                                        ? "Start the etcd servers that don't answer."
                                        : "Spread etcd over three sites, with fewer than half of its servers in each. The third site needs only etcd.")
                        .withCodeIf(true, Finding.SITE_LAYOUT));
    }

    private Optional<Finding> takeOver() {
        if (!hasLeader()) {
            return Optional.empty();
        }
        if (survivors().isEmpty()) {
            return Optional.of(fatal("no member would be left", startOrAdd()));
        }
        long named =
                survivors().stream()
                        .filter(report -> view().sync().namesStandby(report.member().name()))
                        .count();
        if (isSynchronous(settings()) && named <= view().sync().syncQuorum()) {
            return Optional.of(confirmsLocally());
        }
        // maintenance mode has a finding of its own
        return settings().pause() || !rehearsal().winners().isEmpty()
                ? Optional.empty()
                : Optional.of(
                        fatal(
                                "no standby elsewhere could take over",
                                "kumkictl rehearse --site="
                                        + shellWord(site.value())
                                        + " shows the reason for each."));
    }

    /** An operator who asks for local standbys has chosen speed, so that raises no alarm. */
    private Finding confirmsLocally() {
        CrossSite value = settings().synchronousCrossSite();
        String problem =
                "no standby elsewhere is sure to have every commit, so none could take over";
        String setting = "Run kumkictl edit-config -s synchronous_cross_site=prefer_remote.";
        if (value == CrossSite.LOCAL_ONLY || value == CrossSite.PREFER_LOCAL) {
            return Check.sites
                    .note(
                            withoutSite(problem),
                            setting + " Each commit then waits for another site.")
                    .answers(Answer.no, Question.site_loss);
        }
        String standby =
                "A standby in another site must stream from the leader, without the tag nosync or nofailover.";
        if (value == CrossSite.PREFER_REMOTE || value == CrossSite.REMOTE_ONLY) {
            return fatal(problem, standby);
        }
        boolean available =
                survivors().stream()
                        .filter(report -> !report.member().tags().nofailover())
                        .anyMatch(report ->
                                view().leader()
                                        .filter(leader -> mayConfirm(report, leader))
                                        .isPresent());
        return fatal(problem, available ? setting : setting + " " + standby);
    }

    /** Any standby that may lead must find a synchronous one, because WAL decides which leads. */
    private Optional<Finding> strictMode() {
        boolean losesMembers = survivors().size() < reports.size();
        if (!isSynchronous(settings()) || !settings().synchronousModeStrict() || !losesMembers) {
            return Optional.empty();
        }
        CrossSite value = settings().synchronousCrossSite();
        boolean limited = value == CrossSite.REMOTE_ONLY || value == CrossSite.LOCAL_ONLY;
        return survivors().stream()
                .filter(next ->
                        hasLeader()
                                ? next.running() && !next.member().tags().nofailover()
                                : next.leads(view()))
                .filter(next -> survivors().stream().noneMatch(other -> confirms(other, next)))
                .findFirst()
                .map(next ->
                        fatal(
                                "strict mode would block commits, because "
                                        + next.name()
                                        + " would have no synchronous standby"
                                        + (limited ? " that " + value.word() + " allows" : ""),
                                strictRemedy(next, limited)));
    }

    private String strictRemedy(Report next, boolean limited) {
        boolean onlyValueForbids =
                limited
                        && survivors().stream()
                                .anyMatch(other -> mayConfirm(other, next.member().name()));
        return onlyValueForbids
                ? "Run kumkictl edit-config -s synchronous_cross_site=prefer_remote, or add a standby in a site that the present value allows."
                : "Start or add a standby without the tag nosync outside that site, or switch synchronous_mode_strict off.";
    }

    private boolean confirms(Report standby, Report leader) {
        return mayConfirm(standby, leader.member().name())
                && settings()
                        .synchronousCrossSite()
                        .allows(leader.member().site(), standby.member().site());
    }

    /** Whether it could be that leader's synchronous standby, wherever it is. */
    private boolean mayConfirm(Report standby, MemberName leader) {
        Tags tags = standby.member().tags();
        boolean cascades =
                tags.replicatefrom()
                        .filter(from -> !from.equals(leader) && !isLost(from))
                        .flatMap(view()::member)
                        .isPresent();
        return standby.running()
                && !standby.member().name().equals(leader)
                && !tags.nosync()
                && !tags.nostream()
                && !cascades;
    }

    private String startOrAdd() {
        String vanished =
                map.vanished().stream()
                        .filter(name -> !isLost(name))
                        .map(MemberName::value)
                        .collect(Collectors.joining(" or "));
        return vanished.isEmpty() ? "Add a member in another site." : "Start " + vanished + ".";
    }

    private List<Report> survivors() {
        return reports.stream().filter(report -> !isLost(report.member().name())).toList();
    }

    private Finding fatal(String problem, String remedy) {
        return Check.sites
                .warning(withoutSite(problem), remedy)
                .answers(Answer.no, Question.site_loss);
    }

    private String withoutSite(String problem) {
        return "without the site " + site + ", " + problem;
    }

    private static String shellWord(String text) {
        return text.matches("[\\w./:@+-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }

    private ClusterView view() {
        return map.view();
    }

    private ClusterSettings settings() {
        return view().settings();
    }
}
