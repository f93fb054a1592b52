package io.kumki.ctl.install;

import io.kumki.config.Section;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.adoption.DebianTakeover;
import io.kumki.ctl.install.machine.Consent;
import io.kumki.ctl.install.machine.InstallRequest;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.machine.LocalEtcd;
import io.kumki.ctl.install.machine.LocalSoftware;
import io.kumki.ctl.install.machine.MachineChecks;
import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.install.machine.MachineNetwork;
import io.kumki.ctl.install.machine.ServerLog;
import io.kumki.ctl.install.system.EtcdStart;
import io.kumki.ctl.install.system.LocalProgram;
import io.kumki.ctl.install.system.SystemdUnit;
import io.kumki.ctl.install.update.FileUpdate;
import io.kumki.ctl.install.update.Update;
import io.kumki.ctl.output.OperatorYaml;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.setup.Adoption;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Credentials;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Installs a member's bundle. All checks come before the first change. */
public record Installer(Session session, Bundle bundle, InstallRequest request)
        implements Installation {

    private static final InstalledFiles HERE = InstalledFiles.HERE;

    public static final Path LOCK = Path.of("/run/kumki-install.lock");

    @Override
    public void writeBelow(Path root) throws IOException {
        InstalledFiles target = new InstalledFiles(root.toAbsolutePath().normalize());
        Optional<Description> before = check(target);
        if (before.isPresent()) {
            if (LocalEtcd.isNew(before.get(), bundle)) {
                target.requireNoEtcd();
                target.writeEtcd(
                        MachineFiles.etcd(
                                bundle,
                                EtcdStart.assumed(bundle.cluster().layout(), true),
                                request));
            }
            new FileUpdate(target).apply(before.get(), bundle, session.console());
        } else {
            Optional<Adoption> adoption = request.adoption(bundle.cluster());
            if (adoption.filter(one -> one.isOn(bundle.machine())).isPresent()) {
                throw new CtlException(
                        "this bundle adopts the machine's running server, which --root can't do. Run the command on that machine without it");
            }
            LocalSoftware software =
                    LocalSoftware.choose(
                            bundle,
                            request.placed(bundle.cluster()),
                            adoption.filter(_ -> request.binDir().isEmpty()).map(Adoption::major));
            MachineFiles files = MachineFiles.of(bundle, software, request, target);
            target.requireUnused(files);
            target.begin(
                    files,
                    EtcdStart.assumed(
                            bundle.cluster().layout(),
                            request.needsRunningCluster(bundle.machine())));
            target.complete(files);
            FirstInstallation.printDefaults(files, session.console());
        }
        print(
                "Wrote the files of %s below %s, and started nothing. docs/reference/machines.md lists their owners."
                        .formatted(bundle.machine().name(), root));
    }

    @Override
    public void checkOnly() throws IOException {
        MachineNetwork.requireAddress(bundle);
        MachineChecks.requireSystemd();
        if (check(HERE).isPresent()) {
            print("This machine is installed already, and the bundle belongs to it.");
        } else {
            new FirstInstallation(session, bundle, request).plan().describe(session.console());
            print("All checks passed, and nothing was changed.");
        }
    }

    @Override
    public void install(Set<Consent> consents, Duration limit) throws IOException {
        Optional<String> awaited = Optional.empty();
        try (var _ = Disk.lock(LOCK)) {
            chooseTimeline();
            Optional<Description> before = check(HERE);
            if (before.isEmpty()) {
                awaited = new FirstInstallation(session, bundle, request).run(consents);
            } else if (!HERE.isPending(InstalledFiles.Pending.takeover)
                    || !before.get().equals(bundle.cluster())) {
                new Update(session, bundle, request).apply(before.get(), consents);
            }
            // the operator may interrupt the following waits
            HERE.keepWhilePending(bundle);
            if (HERE.isPending(InstalledFiles.Pending.takeover)) {
                new DebianTakeover(session, bundle).run();
                HERE.done(InstalledFiles.Pending.takeover);
            }
            new LocalEtcd(session, bundle, request).finishStart();
            HERE.finish(InstalledFiles.Pending.start, this::start);
        }
        if (awaited.isPresent()) {
            print(
                    "Waiting for %s. This machine copies its data when its bundle is installed."
                            .formatted(awaited.get()));
            return;
        }
        Arrival arrival = new Arrival(session, bundle);
        if (!HERE.finish(
                InstalledFiles.Pending.arrival,
                () -> arrival.awaitMember(limit, request.recover()))) {
            arrival.awaitCertificates(limit);
        }
    }

    /** A recovery that has refused competing timelines is repeated with the operator's choice. */
    private void chooseTimeline() throws IOException {
        String node = HERE.text(MachineFiles.NODE);
        if (request.timeline().isEmpty()
                || !node.contains(MachineFiles.RECOVERY)
                || HERE.before(bundle).isEmpty()) {
            return;
        }
        Path data =
                Path.of(
                        session.withConfig(MachineFiles.NODE)
                                .config()
                                .value("postgresql.data_dir")
                                .orElseThrow());
        String chosen =
                node.replaceFirst(
                        Pattern.quote(MachineFiles.RECOVERY) + "(, timeline: \\d+)?",
                        MachineFiles.RECOVERY + ", timeline: " + request.timeline().get());
        if (Files.exists(data.resolve("global/pg_control")) && !chosen.equals(node)) {
            session.console()
                    .printError(
                            "Warning: this machine has its data already, so --timeline has no effect here.");
        } else if (!chosen.equals(node)) {
            HERE.note(InstalledFiles.Pending.start);
            HERE.note(InstalledFiles.Pending.arrival);
            SystemdUnit.kumki.control("stop");
            Disk.rewrite(MachineFiles.NODE, chosen);
        }
    }

    private Optional<Description> check(InstalledFiles target) {
        Optional<Description> before = target.before(bundle);
        request.requireSuits(bundle.machine());
        MachineChecks.requireValidCertificates(bundle, session.clock().instant());
        if (request.recover() && bundle.cluster().options().backups().isEmpty()) {
            throw new CtlException(
                    "the cluster was set up with --no-backups, so there is nothing to recover from");
        }
        Optional<Instant> end = bundle.company().map(Credentials::validUntil);
        if (before.isEmpty() && end.filter(session.clock().instant()::isAfter).isPresent()) {
            throw new CtlException(
                    "your CA's certificate for %s ended at %s. Bring a new one with kumkictl certificates import"
                            .formatted(bundle.machine().name(), end.orElseThrow()));
        }
        if (before.isPresent()) {
            Map<String, ?> node =
                    OperatorYaml.parseMapping(
                            target.text(MachineFiles.NODE), MachineFiles.NODE.toString());
            requireSame(
                    node,
                    "--recover",
                    "bootstrap.from_backup.mode",
                    Optional.of("recovery").filter(_ -> request.recover()));
            requireSame(node, "--time", "bootstrap.from_backup.time", request.time());
            requireSame(
                    node,
                    "--restore-point",
                    "bootstrap.from_backup.restore_point",
                    request.restorePoint());
            requireSame(node, "--data-dir", "postgresql.data_dir", request.dataDir().map(Path::of));
            requireSame(node, "--bin-dir", "postgresql.bin_dir", request.binDir().map(Path::of));
            requireSame(node, "--[no-]pooler", "pgbouncer.enabled", request.pooler());
        }
        return before;
    }

    private static void requireSame(
            Map<String, ?> node, String option, String key, Optional<?> wanted) {
        if (wanted.isPresent()
                && !wanted.get().toString().equals(String.valueOf(Section.at(node, key)))) {
            throw new CtlException(
                    "%s counts only at a machine's first installation. Change %s in %s, or see \"Install a machine again\" in docs/tasks/machines.md"
                            .formatted(option, key, MachineFiles.NODE));
        }
    }

    /** The first etcd server isn't ready until a second one runs, so this doesn't wait. */
    private void start() {
        LocalProgram.require("systemctl", "daemon-reload");
        ServerLog.start();
        SystemdUnit.of(bundle.machine())
                .forEach(unit -> unit.control("enable", "--now", "--no-block"));
    }

    private void print(String line) {
        session.console().print(line);
    }
}
