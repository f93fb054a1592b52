package io.kumki.ctl.setup;

import io.kumki.common.net.Keepalive;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The script in the operator's directory that runs {@code kumkictl install} on each machine. */
public final class DeployScript {
    public static final String NAME = "deploy";

    private DeployScript() {}

    /** An operator's own file of that name stays. */
    static void write(Path directory, Description cluster) throws IOException {
        Path file = directory.resolve(NAME);
        if (Files.notExists(file) || isGenerated(file)) {
            Disk.write(file, text(cluster), new Disk.Access(Optional.empty(), "rwx------"));
        }
    }

    public static boolean isGenerated(Path file) {
        return Files.isRegularFile(file)
                && Disk.read(file).contains("kumkictl rewrites this file.");
    }

    /**
     * An adopted server needs the other founders' etcd. An added machine needs the access rules of
     * the machines before it.
     */
    private static String text(Description cluster) {
        String adopted = cluster.options().adoption().map(Adoption::machine).orElse("");
        List<Machine> machines =
                cluster.layout().all().stream()
                        .sorted(
                                Comparator.comparing(Machine::added)
                                        .thenComparing(machine -> machine.name().equals(adopted)))
                        .toList();
        return new Template(NAME)
                .with(
                        "machines",
                        machines.stream().map(Machine::name).collect(Collectors.joining(" ")))
                .with("adopted", cluster.revision().number() == 1 ? adopted : "")
                .with("red_hat_release", Family.RED_HAT_RELEASE)
                .with("red_hat", Family.RED_HAT.facts())
                .with("debian", Family.DEBIAN.facts())
                .with("keepalive", Keepalive.STANDARD.sshOptions())
                .with("page", Family.RED_HAT_PAGE)
                .with("backups", cluster.options().backups().orElse(""))
                .with(
                        "table",
                        machines.stream()
                                .map(machine ->
                                        "%s %s %s\n"
                                                .formatted(
                                                        machine.name(),
                                                        machine.address(),
                                                        packages(cluster, machine)))
                                .collect(Collectors.joining()))
                .text();
    }

    /** The script turns PostgreSQL and etcd into the packages of the machine's family. */
    private static String packages(Description cluster, Machine machine) {
        String etcd = cluster.layout().externalEtcd().isEmpty() ? "etcd " : "";
        return cluster.layout().isWitness(machine)
                ? etcd.strip()
                : "postgresql%s %spgbackrest%s"
                        .formatted(
                                cluster.options()
                                        .adoption()
                                        .map(adoption -> "-" + adoption.major())
                                        .orElse(""),
                                etcd,
                                cluster.hasPoolers() ? " pgbouncer" : "");
    }
}
