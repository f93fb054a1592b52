package io.kumki.ctl.install.machine;

import io.kumki.common.versions.KnownVersions;
import io.kumki.common.versions.Version;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.system.LocalProgram;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Family;
import io.kumki.ctl.setup.Pooling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The programs that a machine will run, and the place of its data.
 *
 * @param pooler whether the agent runs PgBouncer
 */
public record LocalSoftware(Path binDir, Path dataDir, boolean pooler) {

    /** The first PgBouncer 1.x whose prepared statements work with the reset of sessions. */
    private static final int POOLER_MINOR = 22;

    /** Takes the major version that the cluster or its backups need, else the newest one. */
    public static LocalSoftware choose(
            Bundle bundle, InstallRequest request, Optional<Integer> needed) throws IOException {
        Family family = Family.here();
        Path binDir =
                request.binDir().isPresent()
                        ? Path.of(request.binDir().get())
                        : packagedPrograms(needed)
                                .orElseThrow(() ->
                                        new CtlException(
                                                "PostgreSQL's programs are missing. Name them with --bin-dir, or run: "
                                                        + family.installCommand(
                                                                family.serverPackages(needed))));
        if (needed.isPresent() && needed.get() != majorOf(binDir)) {
            throw new CtlException(
                    "the cluster's data needs PostgreSQL "
                            + needed.get()
                            + ", but "
                            + binDir
                            + " has another version. Correct --bin-dir");
        }
        return new LocalSoftware(
                binDir,
                request.dataDir()
                        .map(Path::of)
                        .orElseGet(() -> family.dataDir(majorOf(binDir), bundle.cluster().name())),
                runsPooler(bundle, request));
    }

    private static boolean runsPooler(Bundle bundle, InstallRequest request) {
        if (request.pooler().isPresent()
                || bundle.cluster().options().pooling() != Pooling.WHERE_POSSIBLE) {
            return request.demandsPooler(bundle);
        }
        return !bundle.machine().isWorker()
                && LocalProgram.find("pgbouncer").isPresent()
                && suitsDrivers(LocalProgram.require("pgbouncer", "--version"));
    }

    /** Empty if the files are written for a machine whose programs aren't here. */
    Optional<Integer> major() {
        return Files.isExecutable(binDir.resolve("postgres"))
                ? Optional.of(majorOf(binDir))
                : Optional.empty();
    }

    /** Looks where the server does. If its libraries are elsewhere, only its start can tell. */
    public void requireCitus() throws IOException {
        Path home = binDir.resolve("postgres").toRealPath().resolve("../..").normalize();
        Optional<Path> libraries =
                Stream.of("lib", "lib/postgresql", "lib64", "lib64/postgresql")
                        .map(home::resolve)
                        .filter(directory -> Files.exists(directory.resolve("plpgsql.so")))
                        .findFirst();
        if (libraries.isPresent() && Files.notExists(libraries.get().resolve("citus.so"))) {
            throw new CtlException(
                    ("PostgreSQL %1$d has no Citus, because citus.so isn't in %2$s. "
                                    + (Family.here() == Family.RED_HAT
                                            ? "Run: dnf install citus_%1$d. Take the same version on all machines"
                                            : "Debian has no package for it."
                                                    + " Add the package source of Citus's makers (https://www.citusdata.com/download), and run: apt-get install postgresql-%1$d-citus-X.Y."
                                                    + " Take the same version X.Y on all machines. For Debian 13, it must be 14.0 or newer"))
                            .formatted(majorOf(binDir), libraries.get()));
        }
    }

    /**
     * Refuses a pgBackRest that is too old, because the new cluster could then archive no WAL.
     *
     * @param printed the output of {@code pgbackrest version}
     */
    public void requireSuitsPgBackRest(String printed) {
        Optional<String> problem =
                Version.in(printed)
                        .flatMap(version ->
                                KnownVersions.pgBackRestTooOld(version, majorOf(binDir)));
        if (problem.isPresent()) {
            throw new CtlException(
                    problem.get()
                            + ". Install that from PostgreSQL's own package repository, or choose an older PostgreSQL with --bin-dir");
        }
    }

    /** That major version's programs, else the newest ones. */
    public static Optional<Path> packagedPrograms(Optional<Integer> major) {
        return major.map(IntStream::of)
                .orElseGet(() -> IntStream.rangeClosed(10, 99))
                .mapToObj(Family.here()::binDir)
                .filter(bin -> Files.isExecutable(bin.resolve("postgres")))
                .reduce((_, newer) -> newer);
    }

    static boolean suitsDrivers(String poolerVersion) {
        Matcher version = Pattern.compile("(\\d+)\\.(\\d+)").matcher(poolerVersion);
        return version.find()
                && (Integer.parseInt(version.group(1)) > 1
                        || Integer.parseInt(version.group(2)) >= POOLER_MINOR);
    }

    private static int majorOf(Path binDir) {
        Matcher number =
                Pattern.compile("\\d+")
                        .matcher(
                                LocalProgram.require(
                                        binDir.resolve("postgres").toString(), "--version"));
        if (!number.find()) {
            throw new CtlException(binDir + "/postgres reports no version. Correct --bin-dir");
        }
        return Integer.parseInt(number.group());
    }
}
