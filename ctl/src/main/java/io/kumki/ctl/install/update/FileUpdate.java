package io.kumki.ctl.install.update;

import io.kumki.ctl.console.Console;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.machine.LocalEtcd;
import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.install.machine.SiteSettings;
import io.kumki.ctl.install.system.EtcdStart;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.MachineBundle;
import io.kumki.ctl.setup.WitnessBundle;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Brings the files of an installation up to a newer bundle. */
public record FileUpdate(InstalledFiles files) {

    /**
     * Lines that follow the description in later installations, unless the operator has edited
     * them.
     */
    private record Passage(Path file, String setting, Function<Description, String> lines) {}

    private static final Passage ETCD_HOSTS =
            new Passage(MachineFiles.NODE, "etcd3.hosts", MachineFiles::etcdHosts);
    private static final Passage ETCD_SERVERS =
            new Passage(
                    MachineFiles.ETCD,
                    "ETCD_INITIAL_CLUSTER",
                    cluster -> MachineFiles.etcdServers(EtcdStart.founding(cluster.layout())));

    private static List<Passage> passages(Machine machine) {
        return List.of(
                ETCD_HOSTS,
                new Passage(
                        MachineFiles.NODE,
                        "postgresql.listen",
                        cluster -> MachineFiles.listen(cluster, Machine.POSTGRES_PORT)),
                new Passage(
                        MachineFiles.NODE,
                        "pgbouncer.listen",
                        cluster -> MachineFiles.listen(cluster, Machine.POOLER_PORT)),
                new Passage(MachineFiles.NODE, "restapi.allowlist", MachineFiles::allowlist),
                new Passage(
                        MachineFiles.NODE,
                        SharedRules.KEY,
                        cluster -> MachineFiles.accessRules(cluster, machine)));
    }

    /** For {@code --root}, which asks neither the cluster nor the repository. */
    public void apply(Description before, Bundle bundle, Console console) throws IOException {
        NodeFile node =
                new NextPasswords(before, bundle, console)
                        .addTo(NodeFile.of(files), (role, _) -> assumed(role, bundle, console));
        write(before, bundle, node, console);
        if (Rotation.isPending(bundle, node)) {
            console.print(
                    "When all members have reloaded their new files, run: kumkictl passwords rotate"
                            + (bundle.citus().isPresent() ? " --all-groups" : ""));
        }
        new SiteSettings(files, bundle, console).warnOfChanges(before);
        if (RulesUpdate.changes(before, bundle)) {
            console.printError(
                    "Warning: --root doesn't change the access rules in etcd. "
                            + RulesUpdate.byHand(bundle.cluster(), bundle.machine().group()));
        }
    }

    private static Optional<String> assumed(RolePasswords role, Bundle bundle, Console console) {
        Optional<String> previous =
                bundle.passwords().previous(role.use()).filter(role.both()::contains);
        if (previous.isPresent() && previous.equals(role.next())) {
            console.printError(
                    "Warning: the file drops the oldest %s password. Use it only if the last rotation has ended."
                            .formatted(role.use()));
        }
        return previous;
    }

    /**
     * Replaces the certificates, the storage options, and the lists of addresses that the operator
     * hasn't edited. The record of the bundle comes last, so an interrupted run can be repeated.
     *
     * @param node the agent's file with its next passwords
     */
    void write(Description before, Bundle bundle, NodeFile node, Console console)
            throws IOException {
        NodeFile placed = withSite(node, before, bundle.machine());
        IgnoredChanges.of(before, bundle, node)
                .forEach(warning -> console.printError("Warning: " + warning));
        new StorageChange(files, before, bundle, console).apply();
        placed.write(files);
        if (!placed.equals(node)) {
            console.print(
                    "Updated site in %s. To put it in force while PostgreSQL keeps running: kumkictl pause --wait && systemctl restart kumki && kumkictl resume --wait"
                            .formatted(files.at(MachineFiles.NODE)));
        }
        files.keepForeignCertificates(bundle, console);
        files.switchCertificates(bundle);
        for (Passage passage : passages(bundle.machine())) {
            if (!passage.setting().equals(SharedRules.KEY) || node.get(SharedRules.KEY) != null) {
                follow(passage, before, bundle.cluster(), console);
            }
        }
        if (bundle.machine().etcd() && !LocalEtcd.isNew(before, bundle)) {
            files.writeEtcdPeers();
            follow(ETCD_SERVERS, before, bundle.cluster(), console);
        }
        files.record(bundle);
    }

    /** Gives a member's files another list of etcd servers, without a new bundle. */
    public void followEtcd(Description before, MachineBundle after, Console console)
            throws IOException {
        follow(ETCD_HOSTS, before, after.cluster(), console);
        follow(ETCD_SERVERS, before, after.cluster(), console);
        files.record(after);
    }

    /** Updates the files of a witness. */
    public void write(Description before, WitnessBundle bundle, Console console)
            throws IOException {
        files.keepForeignCertificates(bundle, console);
        files.switchCertificates(bundle);
        files.writeEtcdPeers();
        follow(ETCD_SERVERS, before, bundle.cluster(), console);
        files.record(bundle);
    }

    /** A site that the operator has written stays until a bundle brings another one. */
    private static NodeFile withSite(NodeFile node, Description before, Machine machine) {
        if (before.layout().machine(machine.name()).site().equals(machine.site())) {
            return node;
        }
        return machine.site()
                .map(site -> node.with("site", site.value(), "name"))
                .orElseGet(() -> node.without("site"));
    }

    private void follow(Passage passage, Description before, Description after, Console console)
            throws IOException {
        String old = "\n" + passage.lines().apply(before);
        String wanted = "\n" + passage.lines().apply(after);
        String text = files.text(passage.file());
        if (old.equals(wanted) || text.contains(wanted)) {
            return;
        }
        if (text.contains(old)) {
            Disk.rewrite(files.at(passage.file()), text.replace(old, wanted));
            console.print("Updated " + passage.setting() + " in " + files.at(passage.file()) + ".");
        } else {
            console.printError(
                    "Warning: %s in %s was edited, so it stays as it is. The bundle would set:%s"
                            .formatted(passage.setting(), files.at(passage.file()), wanted));
        }
    }
}
