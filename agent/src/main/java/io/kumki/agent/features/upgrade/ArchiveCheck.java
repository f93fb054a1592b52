package io.kumki.agent.features.upgrade;

import io.kumki.agent.postgres.files.DataDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.regex.Pattern;

/** Whether the WAL archive can take a new version, whose WAL begins again on timeline 1. Blocks. */
final class ArchiveCheck {
    private static final Pattern STORES_NOTHING =
            Pattern.compile("|\\(disabled\\)|(/usr)?(/bin/)?true|:|cd \\.|exit 0");

    private ArchiveCheck() {}

    /**
     * Adds a sentence for each finding.
     *
     * @param empty a stopped cluster of the new version
     */
    static void run(
            Queries server,
            Path empty,
            boolean agentTakesBackups,
            List<String> obstacles,
            List<String> notes)
            throws IOException, SQLException {
        List<String> row =
                server.rows(
                                "SELECT current_setting('archive_command'), current_setting('archive_library', true), (NOT pg_is_in_recovery() AND last_failed_time > coalesce(last_archived_time, '-infinity'))::text FROM pg_stat_archiver")
                        .getFirst();
        if (row.get(2).equals("true")) {
            obstacles.add(
                    "WAL archiving is failing, and the old WAL can't be archived afterwards. See pg_stat_archiver");
        }
        check(new Archiver(row.getFirst(), row.get(1)), empty, agentTakesBackups, obstacles, notes);
    }

    /** The values of {@code archive_command} and {@code archive_library}. */
    record Archiver(String command, String library) {}

    static void check(
            Archiver archiver,
            Path empty,
            boolean agentTakesBackups,
            List<String> obstacles,
            List<String> notes)
            throws IOException {
        String command = archiver.command.strip();
        if (command.contains("pgbackrest")) {
            new PgBackRestCheck("pgbackrest", empty).obstacle().ifPresent(obstacles::add);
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
                            + DataDirectories.major(empty)
                            + " must exist and be empty. Move the WAL of an undone upgrade away, because the new WAL gets the same names");
        }
    }
}
