package io.kumki.agent.upgrade;

import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Whether the WAL archive can take a new version, whose WAL begins again on timeline 1. Blocks. */
final class ArchiveCheck {
    /** The first release 2.N of pgBackRest that knows each major version. */
    private static final NavigableMap<Integer, Integer> PGBACKREST =
            new TreeMap<>(Map.of(15, 41, 16, 46, 17, 53, 18, 55));

    private static final Pattern VERSION = Pattern.compile("pgBackRest 2\\.(\\d+)");
    private static final Pattern STORES_NOTHING =
            Pattern.compile("|\\(disabled\\)|(/usr)?(/bin/)?true|:|cd \\.|exit 0");

    private ArchiveCheck() {}

    /** Adds a sentence for each finding. */
    static void run(
            Queries server,
            int major,
            boolean agentTakesBackups,
            List<String> obstacles,
            List<String> notes)
            throws SQLException {
        List<String> row =
                server.rows(
                                "SELECT current_setting('archive_command'), current_setting('archive_library', true), (NOT pg_is_in_recovery() AND last_failed_time > coalesce(last_archived_time, '-infinity'))::text FROM pg_stat_archiver")
                        .getFirst();
        if (row.get(2).equals("true")) {
            obstacles.add(
                    "WAL archiving is failing, and the old WAL can't be archived afterwards. See pg_stat_archiver");
        }
        check(new Archiver(row.getFirst(), row.get(1)), major, agentTakesBackups, obstacles, notes);
    }

    /** The values of {@code archive_command} and {@code archive_library}. */
    record Archiver(String command, String library) {}

    static void check(
            Archiver archiver,
            int major,
            boolean agentTakesBackups,
            List<String> obstacles,
            List<String> notes) {
        String command = archiver.command.strip();
        if (command.contains("pgbackrest")) {
            tooOld(major).ifPresent(obstacles::add);
            if (!agentTakesBackups) {
                notes.add(
                        "afterwards, WAL piles up until you run pgbackrest stanza-upgrade. Then take a full backup");
            }
        } else if (!archiver.library.isEmpty()
                || !STORES_NOTHING.matcher(command).matches() && !command.contains("PG_VERSION")) {
            obstacles.add(
                    "the new version's WAL would mix with the old in the archive. Use pgBackRest, or an archive_command and restore_command with $(cat PG_VERSION) in their location");
        } else if (command.contains("PG_VERSION")) {
            notes.add(
                    "the archive's location for PostgreSQL "
                            + major
                            + " must exist and be empty. Move the WAL of an undone upgrade away, because the new WAL gets the same names");
        }
    }

    private static Optional<String> tooOld(int major) {
        int needed = PGBACKREST.headMap(major, true).sequencedValues().getLast();
        ProgramRun run = Programs.run(ProgramCall.of(List.of("pgbackrest", "version")));
        if (!run.succeeded()) {
            return Optional.of(
                    "pgbackrest version failed: " + run.summary() + ". Put it on the agent's PATH");
        }
        Matcher found = VERSION.matcher(run.stdout());
        return found.find() && Integer.parseInt(found.group(1)) < needed
                ? Optional.of(
                        found.group()
                                + " doesn't know PostgreSQL "
                                + major
                                + ". Install 2."
                                + needed
                                + " or later")
                : Optional.empty();
    }
}
