package io.kumki.agent.features.upgrade;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.isolated.ServerHome;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.sql.PgPass;
import io.kumki.common.sql.SessionSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Calls {@code pg_upgrade}. Blocks. */
public final class PgUpgrade {
    private static final int MOST_JOBS = 8;
    private static final int MOST_LINES = 12;
    private static final Pattern ROUTINE =
            Pattern.compile(
                    "|.* ok|-+|Performing .*|Failure, exiting|.*pg_upgrade_output\\.d.*|the probable cause.*|If pg_upgrade fails.*|new cluster before.*|.failure.");
    private static final Pattern ERROR = Pattern.compile("FATAL:|ERROR:|error:");

    /**
     * A step that ends with a remark, and its explanation up to the next step; or a single warning.
     */
    private static final Pattern WARNING =
            Pattern.compile(
                    "(?m)^.* (?:warning|notice)$(?:\\n(?!.* (?:ok|warning|notice)$|Creating |Performing |Upgrade Complete|\\*Clusters).*){0,20}|^.*(?i:warning):.*");

    /** The agent updates the extensions and deletes the old data itself. */
    private static final Pattern HANDLED =
            Pattern.compile(
                    "Checking for extension updates|should not be inside the (old )?data directory");

    private PgUpgrade() {}

    /**
     * Doesn't sync the new directory.
     *
     * @param options such as {@code --link}
     * @return its warnings, for the operator
     */
    public static List<String> run(Sandbox sandbox, Path from, Path to, String... options)
            throws IOException {
        return run(
                call(sandbox, from, to, options)
                        .plus(List.of("--old-options=" + sandbox.options(from))),
                to);
    }

    /**
     * Runs {@code pg_upgrade --check} against the running primary. It can only use a unix socket.
     *
     * @return its warnings, or that it can't connect
     */
    static List<String> checkRunning(Sandbox sandbox, PostgresConfig config, UpgradeShelf shelf)
            throws IOException {
        PostmasterPid server =
                PostmasterPid.read(shelf.live())
                        .orElseThrow(() -> new IOException("its server has stopped. Try again"));
        List<String> skipped =
                List.of(
                        "pg_upgrade can't log in through a unix socket, so the agent's own queries have checked the running server");
        if (server.socketDirectory().isEmpty()) {
            return skipped;
        }
        String socket = server.socketDirectory().get();
        ProgramCall call =
                call(
                        sandbox,
                        shelf.live(),
                        shelf.next(),
                        "--check",
                        "--old-port=" + server.port(),
                        "--new-port="
                                + (server.port() == ServerHome.PORT
                                        ? ServerHome.PORT + 1
                                        : ServerHome.PORT),
                        // pg_upgrade would start a server that has stopped meanwhile, behind the
                        // loop's back
                        "--old-options=--config_file=" + sandbox.home().resolve("must-not-start"));
        try (PgPass.Temporary passwords =
                PgPass.temporary(
                        config.files().pgpass(),
                        PgPass.lines(socket, server.port(), config.superuser()))) {
            return run(passwords.give(call), shelf.next());
        } catch (IOException e) {
            if (String.valueOf(e.getMessage())
                    .contains(".s.PGSQL." + server.port() + "\" failed")) {
                return skipped;
            }
            throw e;
        }
    }

    private static ProgramCall call(Sandbox sandbox, Path from, Path to, String... options)
            throws IOException {
        int jobs = Math.min(MOST_JOBS, Runtime.getRuntime().availableProcessors());
        return sandbox.call(DataDirectories.major(to), "pg_upgrade", options)
                // it passes them to the old server too
                .with(
                        "PGOPTIONS",
                        SessionSettings.forSuperusersPrograms(DataDirectories.major(from)))
                .plus(
                        List.of(
                                "--old-datadir=" + from,
                                "--new-datadir=" + to,
                                "--old-bindir=" + binDir(sandbox, from),
                                "--new-bindir=" + binDir(sandbox, to),
                                "--new-options=" + sandbox.options(to),
                                "--socketdir=" + sandbox.home(),
                                "--no-sync",
                                "--retain",
                                "--jobs=" + jobs));
    }

    private static List<String> run(ProgramCall call, Path to) throws IOException {
        ProgramRun run = Programs.run(call);
        Path output = to.resolve("pg_upgrade_output.d");
        List<String> findings = findings(output, run.succeeded() ? ".*\\.txt" : ".*\\.(txt|log)");
        DataRemoval.deleteTree(output);
        if (!run.succeeded()) {
            List<String> lines = Stream.concat(telling(run.output()), findings.stream()).toList();
            throw new IOException(
                    "pg_upgrade failed: "
                            + (lines.isEmpty() ? run.summary() : String.join("\n", lines)));
        }
        return Stream.concat(
                        WARNING.matcher(run.output())
                                .results()
                                .map(MatchResult::group)
                                .filter(HANDLED.asPredicate().negate())
                                .limit(MOST_LINES)
                                .map(text ->
                                        "pg_upgrade warns: "
                                                + telling(
                                                                text.replaceFirst(
                                                                        " +(warning|notice)\n",
                                                                        ".\n"))
                                                        .collect(Collectors.joining(" "))),
                        findings.stream())
                .toList();
    }

    private static Stream<String> telling(String output) {
        return output.lines()
                .map(line -> line.strip().replaceAll(" {2,}", " "))
                .filter(ROUTINE.asMatchPredicate().negate())
                .limit(MOST_LINES);
    }

    private static Path binDir(Sandbox sandbox, Path data) throws IOException {
        String program = sandbox.of(DataDirectories.major(data)).programs().path("postgres");
        return Stream.of(System.getenv().getOrDefault("PATH", "").split(":", -1))
                .map(directory -> Path.of(directory).resolve(program))
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(
                        () -> new IOException(program + " isn't installed. Set postgresql.bin_dir"))
                .toRealPath()
                .resolveSibling(".")
                .normalize();
    }

    /** What the files say that pg_upgrade refers to. */
    private static List<String> findings(Path output, String names) throws IOException {
        if (!Files.isDirectory(output)) {
            return List.of();
        }
        List<String> found = new ArrayList<>();
        try (Stream<Path> files = Files.walk(output)) {
            for (Path file :
                    files.filter(path -> path.toString().matches(names)).sorted().toList()) {
                try (Stream<String> lines = Files.lines(file, StandardCharsets.ISO_8859_1)) {
                    lines.filter(line ->
                                    file.toString().endsWith(".txt") || ERROR.matcher(line).find())
                            .limit(MOST_LINES)
                            // a copy of the schema has other OIDs
                            .map(line -> line.replaceFirst("\\(oid=\\d+\\) ", ""))
                            .forEach(found::add);
                }
            }
        }
        return List.copyOf(found);
    }
}
