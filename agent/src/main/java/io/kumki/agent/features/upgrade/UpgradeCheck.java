package io.kumki.agent.features.upgrade;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.Renames;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.rejoin.data.MountPoints;
import io.kumki.agent.postgres.sql.ConnInfo;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgPass;
import io.kumki.agent.time.Deadline;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.UpgradePlans;
import io.kumki.ha.procedure.JobResult;
import io.kumki.ha.upgrade.UpgradeValues;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the obstacles to an upgrade while the server runs. The leader also upgrades a copy of the
 * schema, which takes as long as the real data will. Blocks.
 */
final class UpgradeCheck {
    /** For the WAL of the trial, and for the running server. */
    private static final long SPARE_BYTES = 256L << 20;

    /** The trial has the catalogs twice, their dump, and their WAL. */
    private static final int CATALOG_COPIES = 4;

    /** The stops, the starts and the choice of a synchronous standby. */
    private static final Duration FIXED_TIME = Duration.ofSeconds(4);

    /** pg_upgrade restores each one. This is a cautious guess. */
    private static final Duration PER_LARGE_OBJECT = Duration.ofMillis(1);

    /** Half of the poolers' default limits on waiting. */
    private static final Duration LONG_HOLD = Duration.ofSeconds(150);

    /** From this version on, there is {@code synchronized_standby_slots}. */
    private static final int SYNCHRONIZES_SLOTS = 17;

    private final UpgradeWork.Order order;
    private final PostgresConfig config;
    private final UpgradeShelf shelf;
    private final int major;
    private final Queries server;
    private final List<String> obstacles = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();

    UpgradeCheck(UpgradeWork.Order order) {
        this.order = order;
        this.config = order.config();
        this.shelf = order.shelf();
        this.major = order.major();
        this.server = order.server();
    }

    JobResult run(boolean takesBackups) throws IOException, SQLException, InterruptedException {
        OldCluster old = OldCluster.read(server);
        requirePrograms(old);
        Requirements needed = Requirements.read(server);
        if (needed.extensions().contains("citus")) {
            return JobResult.failed(
                    "it has Citus, whose groups must all change together, with steps of Citus's own");
        }
        requireVolumes(SPARE_BYTES + CATALOG_COPIES * needed.catalogBytes());
        notes.addAll(VersionNotes.of(config.parameters(), old.major(), major));
        if (order.leads()) {
            checkPrimary(old);
        }
        shelf.open();
        try (Sandbox sandbox = new Sandbox(config, shelf, old.superuser(), order.cancellation())) {
            sandbox.initdb(old, major, shelf.next());
            ArchiveCheck.run(server, shelf.next(), takesBackups, obstacles, notes);
            DataFormat.mustMatch(config, shelf.live(), shelf.next());
            sandbox.visit(
                    shelf.next(),
                    List.of(),
                    empty -> obstacles.addAll(needed.unmetBy(empty, major)));
            notes.addAll(sandbox.of(major).parameterProblems());
            obstacles.addAll(new StartTrial(sandbox, shelf).run(StartTrial.AccessFiles.of(server)));
            if (order.leads()) {
                checkReserve(sandbox);
            }
            if (order.leads() && obstacles.isEmpty()) {
                notes.addAll(PgUpgrade.checkRunning(sandbox, config, shelf));
                rehearse(sandbox, old, needed.largeObjects());
            }
        } catch (IOException e) {
            obstacles.add(String.valueOf(e.getMessage()));
        } finally {
            shelf.discard();
        }
        return new JobResult(
                obstacles.isEmpty(),
                String.join("\n", obstacles.isEmpty() ? notes : obstacles),
                Map.of(UpgradeValues.CHECKSUMS + order.s().me(), old.checksums() ? "on" : "off"));
    }

    private void requirePrograms(OldCluster old) throws IOException {
        if (major <= old.major()) {
            throw new IOException(
                    "it runs PostgreSQL " + old.major() + ", so " + major + " isn't an upgrade");
        }
        PgPrograms programs = new PgPrograms(config::files).forMajor(major);
        if (programs.binaryMajor() != major) {
            throw new IOException(
                    "PostgreSQL "
                            + major
                            + " isn't installed. Install it in /usr/lib/postgresql/"
                            + major
                            + "/bin, or where postgresql.bin_dir leads with "
                            + major
                            + " in place of its version");
        }
        for (String program : List.of("pg_upgrade", "pg_basebackup")) {
            Sandbox.run(programs.path(program), programs.call(program, "--version"));
        }
        notes.add(
                "from PostgreSQL "
                        + old.major()
                        + " to "
                        + major
                        + " ("
                        + programs.path("postgres")
                        + ")");
        if (Files.exists(
                        Path.of(
                                "/etc/postgresql",
                                Integer.toString(old.major()),
                                ClusterLinks.name(shelf.live()),
                                "postgresql.conf"))
                || config.files().configDir().startsWith("/etc/postgresql")) {
            notes.add(
                    "warning: the new data will be in "
                            + shelf.live()
                            + ". pg_dropcluster and \"apt purge postgresql-"
                            + old.major()
                            + "\" would delete it");
        }
    }

    private void requireVolumes(long bytes) throws IOException {
        Renames.mustBePossible(shelf.live());
        MountPoints.mustBeAbsentIn(shelf.live());
        shelf.mustHaveFreeTablespaces(major);
        long free = Files.getFileStore(shelf.live()).getUsableSpace();
        if (free < bytes) {
            throw new IOException(
                    "the volume of "
                            + shelf.live()
                            + " has "
                            + (free >> 20)
                            + " MiB free, and the upgrade needs "
                            + (bytes >> 20)
                            + ". Make room");
        }
        tryLink(shelf.live());
        for (Path link : ClusterLinks.entries(shelf.live().resolve("pg_tblspc"))) {
            if (link.toRealPath().startsWith(shelf.live())) {
                throw new IOException(
                        "the tablespace " + link + " is inside the data directory. Move it out");
            }
            tryLink(link.toRealPath());
        }
    }

    private static void tryLink(Path directory) throws IOException {
        Path probe = Files.write(directory.resolve(".kumki-probe"), new byte[0]);
        Path link = directory.resolve(".kumki-probe-link");
        try {
            Files.deleteIfExists(link);
            Files.delete(Files.createLink(link, probe));
        } catch (FileSystemException e) {
            throw new IOException(
                    "the file system of "
                            + directory
                            + " makes no hard links ("
                            + e.getReason()
                            + "). Move the data to one that does",
                    e);
        } finally {
            Files.delete(probe);
        }
    }

    private void checkPrimary(OldCluster old) throws SQLException {
        notes.addAll(new TextIndexes(old.major(), major).announce(server));
        List<String> found = CatalogObstacles.of(server);
        obstacles.addAll(found);
        if (found.isEmpty()) {
            CarriedSlots.read(server, old.major())
                    .unconsumed(server, slot -> !slot.active())
                    .ifPresent(obstacles::add);
        }
    }

    private void checkReserve(Sandbox sandbox) throws IOException, SQLException {
        Optional<MemberName> reserve = order.run().value(UpgradePlans.RESERVE).map(MemberName::new);
        if (reserve.isEmpty()) {
            return;
        }
        ReserveCheck check = new ReserveCheck(server, reserve.get());
        if (order.s().settings().synchronousMode() == ClusterSettings.SynchronousMode.OFF) {
            check.blockedCommits().ifPresent(obstacles::add);
        }
        if (major >= SYNCHRONIZES_SLOTS
                && config.standbySlots() != PostgresConfig.StandbySlots.ALWAYS) {
            check.blockedConsumers(sandbox.configured(shelf.next(), "synchronized_standby_slots"))
                    .ifPresent(obstacles::add);
        }
    }

    private void rehearse(Sandbox sandbox, OldCluster old, long largeObjects)
            throws IOException, SQLException {
        Path copy = shelf.shelf().resolve("trial");
        Path schema = shelf.shelf().resolve("schema.sql");
        PgConnections.Target local = server.server();
        String address =
                ConnInfo.to(local.hosts(), local.port(), local.database(), local.credentials())
                        .forMajor(old.major())
                        .text();
        try (PgPass.Temporary passwords =
                PgPass.temporary(
                        config.files().pgpass(),
                        PgPass.lines(local.hosts(), local.port(), config.superuser()))) {
            Sandbox.run(
                    "pg_dumpall",
                    passwords.give(
                            sandbox.call(
                                    old.major(),
                                    "pg_dumpall",
                                    "--dbname=" + address,
                                    "--no-password",
                                    "--schema-only",
                                    "--no-tablespaces",
                                    "--no-subscriptions",
                                    "--no-role-passwords",
                                    "--lock-wait-timeout=60000",
                                    "--no-sync",
                                    "--file=" + schema)));
        }
        sandbox.initdb(old, old.major(), copy);
        sandbox.visit(
                copy,
                List.of(),
                _ ->
                        Sandbox.run(
                                        "psql",
                                        sandbox.call(
                                                old.major(),
                                                "psql",
                                                "--no-psqlrc",
                                                "--quiet",
                                                "--dbname=postgres",
                                                "--file=" + schema))
                                .stderr()
                                .lines()
                                .filter(line ->
                                        line.contains("ERROR:") && !line.endsWith("already exists"))
                                .findFirst()
                                .ifPresent(line ->
                                        notes.add(
                                                "the trial lacks a part of the schema: " + line)));
        Deadline watch = Deadline.in(Duration.ZERO);
        List<String> warnings = PgUpgrade.run(sandbox, copy, shelf.next(), "--link");
        if (!notes.containsAll(warnings)) {
            notes.addAll(warnings);
        }
        // the transfer and the links take about half as long as pg_upgrade
        Duration estimate =
                watch.elapsed()
                        .multipliedBy(3)
                        .dividedBy(2)
                        .plus(FIXED_TIME)
                        .plus(PER_LARGE_OBJECT.multipliedBy(largeObjects));
        notes.add(
                "pg_upgrade succeeded on a copy of the schema. Expect about "
                        + estimate.toSeconds()
                        + " s without writes");
        if (estimate.compareTo(LONG_HOLD) > 0) {
            notes.add(
                    "the poolers disconnect waiting clients after 300 s, unless pgbouncer.parameters raises query_wait_timeout and client_login_timeout");
        }
    }
}
