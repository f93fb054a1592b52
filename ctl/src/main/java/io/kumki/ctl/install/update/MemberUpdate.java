package io.kumki.ctl.install.update;

import io.kumki.ctl.console.Console;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.install.machine.SiteSettings;
import io.kumki.ctl.install.machine.StrictMode;
import io.kumki.ctl.install.system.RoleLogin;
import io.kumki.ctl.install.system.SystemdUnit;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.EachGroup;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.Passwords;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The part of an update that needs the running cluster: storage options, passwords, sites and
 * access rules. If the cluster can't take a change now, it says so, and the next run continues. So
 * new certificates never wait for a cluster that needs them to return.
 */
public final class MemberUpdate {

    private static final String REPEAT = "When there is a leader, run: kumkictl install --continue";

    private final Session caller;
    private final Bundle bundle;
    private final InstalledFiles files;
    private final Runnable reload;
    private final Console console;

    /** After one failure, the other roles don't wait for the same cluster again. */
    private boolean leaderFailed;

    /**
     * @param root the directory that has the machine's {@code etc}
     * @param reload makes the agent read its file again
     */
    public MemberUpdate(Session caller, Bundle bundle, Path root, Runnable reload) {
        this.caller = caller;
        this.bundle = bundle;
        this.files = new InstalledFiles(root);
        this.reload = reload;
        this.console = caller.console();
    }

    /** A service that the operator has stopped stays stopped. */
    public static MemberUpdate here(Session caller, Bundle bundle) {
        return new MemberUpdate(
                caller,
                bundle,
                InstalledFiles.HERE.root(),
                () -> {
                    if (SystemdUnit.kumki.isReady()) {
                        SystemdUnit.kumki.control("reload");
                    }
                });
    }

    /** Changes an installed machine's files. All checks come before the first change. */
    public void writeFiles() throws IOException {
        Description before = files.before(bundle).orElseThrow();
        new StorageChange(files, before, bundle, console).tryOut();
        NodeFile node =
                new NextPasswords(before, bundle, console)
                        .addTo(NodeFile.of(files), this::acceptedByLeader);
        new RulesUpdate(files, bundle, console).note(before);
        new SiteSettings(files, bundle, console).note(before.layout());
        new FileUpdate(files).write(before, bundle, node, console);
        reload.run();
    }

    /** Makes the changes that all members share. It doesn't use etcd if none is pending. */
    public void changeCluster() throws IOException {
        RulesUpdate rules = new RulesUpdate(files, bundle, console);
        rules.noteRecovery();
        if (rules.isPending()) {
            try (ClusterAccess cluster = open(session())) {
                if (rules.apply(cluster)) {
                    rules.noteRecovery();
                    reload.run();
                }
            } catch (CtlException e) {
                warn("the access rules in etcd aren't updated yet", e);
            }
        }
        if (files.isPending(InstalledFiles.Pending.admission)) {
            try (ClusterAccess coordinator =
                    session().open(bundle.cluster().name(), OptionalInt.of(Machine.COORDINATOR))) {
                rules.admitWorkers(coordinator);
            } catch (CtlException e) {
                warn("the coordinator's access rules may not match the workers yet", e);
            }
        }
        SiteSettings sites = new SiteSettings(files, bundle, console);
        if (sites.isPending()) {
            try (ClusterAccess cluster = open(session())) {
                sites.apply(cluster);
            } catch (CtlException e) {
                warn("the settings for sites in etcd aren't updated yet", e);
            }
        }
        if (files.isPending(InstalledFiles.Pending.strict_mode)) {
            try (ClusterAccess cluster = open(session())) {
                new StrictMode(files, cluster, console).restore();
            } catch (CtlException e) {
                warn("strict mode isn't on again yet", e);
            }
        }
        files.done(InstalledFiles.Pending.passwords);
        if (Rotation.isPending(bundle, NodeFile.of(files))) {
            files.note(InstalledFiles.Pending.passwords);
            Session session = session();
            try (EachGroup all =
                    bundle.citus().isPresent()
                            ? EachGroup.open(session, bundle.cluster().name())
                            : new EachGroup(session, List.of(open(session)))) {
                rotate(new Rotation(session, all.groups(), bundle, NodeFile.of(files)));
            } catch (CtlException e) {
                warn("the change of the passwords isn't complete", e);
            }
        }
    }

    private void rotate(Rotation rotation) throws IOException {
        Optional<String> obstacle = rotation.run();
        if (obstacle.isPresent()) {
            console.print(
                    "This machine has the new passwords. They aren't in force yet, because %s. Install the bundle on each machine, or repeat that."
                            .formatted(obstacle.get()));
            return;
        }
        files.done(InstalledFiles.Pending.passwords);
        console.print("The new passwords are in force.");
        Optional<String> need = rotation.needForOldPasswords();
        if (need.isPresent()) {
            console.print(
                    "This machine keeps the old ones until its next installation: " + need.get());
            return;
        }
        NodeFile node = NodeFile.of(files);
        for (Passwords.Use use : Passwords.RENEWED) {
            node = new RolePasswords(node, use).withOnly(bundle.passwords().of(use));
        }
        node.write(files);
        reload.run();
    }

    /** During a rotation, the leader's answer could be outdated at once. */
    private Optional<String> acceptedByLeader(RolePasswords role, List<String> candidates) {
        if (leaderFailed) {
            return Optional.empty();
        }
        Session session = session();
        try (ClusterAccess cluster = open(session)) {
            ClusterView view = cluster.read();
            Optional<Member> leader =
                    view.leaderMember().filter(_ -> !RotationRequest.isRunning(view));
            RoleLogin login = RoleLogin.of(session, role.role());
            return leader.flatMap(server ->
                    candidates.stream().filter(text -> login.accepts(server, text)).findFirst());
        } catch (CtlException e) {
            leaderFailed = true;
            console.printError(
                    "Warning: can't ask the leader for its passwords: " + e.getMessage());
            return Optional.empty();
        }
    }

    private void warn(String consequence, CtlException cause) {
        console.printError(
                "Warning: %s: %s. %s".formatted(consequence, cause.getMessage(), REPEAT));
    }

    /** A session reads the file only once, so each step has its own. */
    private Session session() {
        return caller.withConfig(files.at(MachineFiles.NODE));
    }

    private ClusterAccess open(Session session) {
        return session.open(bundle.cluster().name(), bundle.machine().group());
    }
}
