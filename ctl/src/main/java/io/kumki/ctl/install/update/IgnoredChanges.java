package io.kumki.ctl.install.update;

import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Passwords;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** What a newer bundle changes without any effect on an installed machine. */
final class IgnoredChanges {

    private static final String ADD_APPLICATION = "Use kumkictl application add";

    private static final String AGAIN =
            "To move its files, see \"Install a machine again\" in docs/tasks/machines.md";

    /** A key of {@code cluster.yml} that counts only at a first installation. */
    private record Choice(String key, Function<Description, Object> value, String remedy) {}

    private static final List<Choice> CHOICES =
            List.of(
                    new Choice("name", Description::name, "A cluster can't be renamed"),
                    new Choice("database", d -> d.clients().database(), ADD_APPLICATION),
                    new Choice("role", d -> d.clients().role(), ADD_APPLICATION),
                    new Choice(
                            "backups",
                            d -> d.options().backups().orElse("false"),
                            "See \"Change the repository\" in docs/tasks/backup.md"),
                    new Choice(
                            "rest_certificates",
                            d -> d.options().restCertificates(),
                            "Set restapi.verify_client in " + MachineFiles.NODE),
                    new Choice(
                            "fast_failover",
                            d -> d.options().fastFailover(),
                            "Set fast_failover with kumkictl edit-config"),
                    new Choice(
                            "pooler",
                            d -> d.options().pooling(),
                            "Set pgbouncer.enabled and pgbouncer.pool_mode in "
                                    + MachineFiles.NODE),
                    new Choice("data_dir", d -> d.options().volumes().data().orElse("none"), AGAIN),
                    new Choice("wal_dir", d -> d.options().volumes().wal().orElse("none"), AGAIN),
                    new Choice("company_ca", d -> d.options().companyCa(), "Set it back"),
                    new Choice(
                            "etcd_namespace",
                            d -> d.options().etcd().namespace().orElse("none"),
                            "Set it back"),
                    new Choice(
                            "etcd_user",
                            d -> d.options().etcd().user().orElse("none"),
                            "Set etcd3.username in " + MachineFiles.NODE));

    private IgnoredChanges() {}

    /** Returns one warning for each ignored change. None shows a password. */
    static List<String> of(Description before, Bundle bundle, NodeFile node) {
        List<String> warnings = new ArrayList<>();
        for (Choice choice : CHOICES) {
            Object old = choice.value().apply(before);
            Object offered = choice.value().apply(bundle.cluster());
            if (!old.equals(offered)) {
                warnings.add(
                        "the bundle changes %s from %s to %s, which an installed machine ignores. %s."
                                .formatted(choice.key(), old, offered, choice.remedy()));
            }
        }
        password(bundle, Passwords.Use.rest, node, "restapi.authentication.password")
                .ifPresent(warnings::add);
        password(bundle, Passwords.Use.pooler, node, "pgbouncer.auth_password")
                .ifPresent(warnings::add);
        password(bundle, Passwords.Use.etcd, node, "etcd3.password").ifPresent(warnings::add);
        return warnings;
    }

    private static Optional<String> password(
            Bundle bundle, Passwords.Use use, NodeFile node, String key) {
        return node.value(key).equals(bundle.passwords().find(use))
                ? Optional.empty()
                : Optional.of(
                        "%s in %s differs from %s in secrets/passwords.yml. This machine ignores the bundle's value, but a new machine would use it. See \"Change passwords\" in docs/tasks/security.md."
                                .formatted(key, MachineFiles.NODE, use));
    }
}
