package io.kumki.ctl.command.operate;

import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.PlannedChange;
import io.kumki.ctl.command.base.ScheduledTime;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.SiteSwitchover;
import io.kumki.dcs.cluster.WaitLimit;
import java.time.OffsetDateTime;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Hands leadership from the healthy leader to another member. */
@Command(name = "switchover", description = "Hand leadership over to another member.")
public final class SwitchoverCommand extends LeaderChange {

    @Option(
            names = {"--leader", "--primary"},
            paramLabel = "NAME",
            description = "the current leader")
    private @Nullable String leader;

    @Option(names = "--scheduled", paramLabel = "TIME", description = "when, or \"now\"")
    private @Nullable String scheduled;

    @Option(
            names = "--site",
            paramLabel = "SITE",
            description = "the site whose best standby takes over; not with --candidate")
    private @Nullable String site;

    @Mixin private final PlannedChange planned = new PlannedChange();

    @Override
    protected WaitLimit waitLimit() {
        return planned.limit();
    }

    @Override
    public Integer call() {
        refuseCandidateWith(site);
        return super.call();
    }

    @Override
    protected Optional<Site> site(ClusterView view) {
        Optional<Site> wanted = Optional.ofNullable(site).map(ClusterCommand::siteNamed);
        wanted.flatMap(one -> new SiteSwitchover(view, settings(view), one).refusal())
                .ifPresent(why -> {
                    throw new CtlException("Can't switch over: " + why);
                });
        return wanted;
    }

    @Override
    protected int change(ClusterAccess cluster, ClusterView view) {
        return planned.run(
                session(),
                view.leaderMember().stream().toList(),
                () -> super.change(cluster, view));
    }

    @Override
    protected String action() {
        return "switchover";
    }

    @Override
    protected Optional<MemberName> leader(ClusterView view, String clusterName) {
        MemberName present =
                view.leader().orElseThrow(() -> new CtlException("This cluster has no leader"));
        String wanted = leader;
        if (wanted == null) {
            String label =
                    settings(view).standbyCluster().isPresent() ? "Standby Leader" : "Primary";
            wanted = force ? present.value() : console().prompt(label, present.value());
        }
        if (!present.value().equals(wanted)) {
            throw new CtlException(
                    "Member " + wanted + " is not the leader of cluster " + clusterName);
        }
        return Optional.of(present);
    }

    @Override
    protected void checkCandidate(ClusterView view, Optional<MemberName> chosen) {
        // a switchover may leave the choice to the members
    }

    @Override
    protected Optional<OffsetDateTime> time(ClusterView view) {
        return ScheduledTime.of(session(), scheduled, "switchover", force, settings(view).pause());
    }

    @Override
    protected void confirm(ClusterView view, String clusterName, Wish wish) {
        String demoting =
                wish.site().map(name -> " to the site " + name).orElse("")
                        + wish.leader().map(name -> ", demoting current leader " + name).orElse("");
        Optional<OffsetDateTime> time = wish.time();
        String question =
                time.isPresent()
                        ? "Are you sure you want to schedule switchover of cluster %s at %s%s?"
                                .formatted(clusterName, Timestamps.iso(time.get()), demoting)
                        : "Are you sure you want to switchover cluster %s%s?"
                                .formatted(clusterName, demoting);
        if (!console().confirm(question)) {
            throw new CtlException(
                    time.isPresent() ? "Aborting scheduled switchover" : "Aborting switchover");
        }
    }
}
