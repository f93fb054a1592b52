package io.kumki.ctl.install.machine;

import io.kumki.ctl.console.Console;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.system.LocalProgram;
import io.kumki.ctl.install.system.Preparation;
import io.kumki.ctl.install.system.SystemdUnit;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Credentials;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Family;
import io.kumki.ctl.setup.MachineBundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks that this machine can run a bundle. Nothing here changes it. */
public final class MachineChecks {

    private MachineChecks() {}

    public static void requireSystemd() {
        if (!"root".equals(System.getProperty("user.name"))) {
            throw new CtlException("this command needs root. Run it with sudo");
        }
        if (!Files.isDirectory(Path.of("/run/systemd/system"))) {
            throw new CtlException(
                    "this machine doesn't run systemd. With --root DIR, the command only writes the files");
        }
    }

    public static void requireValidCertificates(MachineBundle bundle, Instant now) {
        for (Credentials credentials : bundle.certificates()) {
            if (now.isBefore(credentials.validFrom()) || now.isAfter(credentials.validUntil())) {
                throw new CtlException(
                        "the bundle's certificate is valid from %s to %s, but this machine's time is %s. Correct the clock, or make new bundles with kumkictl certificates renew"
                                .formatted(
                                        credentials.validFrom(),
                                        credentials.validUntil(),
                                        now.truncatedTo(ChronoUnit.SECONDS)));
            }
        }
    }

    public static void requirePrograms(Bundle bundle, InstallRequest request) throws IOException {
        if (!SystemdUnit.kumki.exists()) {
            throw new CtlException(
                    "systemd has no unit kumki. Install the package as in docs/reference/packages.md");
        }
        request.binDir()
                .ifPresent(directory -> LocalProgram.require(directory + "/postgres", "--version"));
        Map<String, Boolean> missing = new LinkedHashMap<>();
        missing.put(
                Family.here().serverPackages(Optional.empty()),
                request.binDir().isEmpty()
                        && LocalSoftware.packagedPrograms(Optional.empty()).isEmpty());
        missing.put(
                Family.here().etcdPackages(),
                (bundle.machine().etcd() && !SystemdUnit.etcd.exists())
                        || (bundle.cluster().layout().externalEtcd().isEmpty()
                                && LocalProgram.find("etcdctl").isEmpty()));
        missing.put(
                "pgbackrest",
                bundle.cluster().options().backups().isPresent()
                        && LocalProgram.find("pgbackrest").isEmpty());
        missing.put(
                "pgbouncer",
                request.demandsPooler(bundle) && LocalProgram.find("pgbouncer").isEmpty());
        refuse(missing);
        if (bundle.machine().etcd()) {
            requireEtcdPrograms();
        }
    }

    /** The installation takes over etcd's unit, so that mustn't belong to another cluster. */
    public static void requireEtcdPrograms() {
        refuse(
                Map.of(
                        Family.here().etcdPackages(),
                        !SystemdUnit.etcd.exists() || LocalProgram.find("etcdctl").isEmpty()));
        if (Family.here() == Family.RED_HAT
                && InstalledFiles.HERE
                        .text(Family.RED_HAT_ETCD)
                        .lines()
                        .anyMatch(line -> line.strip().startsWith("ETCD_INITIAL_CLUSTER="))) {
            throw new CtlException(
                    Family.RED_HAT_ETCD
                            + " belongs to another setup. If you don't need it, move it away");
        }
    }

    /** Only the operator can decide which networks may reach the ports. */
    public static void warnOfFirewall(Console console) {
        if (SystemdUnit.firewalld.runsNowOrAtBoot()) {
            console.printError(
                    "Warning: firewalld is on, and blocks the cluster's ports unless you have opened them. See "
                            + Family.RED_HAT_PAGE
                            + ".");
        }
    }

    private static void refuse(Map<String, Boolean> missing) {
        List<String> packages = missing.keySet().stream().filter(missing::get).toList();
        if (!packages.isEmpty()) {
            throw new CtlException(
                    "programs are missing. Run: "
                            + Family.here().installCommand(String.join(" ", packages)));
        }
    }

    /** What it takes for {@code postgres} to create its data there. */
    public static Optional<Preparation> dataAccess(Path dataDir) throws IOException {
        if (Files.exists(dataDir)) {
            return Files.getOwner(dataDir).getName().equals("postgres")
                    ? Optional.empty()
                    : Optional.of(handOver(dataDir));
        }
        Path existing = nearestExisting(dataDir);
        if (!LocalProgram.asPostgres(Map.of(), "test", "-w", existing.toString()).succeeded()) {
            throw new CtlException(
                    "the user postgres can't create "
                            + dataDir
                            + ". Mount its volume, and run: install -d -o postgres "
                            + dataDir.getParent());
        }
        return Optional.empty();
    }

    static Path nearestExisting(Path path) {
        return Stream.iterate(path, Objects::nonNull, Path::getParent)
                .filter(Files::exists)
                .findFirst()
                .orElseThrow();
    }

    /**
     * Only an empty directory of root's is given away. Another owner may be {@code postgres} of
     * another machine.
     */
    static Preparation handOver(Path directory) throws IOException {
        if (!Files.getOwner(directory).getName().equals("root")
                || !Disk.entries(directory).isEmpty()) {
            throw new CtlException(
                    "the user postgres (ID %s) can't write to %s, whose owner has the ID %s. If other machines use that directory, give postgres their ID. Otherwise make it the owner"
                            .formatted(
                                    postgresId(),
                                    directory,
                                    Files.getAttribute(directory, "unix:uid")));
        }
        return new Preparation(
                "give the empty directory " + directory + " to the user postgres",
                () -> takeFromRoot(directory, postgresId()));
    }

    /** Another machine may have taken the directory while the operator was asked. */
    private static void takeFromRoot(Path directory, int postgres) {
        LocalProgram.require("chown", "--from=root", "postgres:", directory.toString());
        String owner = LocalProgram.require("stat", "-L", "--format=%u", directory.toString());
        if (!owner.equals(String.valueOf(postgres))) {
            throw new CtlException(
                    "the user postgres has the ID %d here, but %s now belongs to the ID %s. Give postgres the same ID on all machines, as in \"Add a machine\" in docs/tasks/machines.md"
                            .formatted(postgres, directory, owner));
        }
    }

    static int postgresId() {
        return Integer.parseInt(LocalProgram.require("id", "-u", "postgres"));
    }
}
