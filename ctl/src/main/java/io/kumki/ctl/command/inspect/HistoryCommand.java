package io.kumki.ctl.command.inspect;

import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.ClusterName;
import io.kumki.ctl.command.base.FormatOption;
import io.kumki.ctl.explain.LeaderHistory;
import io.kumki.ctl.output.Column;
import io.kumki.ctl.output.OutputFormat.Missing;
import io.kumki.ctl.output.Table;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.dcs.cluster.LeaderChanges;
import io.kumki.dcs.cluster.TimelineHistory;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Prints the finished timelines: every promotion the cluster remembers. */
@Command(name = "history", description = "Show the history of promotions.")
public final class HistoryCommand extends ClusterCommand {

    private static final List<Column> COLUMNS =
            List.of(
                    Column.right("TL"),
                    Column.right("LSN"),
                    Column.left("Reason"),
                    Column.left("Timestamp"),
                    Column.left("New Leader"));

    @Mixin private final ClusterName name = new ClusterName();

    @Mixin private final FormatOption format = new FormatOption();

    @Override
    public Integer call() {
        try (ClusterAccess cluster = open(clusterName(name.given()), ownGroup())) {
            TimelineHistory timelines = cluster.read().history();
            LeaderHistory history =
                    new LeaderHistory(
                            timelines,
                            cluster.await(cluster.store().readLeaderChanges()),
                            session().clock());
            List<List<Object>> rows =
                    timelines.entries().stream().map(entry -> row(entry, history)).toList();
            print(format.chosen().format("", new Table(COLUMNS, rows), Missing.KEEP));
        }
        return DONE;
    }

    private static List<Object> row(TimelineHistory.Entry entry, LeaderHistory history) {
        return List.of(
                entry.timeline(),
                entry.switchLsn().bytes(),
                history.recordOf(entry)
                        .map(LeaderChanges.Entry::explanation)
                        .orElse(entry.reason()),
                entry.time().orElse(""),
                entry.newLeader().orElse(""));
    }
}
