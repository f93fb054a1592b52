package io.kumki.ctl.install;

import io.kumki.config.Section;
import io.kumki.ctl.console.AbortedException;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.output.YamlText;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Machine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Installs a bundle. All checks come before the first change. */
public record Installer(Session session, Bundle bundle, InstallRequest request) {

    private static final InstalledFiles HERE = InstalledFiles.HERE;

    /** What the operator has allowed in advance. */
    public enum Consent {
        /** Make the preparations without asking. */
        PREPARATIONS,
        /** Change the CAs even if other machines aren't ready. */
        IGNORE_OTHERS
    }

    /** Only writes the files. It looks at no service and no other machine. */
    public void writeBelow(Path root) throws IOException {
        InstalledFiles target = new InstalledFiles(root.toAbsolutePath().normalize());
        Optional<Description> before = check(target);
        if (before.isPresent()) {
            new FileUpdate(target).apply(before.get(), bundle, session.console());
        } else {
            MachineFiles files = files(Optional.empty());
            target.requireUnused(files);
            boolean joins = request.needsRunningCluster(bundle.machine());
            target.begin(
                    files,
                    new EtcdStart(
                            EtcdStart.founding(bundle.cluster().layout()).servers(),
                            joins,
                            Optional.empty(),
                            joins));
            target.complete(files);
        }
        print(
                "Wrote the files of %s below %s, and started nothing. docs/tasks/machines.md lists their owners."
                        .formatted(bundle.machine().name(), root));
    }

    /** Installs on this machine, starts or reloads its services, and waits for them. */
    public void install(Set<Consent> consents, Duration limit) throws IOException {
        MachineChecks.requireAddress(bundle.machine());
        MachineChecks.requireSystemd();
        try (var _ = Disk.lock(Path.of("/run/kumki-install.lock"))) {
            Optional<Description> before = check(HERE);
            if (before.isPresent()) {
                new Update(session, bundle).apply(before.get(), consents);
            } else {
                installFirst(consents);
            }
            HERE.finish(InstalledFiles.Pending.start, this::start);
        }
        Arrival arrival = new Arrival(session, bundle);
        if (!HERE.finish(
                InstalledFiles.Pending.arrival,
                () -> arrival.awaitMember(limit, request.recover()))) {
            arrival.awaitCertificates(limit);
        }
    }

    private Optional<Description> check(InstalledFiles target) {
        Optional<Description> before = target.before(bundle);
        MachineChecks.requireValidCertificates(bundle, session.clock().instant());
        if (request.recover() && bundle.cluster().options().backups().isEmpty()) {
            throw new CtlException(
                    "the cluster was set up with --no-backups, so there is nothing to recover from");
        }
        if (before.isPresent()) {
            Map<String, ?> node =
                    YamlText.parseMapping(
                            target.text(MachineFiles.NODE), MachineFiles.NODE.toString());
            requireSame(
                    node,
                    "--recover",
                    "bootstrap.from_backup.mode",
                    Optional.of("recovery").filter(_ -> request.recover()));
            requireSame(node, "--time", "bootstrap.from_backup.time", request.time());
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

    private void installFirst(Set<Consent> consents) throws IOException {
        MachineChecks.requirePrograms(bundle, request);
        // before the look at etcd: a cluster that is starting is in etcd before its first backup
        BackupPlace backups = BackupPlace.inspect(bundle);
        MachineFiles files = files(Optional.empty());
        DebianServices debian = new DebianServices(bundle);
        MachineChecks.requirePorts(bundle.machine(), files.software(), debian.ports());
        Trial.Seen seen = lookAtCluster(files);
        requireSource(seen, backups);
        files = files(seen.major().or(backups::major));
        HERE.requireUnused(files);

        List<Preparation> preparations = new ArrayList<>(backups.preparations());
        MachineChecks.dataAccess(files.software().dataDir()).ifPresent(preparations::add);
        preparations.addAll(debian.preparations());
        backups.warnings().forEach(warning -> session.console().printError("Warning: " + warning));
        confirm(
                Stream.concat(
                                preparations.stream().map(Preparation::description),
                                seen
                                        .etcd()
                                        .removes()
                                        .map(old ->
                                                "replace the etcd server at "
                                                        + old.peerUrl()
                                                        + " with a new one here")
                                        .stream())
                        .toList(),
                consents);

        preparations.forEach(preparation -> preparation.action().run());
        HERE.begin(files, seen.etcd());
        new EtcdServers(bundle, MachineFiles.TLS).prepare(seen.etcd(), session);
        HERE.note(InstalledFiles.Pending.start);
        HERE.note(InstalledFiles.Pending.arrival);
        HERE.complete(files);
        print(
                "Installed %s of the cluster %s. Its settings are in %s."
                        .formatted(
                                bundle.machine().name(),
                                bundle.cluster().name(),
                                MachineFiles.NODE));
    }

    /** A founder that finds no etcd creates it with the others. */
    private Trial.Seen lookAtCluster(MachineFiles files) throws IOException {
        Optional<Machine> survivor =
                bundle.others().stream()
                        .filter(other -> Ports.answers(other.address(), Machine.POSTGRES_PORT))
                        .findFirst();
        try (Trial trial = new Trial(session, bundle)) {
            Trial.Seen seen =
                    trial.join(files)
                            .orElseGet(() ->
                                    new Trial.Seen(
                                            false,
                                            Optional.empty(),
                                            EtcdStart.founding(bundle.cluster().layout())));
            if (survivor.isPresent() && !seen.exists() && !request.newEtcd()) {
                throw new CtlException(
                        "PostgreSQL runs on "
                                + survivor.get().name()
                                + ", but etcd has no quorum or no such cluster. That server may have the newest data. See \"After the loss of two machines\" in docs/tasks/machines.md");
            }
            return seen;
        }
    }

    private void requireSource(Trial.Seen seen, BackupPlace backups) {
        String name = bundle.cluster().name();
        if (request.needsRunningCluster(bundle.machine()) && !seen.exists()) {
            throw new CtlException(
                    "this machine can only join a running cluster, but %s wasn't found at %s. Check those machines and the firewall. If they are lost, see docs/tasks/machines.md"
                            .formatted(name, bundle.cluster().layout().etcdUrls()));
        }
        if (request.recover() && backups.major().isEmpty()) {
            throw new CtlException(
                    "the repository has no backup of "
                            + name
                            + ". Check that it is mounted, and that its path is right");
        }
        if (!request.recover()
                && !request.newEtcd()
                && !seen.exists()
                && backups.major().isPresent()) {
            throw new CtlException(
                    "the repository has backups of "
                            + name
                            + ", but that cluster doesn't answer. If all its machines are lost, add --recover. If one still has its data, see docs/tasks/machines.md");
        }
        if (request.recover()) {
            print(
                    "The newest backup in %s ended at %s."
                            .formatted(
                                    bundle.cluster().options().backups().orElseThrow(),
                                    backups.newest().orElseThrow().end()));
        }
        if (request.recover() && seen.exists()) {
            print(
                    seen.major().isPresent() || bundle.cluster().layout().externalEtcd().isEmpty()
                            ? "The cluster "
                                    + name
                                    + " is in etcd already, so this machine joins it."
                            : Arrival.leaderless(name));
        }
    }

    private void confirm(List<String> changes, Set<Consent> consents) {
        if (changes.isEmpty()) {
            return;
        }
        print("The installation deletes no data. It will:");
        changes.forEach(change -> print("  - " + change));
        if (!consents.contains(Consent.PREPARATIONS) && !session.console().confirm("Continue?")) {
            throw new AbortedException();
        }
    }

    /** The first etcd server isn't ready until a second one runs, so this doesn't wait. */
    private void start() {
        LocalProgram.require("systemctl", "daemon-reload");
        SystemdUnit.of(bundle.machine())
                .forEach(unit -> unit.control("enable", "--now", "--no-block"));
    }

    private MachineFiles files(Optional<Integer> major) throws IOException {
        return new MachineFiles(
                bundle, LocalSoftware.choose(bundle.cluster().name(), request, major), request);
    }

    private void print(String line) {
        session.console().print(line);
    }
}
