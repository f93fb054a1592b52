package io.kumki.ctl.command.operate;

import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.Reports;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Waiting;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Roster;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Removes a vanished member from the {@link Roster}. */
@Command(
        name = "forget",
        description = {
            "Stop reporting a member that has left for good. It deletes no data.",
            "In a cluster from init, begin with 'machine remove', or with 'machine add --replaces' if it runs etcd."
        })
public final class ForgetCommand extends ClusterCommand {

    /** The leader writes the same key when members come and go. */
    private static final int TRIES = 3;

    @Parameters(
            arity = "1..2",
            paramLabel = "[CLUSTER_NAME] MEMBER_NAME",
            hideParamSyntax = true,
            description = "default: the configured cluster")
    private List<String> words = List.of();

    @Override
    public Integer call() {
        try (ClusterAccess cluster =
                open(clusterName(words.size() == 2 ? words.getFirst() : null), ownGroup())) {
            Set<MemberName> known = cluster.await(cluster.store().readRoster()).members().keySet();
            MemberName name =
                    known.stream()
                            .filter(one -> one.value().equals(words.getLast()))
                            .findFirst()
                            .orElseThrow(() ->
                                    new CtlException(
                                            "cluster "
                                                    + cluster.name()
                                                    + " doesn't expect a member "
                                                    + words.getLast()
                                                    + ". It expects "
                                                    + known
                                                    + (cluster.citus()
                                                            ? ". Name another group with --group"
                                                            : "")));
            awaitAbsence(cluster, name);
            for (int i = 0; i < TRIES; i++) {
                Roster roster = cluster.await(cluster.store().readRoster());
                if (cluster.write(cluster.store().putRoster(roster.without(Set.of(name))))
                        instanceof WriteOutcome.Applied) {
                    print(
                            "Forgot "
                                    + name
                                    + ". If its agent starts again, it rejoins the cluster.");
                    return DONE;
                }
            }
            throw new CtlException("etcd refused the change. Try again");
        }
    }

    /** A stopped agent's key stays until its lease ends. */
    private void awaitAbsence(ClusterAccess cluster, MemberName name) {
        ClusterView view = cluster.read();
        boolean answers =
                Reports.of(session(), view.member(name).stream().toList()).stream()
                        .anyMatch(report -> report.failure().isEmpty());
        if (answers
                || Waiting.until(
                                session(),
                                view.settings().timing().ttl().multipliedBy(2),
                                () ->
                                        cluster.read()
                                                .member(name)
                                                .map(_ -> "the lease of " + name + " hasn't ended"))
                        .isPresent()) {
            throw new CtlException(name + " is still a member. Stop its agent first");
        }
    }
}
