package io.kumki.ctl.command.operate;

import io.kumki.ctl.console.CtlException;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.time.OffsetDateTime;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Makes a named member the leader, whether or not there is one. */
@Command(
        name = "failover",
        description = {
            "Make a member the leader, even without a healthy one. It can lose commits.",
            "The cluster loses each commit that the candidate hasn't received. While the leader is healthy, use switchover."
        })
public final class FailoverCommand extends LeaderChange {

    @Option(
            names = "--site",
            paramLabel = "SITE",
            description = "ask for the candidate among the members of this site")
    private @Nullable String site;

    @Override
    public Integer call() {
        refuseCandidateWith(site);
        return super.call();
    }

    @Override
    protected boolean offers(Member member) {
        return site == null || member.site().equals(Optional.of(siteNamed(site)));
    }

    @Override
    protected String action() {
        return "failover";
    }

    @Override
    protected Optional<MemberName> leader(ClusterView view, String clusterName) {
        return Optional.empty();
    }

    @Override
    protected Optional<OffsetDateTime> time(ClusterView view) {
        return Optional.empty();
    }

    @Override
    protected void checkCandidate(ClusterView view, Optional<MemberName> chosen) {
        MemberName candidate =
                chosen.orElseThrow(() ->
                        new CtlException(
                                "Failover could be performed only to a specific" + " candidate"));
        boolean asynchronous = synchronous(view) && !view.sync().names(candidate);
        if (asynchronous
                && !force
                && !console()
                        .confirm(
                                "Are you sure you want to failover to the asynchronous node "
                                        + candidate
                                        + "?")) {
            throw new CtlException("Aborting failover");
        }
    }

    @Override
    protected void confirm(ClusterView view, String clusterName, Wish wish) {
        String demoting = view.leader().map(name -> ", demoting current leader " + name).orElse("");
        if (!console()
                .confirm(
                        "Are you sure you want to failover cluster "
                                + clusterName
                                + demoting
                                + "?")) {
            throw new CtlException("Aborting failover");
        }
    }
}
