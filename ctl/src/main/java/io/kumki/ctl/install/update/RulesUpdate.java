package io.kumki.ctl.install.update;

import io.kumki.ctl.console.Console;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.machine.ClusterAccessRules;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.output.UnifiedDiff;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;

/** Brings a bundle's networks into the access rules of the dynamic configuration. */
record RulesUpdate(InstalledFiles files, Bundle bundle, Console console) {

    /** The generated rules of the earlier bundle, until etcd has the change. */
    private static final Path PENDING = Path.of("/etc/kumki/installed/pending_access_rules");

    /** Whether the bundle changes rules that the cluster keeps in etcd. */
    static boolean changes(Description before, Bundle bundle) {
        return !ClusterAccessRules.of(before, bundle.machine().group())
                .equals(ClusterAccessRules.of(bundle));
    }

    static String byHand(Description cluster, OptionalInt group) {
        return "Use kumkictl edit-config%s to give %s these rules:\n%s"
                .formatted(
                        group.isPresent() ? " --group " + group.getAsInt() : "",
                        SharedRules.KEY,
                        String.join("\n", ClusterAccessRules.of(cluster, group))
                                .indent(2)
                                .stripTrailing());
    }

    /** Call it before the new bundle is recorded. */
    void note(Description before) throws IOException {
        if (changes(before, bundle) && files.text(PENDING).isEmpty()) {
            files.write(
                    PENDING,
                    String.join("\n", ClusterAccessRules.of(before, bundle.machine().group())),
                    Disk.Access.PUBLIC);
        }
        if (bundle.citus().isPresent() && !before.layout().equals(bundle.cluster().layout())) {
            files.note(InstalledFiles.Pending.admission);
        }
    }

    /** Any machine does this, so that a new worker needs no installation on the coordinator. */
    void admitWorkers(ClusterAccess coordinator) throws IOException {
        if (update(
                coordinator,
                present -> ClusterAccessRules.withWorkers(present, bundle.cluster()))) {
            files.done(InstalledFiles.Pending.admission);
        }
    }

    /** Shows the agent whether this machine still has the temporary rules of a recovery. */
    void noteRecovery() throws IOException {
        if (hasRulesForRecovery()) {
            files.note(InstalledFiles.Pending.recovery_rules);
        } else {
            files.done(InstalledFiles.Pending.recovery_rules);
        }
    }

    boolean isPending() {
        return !files.text(PENDING).isEmpty() || hasLocalRules();
    }

    private boolean hasLocalRules() {
        return NodeFile.of(files).get(SharedRules.KEY) != null;
    }

    /**
     * A recovery begins with the rules in the machine's file, because those of the backup may not
     * admit the new machines. They override the applications' rules, so they must go afterwards.
     */
    private boolean hasRulesForRecovery() {
        NodeFile node = NodeFile.of(files);
        return node.get("bootstrap.from_backup") != null
                && ClusterAccessRules.of(bundle).equals(node.get(SharedRules.KEY));
    }

    /** Returns whether the agent's file has changed. */
    boolean apply(ClusterAccess cluster) throws IOException {
        List<String> wanted = ClusterAccessRules.of(bundle);
        List<String> old = files.text(PENDING).lines().toList();
        // a cluster of Kumki 0.4 has its rules only in the machines' files
        if (hasLocalRules() && !hasRulesForRecovery()) {
            update(cluster, present -> Optional.of(present.isEmpty() ? wanted : present));
        }
        if (!old.isEmpty()) {
            update(cluster, present -> ClusterAccessRules.updated(present, old, wanted));
            Files.delete(files.at(PENDING));
        }
        if (!(hasRulesForRecovery() ? sharesRecovered(cluster) : repeatsSharedRules(cluster))) {
            return false;
        }
        NodeFile.of(files).without(SharedRules.KEY).write(files);
        console.print("This machine now uses the access rules of the dynamic configuration.");
        return true;
    }

    private boolean sharesRecovered(ClusterAccess cluster) {
        if (!cluster.read().hasRunningPrimary()) {
            throw new CtlException("the recovery hasn't ended");
        }
        List<String> wanted = ClusterAccessRules.of(bundle);
        return update(cluster, present -> ClusterAccessRules.recovered(present, wanted));
    }

    /** Whether the machine's rules are unedited, and hide no others in etcd. */
    private boolean repeatsSharedRules(ClusterAccess cluster) {
        List<String> generated = ClusterAccessRules.of(bundle);
        SharedRules shared = new SharedRules(cluster);
        return generated.equals(NodeFile.of(files).get(SharedRules.KEY))
                && generated.equals(shared.read())
                && shared.ofRoles().isEmpty();
    }

    /** Returns false if the operator has rewritten the list. */
    private boolean update(
            ClusterAccess cluster, Function<List<String>, Optional<List<String>>> change) {
        SharedRules.Change done =
                new SharedRules(cluster).update(present -> change.apply(present).orElse(present));
        if (change.apply(done.before()).isEmpty()) {
            console.printError(
                    "Warning: %s in the dynamic configuration was edited, so it stays as it is. %s"
                            .formatted(SharedRules.KEY, byHand(bundle.cluster(), cluster.group())));
            return false;
        }
        if (!done.after().equals(done.before())) {
            OptionalInt group = cluster.group();
            console.print(
                    "Updated %s in the dynamic configuration%s:"
                            .formatted(
                                    SharedRules.KEY,
                                    group.isPresent() ? " of group " + group.getAsInt() : ""));
            UnifiedDiff.lines(
                            String.join("\n", done.before()) + "\n",
                            String.join("\n", done.after()) + "\n")
                    .stream()
                    .filter(line -> line.matches("[+-][^+-].*"))
                    .forEach(line -> console.print("  " + line));
            for (String key : new SharedRules(cluster).ofRoles()) {
                console.printError(
                        "Warning: postgresql.%s replaces that list in its role, and stays as it is. Repeat the change there with kumkictl edit-config."
                                .formatted(key));
            }
        }
        return true;
    }
}
