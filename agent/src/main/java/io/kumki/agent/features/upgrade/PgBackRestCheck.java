package io.kumki.agent.features.upgrade;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.common.versions.KnownVersions;
import io.kumki.common.versions.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Whether the installed pgBackRest works with the new version of PostgreSQL. {@link KnownVersions}
 * answers for the versions that it knows, and a trial answers for all others. Calls block.
 *
 * @param program its name or path
 * @param empty a stopped cluster of the new version
 */
record PgBackRestCheck(String program, Path empty) {

    Optional<String> obstacle() throws IOException {
        int major = DataDirectories.major(empty);
        ProgramRun run = Programs.run(call().plus(List.of("version")));
        Optional<Version> installed = Version.in(run.stdout()).filter(_ -> run.succeeded());
        if (installed.isEmpty()) {
            return Optional.of(
                    "pgbackrest version failed: " + run.summary() + ". Put it on the agent's PATH");
        }
        Optional<String> tooOld = KnownVersions.pgBackRestTooOld(installed.get(), major);
        if (tooOld.isPresent()) {
            return Optional.of(tooOld.get() + ". Install that first");
        }
        if (KnownVersions.firstPgBackRestFor(major).isPresent()
                && KnownVersions.PGBACKREST.untested(installed.get()).isEmpty()) {
            return Optional.empty();
        }
        return failedTrial()
                .map(error ->
                        "pgBackRest %s can't archive the WAL of PostgreSQL %d: %s. Install a release that supports it"
                                .formatted(installed.get(), major, error));
    }

    /** Archives a WAL segment of the empty cluster in a scratch repository. */
    private Optional<String> failedTrial() throws IOException {
        Path scratch = Files.createTempDirectory(empty.resolveSibling("."), "pgbackrest-trial");
        try {
            ProgramCall trial =
                    call().plus(
                                    List.of(
                                            "--no-config",
                                            "--stanza=trial",
                                            "--pg1-path=" + empty,
                                            "--repo1-path=" + scratch.normalize(),
                                            "--lock-path=" + scratch.normalize(),
                                            "--log-level-file=off",
                                            "--log-level-console=error"));
            for (List<String> command :
                    List.of(
                            List.of("--no-online", "stanza-create"),
                            List.of("--compress-type=none", "archive-push", segment()))) {
                ProgramRun run = Programs.run(trial.plus(command));
                if (!run.succeeded()) {
                    return Optional.of(run.summary());
                }
            }
            return Optional.empty();
        } finally {
            DataRemoval.deleteTree(scratch);
        }
    }

    /** The first one is never a recycled file with a stale header. */
    private String segment() throws IOException {
        return ClusterLinks.entries(empty.resolve("pg_wal")).stream()
                .filter(Files::isRegularFile)
                .map(Path::toString)
                .sorted()
                .findFirst()
                .orElseThrow(() -> new IOException(empty + " has no WAL segment"));
    }

    /** Without pgBackRest's variables, which could name the real repositories. */
    private ProgramCall call() {
        List<String> command = new ArrayList<>(List.of("env"));
        System.getenv().keySet().stream()
                .filter(name -> name.startsWith("PGBACKREST_"))
                .forEach(name -> command.addAll(List.of("-u", name)));
        command.add(program);
        return ProgramCall.of(command);
    }
}
