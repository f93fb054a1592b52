package io.kumki.ctl.command.machines;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.Installation;
import io.kumki.ctl.install.machine.Consent;
import io.kumki.ctl.install.machine.InstallRequest;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.machine.MachineChecks;
import io.kumki.ctl.install.machine.MachineNetwork;
import io.kumki.ctl.install.update.ForeignCertificates;
import io.kumki.ctl.setup.BundleFile;
import io.kumki.ctl.setup.MachineBundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Turns a bundle into a running member or witness. A later run replaces the certificates. */
@Command(
        name = "install",
        sortOptions = false,
        description = "Set up this machine from its bundle, or give it new certificates.")
public final class InstallCommand extends SetupCommand {

    @Parameters(
            arity = "0..1",
            paramLabel = "BUNDLE",
            description = "this machine's file from init, such as pg-1.kumki")
    private @Nullable Path file;

    @Option(
            names = "--continue",
            description = "without a bundle: do the steps that an earlier run has postponed")
    private boolean continues;

    @Option(names = "--force", description = "don't ask for confirmation")
    private boolean force;

    @Option(names = "--check", description = "only run the checks, and say what would change")
    private boolean check;

    @Option(
            names = "--recover",
            description =
                    "create the cluster from its backups, after the loss of all machines. It can lose commits that weren't archived")
    private boolean recover;

    @Option(
            names = "--new-etcd",
            description =
                    "create a new etcd with the surviving members of a Citus cluster. It can lose commits that they lack")
    private boolean newEtcd;

    @Option(
            names = "--time",
            paramLabel = "TIME",
            description = "recover only up to this time, such as 2027-01-10T03:00:00+00:00")
    private @Nullable String time;

    @Option(
            names = "--restore-point",
            paramLabel = "TIME",
            description = "with Citus, recover to this restore point, the same on all machines")
    private @Nullable String restorePoint;

    @Option(
            names = "--timeline",
            paramLabel = "NUMBER",
            description = "recover along this timeline (default: the cluster's own)")
    private @Nullable Integer timeline;

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            description =
                    "default: data_dir in cluster.yml, else VERSION/CLUSTER in the home of postgres")
    private @Nullable String dataDir;

    @Option(
            names = "--bin-dir",
            paramLabel = "DIR",
            description = "PostgreSQL's programs (default: the cluster's version, else the newest)")
    private @Nullable String binDir;

    @Option(
            names = "--pooler",
            negatable = true,
            description =
                    "whether this machine runs PgBouncer (default: as init --pooler chose, except on a Citus worker)")
    private @Nullable Boolean pooler;

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            description = "how long to wait for this member (default: 120)")
    private int timeoutSeconds = 120;

    @Option(
            names = "--ignore-others",
            description = "change the CAs even if other machines are down or not ready")
    private boolean ignoreOthers;

    @Option(
            names = "--replace-certificates",
            description = "also replace certificates that you have put on this machine yourself")
    private boolean replaceCertificates;

    @Option(
            names = "--root",
            paramLabel = "DIR",
            description = "only write the files, below this directory")
    private @Nullable Path root;

    @Override
    protected void run() throws IOException {
        if (time != null && !recover) {
            throw wrongUsage("--time needs --recover.");
        }
        if (restorePoint != null && !recover) {
            throw wrongUsage("--restore-point needs --recover.");
        }
        if (timeline != null && (!recover || timeline < 1)) {
            throw wrongUsage("--timeline needs --recover, and a number from 1.");
        }
        if (timeoutSeconds < 0) {
            throw wrongUsage("--timeout must be 0 or more.");
        }
        if (check && root != null) {
            throw wrongUsage("Give only one of --check and --root.");
        }
        if (continues == (file != null)) {
            throw wrongUsage("Give either a BUNDLE or --continue.");
        }
        if (file != null) {
            install(BundleFile.read(file));
            return;
        }
        MachineChecks.requireSystemd();
        if (!InstalledFiles.HERE.hasPendingWork()) {
            print("No step is left on this machine.");
        } else if (Files.exists(InstalledFiles.BUNDLE)) {
            install(BundleFile.read(InstalledFiles.BUNDLE));
        } else {
            throw new CtlException(
                    "this machine has no copy of its bundle. Copy the newest one here, and run: kumkictl install NAME.kumki");
        }
    }

    private void install(MachineBundle bundle) throws IOException {
        InstalledFiles target =
                root == null
                        ? InstalledFiles.HERE
                        : new InstalledFiles(root.toAbsolutePath().normalize());
        ForeignCertificates foreign = new ForeignCertificates(target, session());
        Installation installer =
                Installation.of(
                        session(),
                        replaceCertificates ? bundle : foreign.keptIn(bundle),
                        new InstallRequest(
                                Optional.ofNullable(binDir),
                                Optional.ofNullable(dataDir),
                                Optional.ofNullable(pooler),
                                occasion(),
                                Optional.ofNullable(time),
                                Optional.ofNullable(restorePoint),
                                Optional.ofNullable(timeline)));
        Duration limit = Duration.ofSeconds(timeoutSeconds);
        if (root != null) {
            installer.writeBelow(root);
            foreign.remember(bundle);
        } else if (check) {
            installer.checkOnly();
        } else {
            MachineNetwork.requireAddress(bundle);
            MachineChecks.requireSystemd();
            try {
                installer.install(consents(), limit);
            } finally {
                InstalledFiles.HERE.keepWhilePending(bundle);
                foreign.remember(bundle);
            }
        }
    }

    private InstallRequest.Occasion occasion() {
        if (recover && newEtcd) {
            throw wrongUsage("Give only one of --recover and --new-etcd.");
        }
        if (recover) {
            return InstallRequest.Occasion.RECOVERY;
        }
        return newEtcd ? InstallRequest.Occasion.NEW_ETCD : InstallRequest.Occasion.USUAL;
    }

    private Set<Consent> consents() {
        Set<Consent> consents = EnumSet.noneOf(Consent.class);
        if (force) {
            consents.add(Consent.PREPARATIONS);
        }
        if (ignoreOthers) {
            consents.add(Consent.IGNORE_OTHERS);
        }
        return consents;
    }
}
