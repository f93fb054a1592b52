package io.kumki.ctl.command.data;

import io.kumki.ctl.backup.ClusterBackups;
import io.kumki.ctl.command.base.ClusterName;
import io.kumki.ctl.command.base.CtlCommand;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.cluster.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The backups of the groups are consistent only together with a later restore point. */
@Command(
        name = "backup",
        description = "Back up all groups, and create a restore point that they have in common.")
final class CitusBackupCommand extends CtlCommand {
    /** pgBackRest records the end of a backup in whole seconds, by the clock of its group. */
    private static final Duration AFTER_BACKUPS = Duration.ofSeconds(2);

    @Mixin private final ClusterName name = new ClusterName();

    @Option(
            names = "--type",
            paramLabel = "TYPE",
            description = "${COMPLETION-CANDIDATES} (default: diff)")
    private ClusterBackups.Type type = ClusterBackups.Type.diff;

    @Option(names = "--point-only", description = "create a restore point without new backups")
    private boolean pointOnly;

    @Option(names = "--list", description = "only show the restore points")
    private boolean list;

    @Override
    public Integer call() {
        try (ClusterAccess cluster =
                session().open(new OperatorStore.Scope(clusterName(name.given()), true))) {
            Groups groups = existing(cluster);
            if (list) {
                new ClusterBackups(session(), groups.view(0))
                        .restorePoints()
                        .forEach(point -> print(point.toString()));
                return DONE;
            }
            if (!pointOnly) {
                backUp(groups);
            }
            print(
                    "Created a restore point. To return to it: kumkictl restore --to-time "
                            + new ClusterBackups(session(), cluster.read()).createRestorePoint());
            return DONE;
        }
    }

    private void backUp(Groups groups) {
        List<Runnable> waits = new ArrayList<>();
        groups.views()
                .forEach((group, view) -> {
                    ClusterBackups backups = new ClusterBackups(session(), view);
                    Member member = backups.takenBy();
                    String id = backups.request(member, type);
                    waits.add(() -> print("Group " + group + ": " + backups.await(member, id)));
                });
        waits.forEach(Runnable::run);
        session().sleep(AFTER_BACKUPS);
    }
}
