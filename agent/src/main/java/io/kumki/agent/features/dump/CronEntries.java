package io.kumki.agent.features.dump;

import io.kumki.agent.postgres.programs.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A dump's entries for pg_cron. It refuses any database but {@code cron.database_name}, so they are
 * loaded after the rename. Calls block.
 */
final class CronEntries implements AutoCloseable {
    private static final Pattern EXTENSION =
            Pattern.compile("^\\d+; \\d+ \\d+ EXTENSION - pg_cron ");
    private static final Pattern ENTRY =
            Pattern.compile(
                    "^\\d+; \\d+ \\d+ (TABLE DATA|SEQUENCE SET|ROW SECURITY|DEFAULT ACL|[A-Z]+) (cron|- (EXTENSION )?pg_cron|- SCHEMA cron) ");

    private final DumpLoad load;
    private final Path work;
    private final Path list;
    private final Path script;
    private List<String> postponed = List.of();

    private CronEntries(DumpLoad load, Path work) {
        this.load = load;
        this.work = work;
        this.list = work.resolve("list");
        this.script = work.resolve("cron.sql");
    }

    static CronEntries of(DumpLoad load) throws IOException {
        return new CronEntries(load, load.workDirectory());
    }

    static List<String> among(List<String> entries) {
        return entries.stream().anyMatch(EXTENSION.asPredicate())
                ? entries.stream().filter(ENTRY.asPredicate()).toList()
                : List.of();
    }

    /** Returns a file for {@code --use-list} with all other entries. */
    Path listOthers() throws IOException {
        extract("--list", list);
        List<String> entries =
                new ArrayList<>(Files.readAllLines(list, StandardCharsets.ISO_8859_1));
        postponed = among(entries);
        entries.removeAll(postponed);
        return Files.write(list, entries, StandardCharsets.ISO_8859_1);
    }

    /**
     * Returns sentences for the operator, also after a failure, because the data is already in
     * place.
     */
    String restore(Connection connection) {
        if (postponed.isEmpty()) {
            return "";
        }
        try {
            if (!DumpServer.column(connection, "SELECT current_setting('cron.database_name', true)")
                    .contains(load.database())) {
                return " pg_cron and its jobs were left out, because cron.database_name isn't "
                        + load.database()
                        + ".";
            }
            Files.write(list, postponed, StandardCharsets.ISO_8859_1);
            extract("--use-list=" + list, script);
            load.run(
                    "psql",
                    load.database(),
                    "--no-psqlrc",
                    "--set=ON_ERROR_STOP=1",
                    "--single-transaction",
                    "--command=SET synchronous_commit = on",
                    "--file=" + script);
            return " If the jobs of pg_cron don't run, restart the primary.";
        } catch (IOException | SQLException e) {
            return " pg_cron wasn't restored, so create the extension and its jobs again: "
                    + e.getMessage();
        }
    }

    private void extract(String option, Path to) throws IOException {
        DumpServer.require(
                "pg_restore",
                Programs.run(
                        load.primary()
                                .call("pg_restore", option, "--file=" + to, load.file().toString())
                                .cancelledBy(load.cancellation())));
    }

    @Override
    public void close() throws IOException {
        for (Path path : List.of(list, script, work)) {
            Files.deleteIfExists(path);
        }
    }
}
