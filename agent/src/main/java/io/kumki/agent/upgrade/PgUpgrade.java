package io.kumki.agent.upgrade;

import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Calls {@code pg_upgrade}. Blocks. */
public final class PgUpgrade {
    private static final int MOST_JOBS = 8;
    private static final int MOST_LINES = 12;
    private static final Pattern ROUTINE =
            Pattern.compile(
                    "|.* ok|-+|Performing .*|Failure, exiting|.*pg_upgrade_output\\.d.*|the probable cause.*|If pg_upgrade fails.*|new cluster before.*|.failure.");
    private static final Pattern ERROR = Pattern.compile("FATAL:|ERROR:|error:");

    private PgUpgrade() {}

    /**
     * Doesn't sync the new directory.
     *
     * @param options such as {@code --link}
     */
    public static void run(Sandbox sandbox, Path from, Path to, String... options)
            throws IOException {
        ProgramRun run =
                Programs.run(
                        sandbox.call(DataDirectories.major(to), "pg_upgrade", options)
                                .plus(
                                        List.of(
                                                "--old-datadir=" + from,
                                                "--new-datadir=" + to,
                                                "--old-bindir=" + binDir(sandbox, from),
                                                "--new-bindir=" + binDir(sandbox, to),
                                                "--old-options=" + sandbox.options(from),
                                                "--new-options=" + sandbox.options(to),
                                                "--socketdir=" + sandbox.home(),
                                                "--no-sync",
                                                "--jobs="
                                                        + Math.min(
                                                                MOST_JOBS,
                                                                Runtime.getRuntime()
                                                                        .availableProcessors()))));
        if (!run.succeeded()) {
            List<String> lines =
                    new ArrayList<>(
                            run.output()
                                    .lines()
                                    .map(line -> line.strip().replaceAll(" {2,}", " "))
                                    .filter(ROUTINE.asMatchPredicate().negate())
                                    .limit(MOST_LINES)
                                    .toList());
            lines.addAll(findings(to.resolve("pg_upgrade_output.d")));
            throw new IOException(
                    "pg_upgrade failed: "
                            + (lines.isEmpty() ? run.summary() : String.join("\n", lines)));
        }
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

    /** The files that pg_upgrade refers to are deleted with the new directory. */
    private static List<String> findings(Path output) throws IOException {
        if (!Files.isDirectory(output)) {
            return List.of();
        }
        List<String> found = new ArrayList<>();
        try (Stream<Path> files = Files.walk(output)) {
            for (Path file :
                    files.filter(path -> path.toString().matches(".*\\.(txt|log)"))
                            .sorted()
                            .toList()) {
                try (Stream<String> lines = Files.lines(file, StandardCharsets.ISO_8859_1)) {
                    lines.filter(line ->
                                    file.toString().endsWith(".txt") || ERROR.matcher(line).find())
                            .limit(MOST_LINES)
                            .forEach(found::add);
                }
            }
        }
        return found;
    }
}
