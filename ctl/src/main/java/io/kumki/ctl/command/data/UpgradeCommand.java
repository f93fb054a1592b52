package io.kumki.ctl.command.data;

import io.kumki.ctl.command.base.ClusterName;
import io.kumki.ctl.command.base.CtlCommand;
import io.kumki.ctl.command.base.PlannedChange;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.doctor.LossWarnings;
import io.kumki.ctl.procedure.ProcedureClient;
import io.kumki.ctl.procedure.ProcedureFlow;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.UpgradePlans;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Without an option it shows the state of the last upgrade, and follows one that is in progress.
 */
@Command(
        name = "upgrade",
        description = {
            "Upgrade the cluster to a new major version of PostgreSQL.",
            "With --undo, it can lose commits."
        })
public final class UpgradeCommand extends CtlCommand {
    private static final Set<ProcedureKind> KINDS =
            Set.of(
                    ProcedureKind.UPGRADE,
                    ProcedureKind.UPGRADE_UNDO,
                    ProcedureKind.UPGRADE_CONFIRM);

    @Mixin private final ClusterName name = new ClusterName();

    @Option(names = "--to", paramLabel = "MAJOR", description = "the new version, such as 18")
    private @Nullable Integer major;

    @Option(
            names = "--reserve",
            paramLabel = "NAME",
            description = "the standby that keeps the old version until --confirm")
    private @Nullable String reserve;

    @Option(names = "--no-reserve", description = "upgrade all members, so that there is no --undo")
    private boolean noReserve;

    @Option(
            names = {"--check", "--dry-run"},
            description = "only look for obstacles, and show the plan")
    private boolean check;

    @Option(
            names = "--confirm",
            description = "keep the new version, upgrade the reserve, and delete the old data")
    private boolean confirm;

    @Option(
            names = "--undo",
            description = "return to the reserve's data, and lose all later commits")
    private boolean undo;

    @Option(names = "--cancel", description = "end an upgrade before its point of no return")
    private boolean cancel;

    @Option(names = "--force", description = "don't ask for confirmation")
    private boolean force;

    @Mixin private final PlannedChange planned = new PlannedChange();

    @Override
    public Integer call() {
        checkOptions();
        try (ClusterAccess cluster = open(clusterName(name.given()), OptionalInt.empty())) {
            if (cluster.citus()) {
                throw new CtlException(
                        "a Citus cluster can't be upgraded this way, because all its groups must change together, with steps of Citus's own");
            }
            existing(cluster);
            ProcedureClient client = new ProcedureClient(session(), cluster);
            ProcedureFlow.Mode mode = ProcedureFlow.Mode.of(check, force);
            if (major != null) {
                Map<String, String> arguments = arguments(major);
                planned.run(
                        session(),
                        cluster.read().members().values(),
                        () -> {
                            client.run(ProcedureKind.UPGRADE, arguments, mode);
                            return DONE;
                        });
            } else if (undo || confirm) {
                if (undo) {
                    new LossWarnings(session()).ofReplacedData(cluster.read());
                }
                client.run(
                        undo ? ProcedureKind.UPGRADE_UNDO : ProcedureKind.UPGRADE_CONFIRM,
                        Map.of(),
                        mode);
            } else if (cancel) {
                client.cancel(KINDS);
            } else {
                cluster.read()
                        .procedures()
                        .run()
                        .filter(run ->
                                KINDS.contains(run.kind())
                                        && run.phase() != ProcedureRun.Phase.CHECKING)
                        .ifPresentOrElse(
                                run -> client.follow(run.number()),
                                () ->
                                        print(
                                                "No upgrade is in progress. To try one: kumkictl upgrade --to MAJOR --check"));
            }
            cluster.read()
                    .upgrade()
                    .filter(MajorUpgrade::unconfirmed)
                    .ifPresent(last -> print(last.reminder()));
            return DONE;
        }
    }

    private Map<String, String> arguments(int to) {
        Map<String, String> arguments =
                new TreeMap<>(Map.of(UpgradePlans.TO, Integer.toString(to)));
        if (noReserve || reserve != null) {
            arguments.put(UpgradePlans.RESERVE, reserve == null ? "" : reserve);
        }
        arguments.putAll(planned.limit().fields());
        return arguments;
    }

    private void checkOptions() {
        if (Stream.of(major != null, undo, confirm, cancel).filter(given -> given).count() > 1) {
            throw wrongUsage("Give only one of --to, --confirm, --undo and --cancel.");
        }
        if (check && major == null && !undo && !confirm) {
            throw wrongUsage("--check needs --to, --confirm or --undo.");
        }
        if ((noReserve || reserve != null) && major == null) {
            throw wrongUsage("--reserve and --no-reserve need --to.");
        }
        if (planned.given() && major == null) {
            throw wrongUsage("--max-wait and --give-up need --to.");
        }
        if (reserve != null && (noReserve || reserve.isBlank())) {
            throw wrongUsage("Give either --reserve with a member's name, or --no-reserve.");
        }
    }
}
