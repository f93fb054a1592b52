package io.kumki.ctl.install.update;

import io.kumki.ctl.console.Console;
import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Passwords;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Gives a machine's file the renewed passwords as {@code next_password}. {@link Rotation} puts them
 * in force later.
 *
 * <p>The file must always keep the password that the cluster has. So one of two passwords is only
 * dropped if the {@link Source} names the one in force.
 */
record NextPasswords(Description before, Bundle bundle, Console console) {

    /** Finds out which password a role has. */
    @FunctionalInterface
    interface Source {
        /** Empty if that isn't known. */
        Optional<String> inForce(RolePasswords role, List<String> candidates);
    }

    NodeFile addTo(NodeFile file, Source source) {
        NodeFile changed = file;
        for (Passwords.Use use : Passwords.RENEWED) {
            changed = addTo(new RolePasswords(changed, use), source);
        }
        return changed;
    }

    private NodeFile addTo(RolePasswords role, Source source) {
        String offered = bundle.passwords().of(role.use());
        if (role.both().equals(List.of(offered))) {
            return role.file();
        }
        if (!isDue(role)) {
            if (!role.newest().equals(Optional.of(offered))) {
                console.printError(
                        "Warning: %s in %s differs from the bundle's %s password. This machine ignores the bundle's, but a new machine would use it. Write the cluster's password into secrets/passwords.yml, or run kumkictl passwords renew."
                                .formatted(role.key("password"), MachineFiles.NODE, role.use()));
            }
            return role.file();
        }
        List<String> older = role.both().stream().filter(own -> !own.equals(offered)).toList();
        Optional<String> inForce =
                source.inForce(
                        role,
                        Stream.of(
                                        older.stream(),
                                        bundle.passwords().previous(role.use()).stream(),
                                        Stream.of(offered))
                                .flatMap(passwords -> passwords)
                                .distinct()
                                .toList());
        if (inForce.isEmpty() && older.size() > 1) {
            console.printError(
                    "Warning: the new %s password is ignored, because the leader hasn't confirmed the present one. Repeat this command when the cluster is healthy."
                            .formatted(role.use()));
            return role.file();
        }
        // the local server may not have replayed the change yet, so it still needs an older one
        return role.withPair(
                inForce.filter(found -> !found.equals(offered)).orElse(older.getLast()), offered);
    }

    /** A password that the operator has set after the renewal must not be taken back. */
    private boolean isDue(RolePasswords role) {
        Passwords passwords = bundle.passwords();
        Optional<String> previous = passwords.previous(role.use());
        Optional<String> offered = Optional.of(passwords.of(role.use()));
        return previous.isPresent()
                && role.password().isPresent()
                && !role.password().equals(offered)
                && (passwords.renewedIn() > before.revision().number()
                        || role.newest().equals(previous)
                        || role.newest().equals(offered));
    }
}
