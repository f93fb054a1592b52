package io.kumki.agent.features.pooler;

import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.common.versions.KnownVersions;
import io.kumki.common.versions.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The installed PgBouncer. Calls block.
 *
 * @param version such as 118 for 1.18
 */
record PgBouncerProgram(String path, int version) {

    private static final Pattern VERSION = Pattern.compile("PgBouncer (\\d+)\\.(\\d+)");
    private static final Duration LIMIT = Duration.ofSeconds(10);

    static PgBouncerProgram at(String path) throws IOException {
        ProgramRun run = Programs.run(ProgramCall.of(List.of(path, "--version")).within(LIMIT));
        int version = versionIn(run.stdout());
        if (KnownVersions.PGBOUNCER
                .oldest()
                .isNewerThan(Version.of(version / 100, version % 100))) {
            throw new IOException(
                    "pgbouncer.program = %s: this isn't PgBouncer %s or newer (%s); install the package pgbouncer"
                            .formatted(path, KnownVersions.PGBOUNCER.oldest(), run.summary()));
        }
        return new PgBouncerProgram(path, version);
    }

    /** Zero if the text names no version of PgBouncer. */
    static int versionIn(String text) {
        Matcher found = VERSION.matcher(text);
        return found.find()
                ? Integer.parseInt(found.group(1)) * 100 + Integer.parseInt(found.group(2))
                : 0;
    }

    boolean hasAuthDatabase() {
        return version >= 119;
    }

    String authQuery() {
        return hasAuthDatabase()
                ? LoginFunction.QUERY_IN_AGENTS_DATABASE
                : LoginFunction.QUERY_IN_ANY_DATABASE;
    }

    boolean hasPreparedStatements() {
        return version >= 121;
    }

    /**
     * A running PgBouncer would apply a faulty file up to the fault, and then stop following the
     * primary. So another one reads the settings first. It ends by itself, because it has no
     * address.
     */
    void check(String settings, Path scratch) throws IOException {
        Files.writeString(scratch, "[pgbouncer]\nunix_socket_dir =\n" + settings);
        ProgramRun run =
                Programs.run(ProgramCall.of(List.of(path, scratch.toString())).within(LIMIT));
        Files.delete(scratch);
        if (!run.output().contains("nowhere to listen")) {
            throw new IOException(
                    "PgBouncer refuses its settings (%s); correct pgbouncer.parameters or the server's certificate"
                            .formatted(
                                    run.output()
                                            .lines()
                                            .filter(line -> line.matches(".* (ERROR|FATAL) .*"))
                                            .map(line ->
                                                    line.replaceFirst(".*? (ERROR|FATAL) ", ""))
                                            .findFirst()
                                            .orElse(run.summary())));
        }
    }
}
