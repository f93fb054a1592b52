package io.kumki.ctl.command.data;

import io.kumki.ctl.command.base.ClusterName;
import io.kumki.ctl.command.base.CtlCommand;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.procedure.ProcedureFlow;
import io.kumki.ctl.restore.RestoreClient;
import io.kumki.ctl.restore.RestorePlan;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.dcs.cluster.MemberName;
import java.time.OffsetDateTime;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Without an option it shows the state of the last restore, and follows one that is in progress.
 */
@Command(
        name = "restore",
        description = {
            "Restore the cluster to a point in time, or undo that. It can lose commits.",
            "All databases lose the commits after that time. The members keep the replaced data until --confirm. Without an option, it shows the last restore."
        })
public final class RestoreCommand extends CtlCommand {

    @Mixin private final ClusterName name = new ClusterName();

    @Option(
            names = "--to-time",
            paramLabel = "TIME",
            description = "such as '2026-12-18 10:32:40+01'; default zone: this machine's")
    private @Nullable String time;

    @Option(
            names = "--undo",
            description =
                    "return to the data from before the restore, which lacks all later commits")
    private boolean undo;

    @Option(
            names = "--member",
            paramLabel = "NAME",
            description = "with --undo: use this member's data; default: the former leader's")
    private @Nullable String member;

    @Option(
            names = "--confirm",
            description =
                    "delete the data that the restore or undo replaced, for good. Unlike --force, it doesn't answer a question")
    private boolean confirm;

    @Option(names = "--cancel", description = "end a restore that hasn't replaced any data yet")
    private boolean cancel;

    @Option(names = "--dry-run", description = "only show the plan")
    private boolean dryRun;

    @Option(names = "--force", description = "don't ask for confirmation")
    private boolean force;

    @Override
    public Integer call() {
        checkOptions();
        Optional<OffsetDateTime> target =
                Optional.ofNullable(time)
                        .map(text ->
                                Timestamps.parse(text, session().clock())
                                        .orElseThrow(() ->
                                                wrongUsage(
                                                        "Invalid value for '--to-time': '"
                                                                + text
                                                                + "' is not a time such as '2026-12-18 10:32:40+01'")));
        try (ClusterAccess cluster = open(clusterName(name.given()), OptionalInt.empty())) {
            existing(cluster);
            RestoreClient client =
                    new RestoreClient(session(), cluster, ProcedureFlow.Mode.of(dryRun, force));
            if (target.isPresent()) {
                return client.run(RestorePlan.toTime(session(), cluster, target.get()))
                        ? DONE
                        : FAILED;
            }
            if (undo) {
                return client.run(
                                RestorePlan.undo(
                                        cluster, Optional.ofNullable(member).map(MemberName::new)))
                        ? DONE
                        : FAILED;
            }
            if (confirm) {
                client.confirm();
            } else if (cancel) {
                client.cancel();
            } else {
                client.follow();
            }
            return DONE;
        }
    }

    private void checkOptions() {
        if (Stream.of(time != null, undo, confirm, cancel).filter(given -> given).count() > 1) {
            throw wrongUsage("Give only one of --to-time, --undo, --confirm and --cancel.");
        }
        if (dryRun && time == null && !undo) {
            throw wrongUsage("--dry-run needs --to-time or --undo.");
        }
        if (member != null && (!undo || member.isBlank() || member.contains("/"))) {
            throw wrongUsage("--member needs --undo and the name of a member.");
        }
    }
}
