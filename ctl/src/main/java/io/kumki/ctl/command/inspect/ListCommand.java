package io.kumki.ctl.command.inspect;

import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.FormatOption;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.MemberTable;
import io.kumki.ctl.members.MemberTable.Style;
import io.kumki.ctl.members.PoolerTable;
import io.kumki.ctl.members.ReplayTime;
import io.kumki.ctl.output.OutputFormat;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Roster;
import io.kumki.health.HostIdentity;
import io.kumki.health.SiteMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Prints the members of clusters. */
@Command(name = "list", description = "List the members of clusters.")
public final class ListCommand extends ClusterCommand {

    @Mixin private final WatchedClusters clusters = new WatchedClusters();

    @Option(
            names = {"-e", "--extended"},
            description = "show all columns")
    private boolean extended;

    @Option(
            names = "--replay",
            description =
                    "ask the standbys for their last replayed commit and their lag in seconds")
    private boolean replay;

    @Option(
            names = "--pooler",
            description = "list only the poolers, with their pools and waiting clients")
    private boolean pooler;

    @Option(
            names = {"-t", "--timestamp"},
            description = "print the time first")
    private boolean timestamp;

    @Mixin private final FormatOption format = new FormatOption();

    @Option(
            names = {"-a", "--all"},
            description = "list all clusters in the namespace")
    private boolean all;

    @Option(
            names = "--site",
            paramLabel = "SITE",
            description = "list only the members of this site")
    private @Nullable String site;

    @Override
    public Integer call() {
        if (all && (clusters.anyNamed() || chosenGroup().isPresent())) {
            throw wrongUsage("--all can't be combined with a cluster name or --group");
        }
        clusters.forEachRound(
                session(),
                all
                        ? this::listAll
                        : () ->
                                clusters.names(session())
                                        .forEach(name -> list(open(name, chosenGroup()))));
        return DONE;
    }

    private void listAll() {
        List<OperatorStore.Scope> scopes;
        // the store of any cluster can list the namespace
        try (ClusterAccess any =
                open(session().config().scope().orElse("any"), OptionalInt.empty())) {
            scopes = any.await(any.store().readScopes());
        }
        if (scopes.isEmpty()) {
            console().printError("No clusters in the namespace " + session().config().namespace());
        }
        scopes.forEach(scope -> list(session().open(scope)));
    }

    private void list(ClusterAccess cluster) {
        try (cluster) {
            if (timestamp) {
                print(Timestamps.seconds(session().clock()));
            }
            Groups groups = cluster.readGroups();
            if (pooler) {
                print(PoolerTable.format(session(), groups, format.chosen()));
                return;
            }
            print(
                    MemberTable.format(
                            cluster,
                            groups,
                            Style.of(format.chosen()),
                            extended,
                            replay
                                    ? Optional.of(ReplayTime.ask(session(), groups))
                                    : Optional.empty(),
                            Optional.ofNullable(site).map(ClusterCommand::siteNamed)));
            if (format.chosen() == OutputFormat.pretty) {
                ClusterView view = groups.view(cluster.group().orElse(0));
                Roster roster = cluster.await(cluster.store().readRoster());
                if (!cluster.allGroups()) {
                    nameVanished(roster, view);
                }
                if (!all && cluster.group().isEmpty()) {
                    nameWitnesses(cluster, groups, roster);
                }
            }
            if (format.chosen() == OutputFormat.pretty
                    && !all
                    && PoolerTable.configured(session())) {
                print(PoolerTable.format(session(), groups, format.chosen()));
            }
        }
    }

    /** On the error stream, so that scripts get the table alone. */
    private void nameVanished(Roster roster, ClusterView view) {
        roster.vanished(view.members().keySet())
                .forEach((name, left) ->
                        console()
                                .printError(
                                        Roster.departure(name, left, session().clock().instant())
                                                + ". If it left for good, run kumkictl forget "
                                                + name));
    }

    /** Also on the error stream. */
    private void nameWitnesses(ClusterAccess cluster, Groups groups, Roster roster) {
        try {
            SiteMap map =
                    new SiteMap(
                            groups.view(0),
                            roster,
                            List.copyOf(groups.members()),
                            cluster.await(cluster.store().readServers()),
                            HostIdentity.AS_WRITTEN);
            for (EtcdMember server : map.witnesses()) {
                console()
                        .printError(
                                "Witness "
                                        + server.label()
                                        + map.siteOf(server)
                                                .map(its -> " in the site " + its)
                                                .orElse("")
                                        + ": "
                                        + server.state().text());
            }
        } catch (CtlException e) {
            console().printError("etcd's servers can't be listed: " + e.getMessage());
        }
    }
}
