package io.kumki.ctl.install.system;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Family;
import io.kumki.ctl.setup.Machine;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The servers that Debian's packages start by themselves, and that would take the cluster's ports.
 * One that is in use is never stopped.
 */
public final class DebianServices {

    private static final String IS_UNUSED =
            "SELECT NOT EXISTS (SELECT FROM pg_database WHERE oid >= 16384 UNION ALL SELECT FROM pg_class WHERE oid >= 16384)";
    private static final Path POOLER_FILE = Path.of("/etc/pgbouncer/pgbouncer.ini");

    private final List<Preparation> preparations = new ArrayList<>();
    private final Set<Integer> ports = new TreeSet<>();

    /** For a machine that gets only an etcd server. */
    public DebianServices(Machine machine) {
        addEtcd(machine);
    }

    /**
     * @param adopted the server that stays
     */
    public DebianServices(Bundle bundle, Optional<DebianServer> adopted) {
        if (Family.here() == Family.RED_HAT) {
            refuseRedHatServer("list-units", "--state=active,activating");
            refuseRedHatServer("list-unit-files", "--state=enabled");
        }
        DebianServer.all().stream()
                .filter(server -> server.hasClusterPort() && !adopted.equals(Optional.of(server)))
                .forEach(this::addPostgres);
        if (bundle.cluster().layout().externalEtcd().isEmpty()
                && SystemdUnit.etcd.runsNowOrAtBoot()) {
            addEtcd(bundle.machine());
        }
        if (SystemdUnit.pgbouncer.runsNowOrAtBoot() && poolerHasNoDatabases()) {
            ports.add(Machine.POOLER_PORT);
            preparations.add(
                    new Preparation(
                            "stop and disable the package's PgBouncer, which has no databases",
                            () -> SystemdUnit.pgbouncer.control("disable", "--now")));
        }
    }

    public List<Preparation> preparations() {
        return preparations;
    }

    public Set<Integer> ports() {
        return ports;
    }

    /** The RPMs start no server, so this is the operator's. It would take the port at boot. */
    private static void refuseRedHatServer(String listing, String state) {
        String units =
                LocalProgram.run(
                                "systemctl",
                                listing,
                                state,
                                "--plain",
                                "--no-legend",
                                "postgresql*.service")
                        .output();
        if (!units.isEmpty()) {
            throw new CtlException(
                    "%1$s runs or starts at boot, and may hold data. To keep using it, see %2$s. Otherwise run: systemctl disable --now %1$s"
                            .formatted(units.split(" ", 2)[0], Family.RED_HAT_PAGE));
        }
    }

    private void addPostgres(DebianServer server) {
        String version = server.version();
        String name = server.name();
        if (server.runs()) {
            if (!LocalProgram.asPostgres(
                            Map.of(), "psql", "--cluster", server.toString(), "-XwAtc", IS_UNUSED)
                    .output()
                    .equals("t")) {
                throw new CtlException(
                        "Debian's PostgreSQL server %s has port 5432, and may hold data. To keep using it, give kumkictl init the option --adopt (docs/start/migrate.md). Otherwise run: pg_ctlcluster %s %s stop"
                                .formatted(server, version, name));
            }
            ports.add(Machine.POSTGRES_PORT);
            preparations.add(
                    new Preparation(
                            "stop Debian's empty PostgreSQL server " + server,
                            () -> LocalProgram.require("pg_ctlcluster", version, name, "stop")));
        }
        Path start = server.configDir().resolve("start.conf");
        if (Files.exists(start)
                && Disk.read(start).lines().anyMatch(line -> line.startsWith("auto"))) {
            preparations.add(
                    new Preparation(
                            "keep the server " + server + " from starting at boot",
                            () ->
                                    LocalProgram.require(
                                            "sed", "-i", "s/^auto/manual/", start.toString())));
        }
    }

    private void addEtcd(Machine machine) {
        if (SystemdUnit.etcd.isStopped()) {
            return;
        }
        LocalProgram keys =
                LocalProgram.run("etcdctl", "get", "", "--from-key", "--keys-only", "--limit=1");
        if (keys.succeeded() && keys.output().isEmpty()) {
            ports.addAll(List.of(Machine.ETCD_PORT, Machine.ETCD_PEER_PORT));
            preparations.add(
                    new Preparation(
                            "stop the package's etcd, which has no keys",
                            () -> SystemdUnit.etcd.control("disable", "--now")));
        } else if (machine.etcd()) {
            throw new CtlException(
                    "this machine's etcd "
                            + (keys.succeeded() ? "has keys" : "can't be read")
                            + ", so it may be in use. If it isn't, run: systemctl stop etcd");
        }
    }

    private static boolean poolerHasNoDatabases() {
        return Files.exists(POOLER_FILE)
                && Disk.read(POOLER_FILE)
                        .lines()
                        .map(String::strip)
                        .dropWhile(line -> !line.equals("[databases]"))
                        .skip(1)
                        .takeWhile(line -> !line.startsWith("["))
                        .allMatch(line -> line.matches("|[;#].*"));
    }
}
