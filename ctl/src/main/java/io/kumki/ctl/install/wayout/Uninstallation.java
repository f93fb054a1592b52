package io.kumki.ctl.install.wayout;

import io.kumki.common.files.AtomicFiles;
import io.kumki.ctl.config.ConfigTree;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.Installer;
import io.kumki.ctl.install.machine.DynamicConfigEdit;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.machine.MachineChecks;
import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.install.machine.ServerLog;
import io.kumki.ctl.install.machine.Trial;
import io.kumki.ctl.install.system.SystemdUnit;
import io.kumki.ctl.procedure.ProcedureFlow;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Family;
import io.kumki.ctl.setup.Layout;
import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.LenientValues;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SlotNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Turns the leader into a plain Debian server. It also works with a stopped agent and without etcd,
 * and a second run continues the first.
 *
 * <p>The other agents must be stopped. If etcd works, one that returns finds the cluster in
 * maintenance mode.
 */
public final class Uninstallation {
    private static final InstalledFiles HERE = InstalledFiles.HERE;
    private static final Path KEPT = Path.of("/etc/kumki/uninstalled");
    private static final Path KEPT_NODE = KEPT.resolve(MachineFiles.NODE.getFileName());
    private static final Duration PAUSE_LIMIT = Duration.ofSeconds(60);

    private final Session session;
    private final String cluster;
    private final MemberName self;
    private final Optional<Layout> layout;
    private final DebianHandover debian;

    public Uninstallation(Session caller) throws IOException {
        if (Files.notExists(MachineFiles.NODE) && Files.notExists(KEPT_NODE)) {
            throw new CtlException(
                    MachineFiles.NODE + " doesn't exist. Run this command on the leader's machine");
        }
        if (Family.here() == Family.RED_HAT) {
            throw new CtlException(
                    "this command needs Debian's tools, so nothing was changed. See \"Back to a plain server\" in "
                            + Family.RED_HAT_PAGE);
        }
        MachineChecks.requireSystemd();
        session =
                caller.withConfig(Files.exists(MachineFiles.NODE) ? MachineFiles.NODE : KEPT_NODE);
        for (String key :
                List.of("citus.group", "postgresql.config_dir", "postgresql.config_base_name")) {
            if (session.config().value(key).isPresent()) {
                throw new CtlException(
                        "a member with %s can't become a plain Debian server. To keep its server without the agent, see \"Remove the package\" in docs/reference/packages.md"
                                .formatted(key));
            }
        }
        cluster = setting("scope");
        self = new MemberName(setting("name"));
        layout =
                Optional.of(HERE)
                        .filter(InstalledFiles::hasRecord)
                        .map(files -> files.recorded().layout());
        debian = DebianHandover.of(Path.of(setting("postgresql.data_dir")), cluster);
    }

    private String setting(String key) {
        return session.config()
                .value(key)
                .orElseThrow(() ->
                        new CtlException(
                                "%s isn't in %s. Add it there".formatted(key, MachineFiles.NODE)));
    }

    public void run(ProcedureFlow.Mode mode) throws IOException {
        try (var _ = Disk.lock(Installer.LOCK)) {
            if (Files.exists(MachineFiles.NODE) || !debian.isDone()) {
                try (ClusterAccess keys = session.open(cluster, OptionalInt.empty())) {
                    leave(keys, mode);
                }
            }
            if (mode == ProcedureFlow.Mode.CHECK_ONLY) {
                print("All checks passed, and nothing was changed.");
                return;
            }
            debian.start();
            debian.moveAgentFilesTo(KEPT);
            ServerLog.stop();
            Files.deleteIfExists(MachineFiles.VOLUME_UNIT);
            if (runsEtcd()) {
                SystemdUnit.etcd.control("disable", "--now", "--no-block");
            }
        }
        print(
                "The server %s runs, with its settings in %s. You can now run: apt-get purge kumki"
                        .formatted(debian, debian.configDir()));
    }

    private void leave(ClusterAccess keys, ProcedureFlow.Mode mode) throws IOException {
        Optional<String> silence = Trial.silence(keys);

        Supplier<ClusterView> read = () -> silence.isPresent() ? ClusterView.EMPTY : keys.read();
        ClusterView view = read.get();
        requireLeader(view, self, debian.data());
        OtherMachines others = new OtherMachines(self, layout, view.members().values());
        Set<MemberName> members = new TreeSet<>(view.members().keySet());
        if (silence.isEmpty()) {
            members.addAll(keys.await(keys.store().readRoster()).members().keySet());
        }
        view.status().retainSlots().forEach(slot -> members.add(new MemberName(slot)));
        layout.ifPresent(known ->
                Stream.concat(known.machines().stream(), known.retired().stream())
                        .forEach(machine -> members.add(new MemberName(machine.name()))));
        describe(slotsOf(members), view);
        if (view.config().isEmpty()) {
            print(
                    "Warning: %s. So this command can't check that %s led last. Make sure that no agent ever starts on another machine, because it could become a second primary."
                            .formatted(silence.orElse("etcd has no cluster " + cluster), self));
        }
        requireStopped(others);
        if (mode == ProcedureFlow.Mode.CHECK_ONLY) {
            return;
        }
        new ProcedureFlow(session).ask("Continue?", mode);

        requireStopped(others);
        requireLeader(read.get(), self, debian.data());
        if (view.config().isPresent()) {
            pause(keys);
        }
        SystemdUnit.kumki.control("disable", "--now");
        debian.stop();
        requireLeader(read.get(), self, debian.data());
        // in maintenance mode, the pooler outlives its agent
        SystemdUnit.kumki.signal("TERM");
        if (Files.exists(MachineFiles.NODE)) {
            Disk.createDirectories(KEPT);
            AtomicFiles.rename(MachineFiles.NODE, KEPT_NODE);
        }
        for (String slot : slotsOf(members)) {
            debian.dropSlot(slot);
        }
        PlainSettings settings = new PlainSettings(debian.data());
        settings.dropClusterSettings(takesBackups());
        debian.write(settings);
    }

    static void requireLeader(ClusterView view, MemberName self, Path data) {
        Optional<MemberName> other =
                view.leader()
                        .or(view.sync()::leader)
                        .or(() -> view.status().writer().map(ClusterStatus.Writer::name))
                        .filter(leader -> !leader.equals(self));
        if (other.isPresent()) {
            throw new CtlException(
                    "%s has the newest data. Run this command there, or first: kumkictl switchover --candidate %s"
                            .formatted(other.get(), self));
        }
        if (Stream.of("standby.signal", "recovery.signal", "kumki.unfinished", "kumki.earlier-copy")
                .map(data::resolve)
                .anyMatch(Files::exists)) {
            throw new CtlException(
                    "this server isn't a primary. Let %s lead first. If etcd has lost its majority for good, run: kumkictl survive"
                            .formatted(self));
        }
        if (view.procedures().active().isPresent() || view.restore().started().isPresent()) {
            throw new CtlException(
                    "a procedure is running, which kumkictl list shows. Wait for its end, or cancel it");
        }
    }

    /** A stopped server may be a former primary, and must not start beside its successor. */
    private void requireStopped(OtherMachines others) {
        others.requireSilent(
                debian.runs()
                        ? EnumSet.of(OtherMachines.Service.agent)
                        : EnumSet.of(OtherMachines.Service.agent, OtherMachines.Service.PostgreSQL),
                "They could take over, so first run there: systemctl disable --now kumki");
    }

    private List<String> slotsOf(Set<MemberName> members) throws IOException {
        List<String> present = debian.slots();
        return members.stream().map(SlotNames::of).distinct().filter(present::contains).toList();
    }

    private void describe(List<String> memberSlots, ClusterView view) throws IOException {
        print("This deletes no data. It will:");
        if (view.config().isPresent()) {
            print("  - put the cluster " + cluster + " into maintenance mode");
        }
        print(
                "  - switch off this machine's "
                        + (runsEtcd() ? "agent, pooler and etcd" : "agent and pooler"));
        print(
                "  - restart PostgreSQL once, as Debian's server %s. Its data stays in %s"
                        .formatted(debian, debian.data()));
        print("  - write its settings, access rules and certificate to " + debian.configDir());
        print(
                "  - keep the rules that the cluster has added, which admit every role from the members' and the clients' networks. Remove those that you don't need");
        printList(
                "drop these settings",
                new PlainSettings(debian.data()).dropClusterSettings(takesBackups()));
        printList("drop the members' slots", memberSlots);
        printList(
                "keep these slots, which hold WAL until their consumers read it",
                debian.slots().stream().filter(slot -> !memberSlots.contains(slot)).toList());
        print("  - keep all roles and the existing backups, and move the agent's files to " + KEPT);
        print(
                "Clients must then connect to PostgreSQL's own port here. Nothing takes backups or renews the certificate any more.");
    }

    private void printList(String change, List<String> names) {
        if (!names.isEmpty()) {
            print("  - " + change + ": " + String.join(", ", names));
        }
    }

    /** In maintenance mode, the agent ends without a handover. */
    private void pause(ClusterAccess keys) {
        new DynamicConfigEdit(keys)
                .update(config -> ConfigTree.set(config.values(), "pause", true));
        if (SystemdUnit.kumki.isReady()
                && Waiting.until(
                                session,
                                PAUSE_LIMIT,
                                () ->
                                        keys.read()
                                                .member(self)
                                                .filter(member -> !member.status().pause())
                                                .map(_ -> "the agent isn't in maintenance mode"))
                        .isPresent()) {
            throw new CtlException(
                    "the agent hasn't entered maintenance mode. See journalctl -u kumki. Then repeat this command, or run: kumkictl resume");
        }
    }

    private boolean takesBackups() {
        return session.config().value("backup.enabled").flatMap(LenientValues::bool).orElse(false);
    }

    private boolean runsEtcd() {
        return layout.isPresent() && HERE.recordedMachine().etcd();
    }

    private void print(String line) {
        session.console().print(line);
    }
}
