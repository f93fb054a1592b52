package io.kumki.ctl.install;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.machine.Consent;
import io.kumki.ctl.install.machine.InstallRequest;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.machine.LocalEtcd;
import io.kumki.ctl.install.machine.MachineChecks;
import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.install.machine.MachineNetwork;
import io.kumki.ctl.install.system.EtcdStart;
import io.kumki.ctl.install.system.Ports;
import io.kumki.ctl.install.system.ServiceWatch;
import io.kumki.ctl.install.system.SystemdUnit;
import io.kumki.ctl.install.update.FileUpdate;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.WitnessBundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Installs the bundle of a witness, which runs only etcd. All checks come before the first change.
 * While etcd has no data here, each run is a first installation.
 */
record WitnessInstaller(Session session, WitnessBundle bundle, InstallRequest request)
        implements Installation {

    private static final InstalledFiles HERE = InstalledFiles.HERE;

    @Override
    public void writeBelow(Path root) throws IOException {
        InstalledFiles target = new InstalledFiles(root.toAbsolutePath().normalize());
        check(target);
        if (target.hasWitness()) {
            new FileUpdate(target).write(target.replacedBy(bundle), bundle, session.console());
        } else {
            target.requireNoEtcd();
            target.record(bundle);
            target.switchCertificates(bundle);
            target.writeEtcd(
                    MachineFiles.etcd(
                            bundle,
                            EtcdStart.assumed(
                                    bundle.cluster().layout(),
                                    request.needsRunningCluster(bundle.machine())),
                            request));
        }
        print(
                "Wrote the files of the witness %s below %s, and started nothing. docs/reference/machines.md lists their owners."
                        .formatted(bundle.machine().name(), root));
    }

    @Override
    public void checkOnly() throws IOException {
        MachineNetwork.requireAddress(bundle);
        MachineChecks.requireSystemd();
        if (before().isPresent()) {
            print("This machine is installed already, and the bundle belongs to it.");
        } else {
            plan().describe(session.console());
            print("All checks passed, and nothing was changed.");
        }
    }

    @Override
    public void install(Set<Consent> consents, Duration limit) throws IOException {
        LocalEtcd etcd = etcd();
        try (var _ = Disk.lock(Installer.LOCK)) {
            Optional<Description> before = before();
            if (before.isPresent()) {
                etcd.prepareNewCas(before.get(), consents);
                new FileUpdate(HERE).write(before.get(), bundle, session.console());
                etcd.finishUpdate();
            } else {
                LocalEtcd.Plan plan = plan();
                plan.confirm(consents, session.console());
                HERE.record(bundle);
                HERE.switchCertificates(bundle);
                etcd.create(plan);
                print(
                        "Installed the witness %s of the cluster %s. Its settings are in %s."
                                .formatted(
                                        bundle.machine().name(),
                                        bundle.cluster().name(),
                                        MachineFiles.ETCD));
            }
            etcd.finishStart();
        }
        print(awaitEtcd(limit));
    }

    private void check(InstalledFiles target) {
        if (Files.exists(target.at(MachineFiles.NODE))) {
            throw new CtlException(
                    "this bundle is for the witness %s, but %s belongs to a member. Use this machine's own bundle, or see \"Install a machine again\" in docs/tasks/machines.md"
                            .formatted(bundle.machine().name(), target.at(MachineFiles.NODE)));
        }
        target.requireNoCertificates(bundle);
        MachineChecks.requireValidCertificates(bundle, session.clock().instant());
        if (request.binDir().isPresent()
                || request.dataDir().isPresent()
                || request.pooler().isPresent()) {
            session.console()
                    .printError(
                            "Warning: a witness runs only etcd, so it ignores --bin-dir, --data-dir and --[no-]pooler.");
        }
    }

    /** The description of a complete installation, which the bundle may replace. */
    private Optional<Description> before() throws IOException {
        check(HERE);
        if (!HERE.hasWitness() || !HERE.hasEtcdData()) {
            return Optional.empty();
        }
        Description before = HERE.replacedBy(bundle);
        if (request.recover() && !HERE.text(MachineFiles.ETCD).contains(MachineFiles.RECOVERED)) {
            throw new CtlException(
                    "this witness still has the lost cluster's etcd. Run systemctl stop etcd, move %s away, and repeat this command"
                            .formatted(MachineFiles.ETCD_DATA));
        }
        return Optional.of(before);
    }

    private LocalEtcd.Plan plan() throws IOException {
        MachineChecks.warnOfFirewall(session.console());
        LocalEtcd.Plan plan =
                etcd().plan(
                                request.needsRunningCluster(bundle.machine())
                                        ? LocalEtcd.Origin.RUNNING_ETCD
                                        : LocalEtcd.Origin.RUNNING_OR_NEW_ETCD);
        if (!request.newEtcd()
                && !Ports.missingForQuorum(bundle.cluster().layout(), _ -> false).isEmpty()
                && !plan.start().joins()) {
            refuseSurvivors();
        }
        return plan;
    }

    /** A server that awaits its adoption has no agent beside it. */
    private void refuseSurvivors() {
        for (Machine member : bundle.cluster().layout().machines()) {
            if (Ports.answers(member.address(), Machine.POSTGRES_PORT)
                    && Ports.answers(member.address(), Machine.REST_PORT)) {
                throw new CtlException(
                        "PostgreSQL runs on %s, but etcd has no quorum. See \"After the loss of two machines\" in docs/trouble/emergencies.md"
                                .formatted(member.name()));
            }
        }
    }

    /** Other machines may be missing, or have expired certificates, which isn't a failure. */
    private String awaitEtcd(Duration limit) {
        ServiceWatch service = new ServiceWatch(List.of(SystemdUnit.etcd));
        Optional<String> stopped = service.stopped();
        if (stopped.isPresent()) {
            return stopped.get();
        }
        List<String> missing =
                Ports.missingForQuorum(bundle.cluster().layout(), bundle.machine()::equals);
        if (!missing.isEmpty()) {
            return Arrival.waitingFor(missing);
        }
        return Waiting.until(session, limit, () -> service.starting().or(this::missingQuorum))
                .map(obstacle ->
                        "Not ready yet: "
                                + obstacle
                                + ". Continue with machines that lack their bundle, or see journalctl -u etcd.")
                .orElse(bundle.machine().name() + " is ready. Its etcd server is healthy.");
    }

    private Optional<String> missingQuorum() {
        return Optional.of("etcd has no quorum")
                .filter(_ -> !etcd().servers().isHealthy(bundle.machine().etcdUrl()));
    }

    private LocalEtcd etcd() {
        return new LocalEtcd(session, bundle, request);
    }

    private void print(String line) {
        session.console().print(line);
    }
}
