package io.kumki.ctl.command.inspect;

import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.ClusterName;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.Reports;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.ctl.session.Waiting;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.health.EtcdLinks;
import io.kumki.health.Readiness;
import io.kumki.health.Report;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Blocks until the cluster is ready. It asks the members, because a dead member's key stays for one
 * ttl.
 */
@Command(
        name = "wait",
        description = "Wait until the cluster has a leader, streams, or is healthy.")
public final class WaitCommand extends ClusterCommand {

    @Mixin private final ClusterName name = new ClusterName();

    @Option(
            names = "--for",
            paramLabel = "CONDITION",
            description = "${COMPLETION-CANDIDATES} (default: healthy)")
    private Readiness condition = Readiness.healthy;

    @Option(
            names = {"-m", "--member"},
            paramLabel = "NAME",
            description = "wait until this member leads, streams, or does either")
    private @Nullable String member;

    @Option(
            names = "--members",
            paramLabel = "N",
            description = "also wait until at least N members answer")
    private int members;

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            description = "exit with 1 after this time; 0 checks once (default: 300)")
    private int timeoutSeconds = 300;

    @Option(
            names = "--ignore-etcd",
            description = "call the cluster healthy even if one of etcd's servers is missing")
    private boolean ignoreEtcd;

    @Override
    public Integer call() {
        if (timeoutSeconds < 0 || members < 0) {
            throw wrongUsage("--timeout and --members must be 0 or more");
        }
        String given = name.given();
        if (Stream.of(Readiness.values()).anyMatch(known -> known.name().equals(given))
                && !session().config().scope().equals(Optional.ofNullable(given))) {
            throw wrongUsage(
                    "'"
                            + given
                            + "' would be the cluster's name. Did you mean --for "
                            + given
                            + "?");
        }
        try (ClusterAccess cluster = open(clusterName(given), chosenGroup())) {
            Optional<String> missing =
                    Waiting.until(
                            session(), Duration.ofSeconds(timeoutSeconds), () -> obstacle(cluster));
            if (missing.isPresent()) {
                throw new CtlException(
                        "timed out after " + timeoutSeconds + " s: " + missing.get());
            }
            print(
                    (member == null ? "Cluster " + cluster.name() : member)
                            + (condition != Readiness.leader
                                    ? " is " + condition
                                    : member == null ? " has a leader" : " is the leader"));
            return DONE;
        }
    }

    private long answering(Groups groups) {
        return Reports.of(session(), groups.members()).stream()
                .filter(report -> report.failure().isEmpty())
                .count();
    }

    private Optional<String> obstacle(ClusterAccess cluster) {
        Groups groups;
        try {
            groups = cluster.readGroups();
        } catch (CtlException e) {
            return Optional.of(String.valueOf(e.getMessage())); // etcd may still be starting
        }
        if (!groups.exists()) {
            return Optional.of("etcd has no cluster " + cluster.name());
        }
        if (member != null && !groups.hasMember(member)) {
            return Optional.of(member + " is not a member of cluster " + cluster.name());
        }
        long answering = members == 0 ? 0 : answering(groups);
        if (answering < members) {
            return Optional.of("the cluster has " + answering + " of " + members + " members");
        }
        for (int group : groups.views().keySet()) {
            ClusterView view = groups.view(group);
            if (member != null && view.member(new MemberName(member)).isEmpty()) {
                continue;
            }
            List<Report> reports =
                    Reports.of(
                            session(),
                            condition == Readiness.leader
                                    ? view.leaderMember().stream().toList()
                                    : view.members().values());
            Optional<String> missing =
                    condition.obstacleToNextCommand(view, reports, Optional.ofNullable(member));
            if (missing.isPresent()) {
                return missing.map(
                        text -> cluster.allGroups() ? "group " + group + ": " + text : text);
            }
        }
        return condition == Readiness.healthy && member == null && !ignoreEtcd
                ? etcdObstacle(cluster)
                : Optional.empty();
    }

    private static Optional<String> etcdObstacle(ClusterAccess cluster) {
        try {
            return new EtcdLinks(cluster.await(cluster.store().checkHealth()).members())
                    .obstacle()
                    .map(problem -> problem + ". To wait only for the members, give --ignore-etcd");
        } catch (CtlException e) {
            return Optional.of(
                    "etcd's servers can't be listed (--ignore-etcd skips that): " + e.getMessage());
        }
    }
}
