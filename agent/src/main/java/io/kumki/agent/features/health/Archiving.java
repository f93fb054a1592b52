package io.kumki.agent.features.health;

import io.kumki.agent.config.CitusSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.backup.RepositoryMemory;
import io.kumki.agent.features.citus.RestorePoints;
import io.kumki.common.sql.Sql;
import io.kumki.health.Finding;
import io.kumki.health.Question;
import io.kumki.restapi.BackupStatus;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Optional;

/** Reads how far a server with backups has archived its WAL. */
final class Archiving {

    /** pgBackRest refuses a backup by the same test of the command. */
    private static final String DIVERTED =
            """
            SELECT 1 WHERE current_setting('archive_mode') <> 'off'
               AND (current_setting('archive_command') !~ 'pgbackrest' OR current_setting('archive_library', true) <> '')
            """;

    /**
     * While no segment waits, archive_timeout bounds the age of what is missing. With a backlog,
     * the last archived segment is older than its upload.
     */
    private static final String UNTIL =
            """
            SELECT floor(extract(epoch FROM CASE
                     WHEN waiting IS NULL
                     THEN greatest(last_archived_time, now() - nullif(timeout, interval '0'))
                     WHEN timeout > interval '0' THEN waiting - timeout
                     ELSE (pg_stat_file('pg_wal/' || last_archived_wal, true)).modification END))::bigint
              FROM pg_stat_archiver,
                   (SELECT min(modification) AS waiting FROM pg_ls_archive_statusdir() WHERE name ~ '[.]ready$') w,
                   (SELECT setting::int * interval '1 s' AS timeout FROM pg_settings WHERE name = 'archive_timeout') t
             WHERE NOT pg_is_in_recovery() AND current_setting('archive_mode') <> 'off'
            """;

    private Archiving() {}

    static Optional<Finding> diverted(Connection connection) throws SQLException {
        return Sql.value(connection, DIVERTED)
                .map(_ ->
                        Finding.Check.backups
                                .critical(
                                        "it doesn't archive with pgBackRest, so its WAL doesn't reach the repository",
                                        "Remove your own archive_command or archive_library, also from ALTER SYSTEM. Then run kumkictl backup run.")
                                .openly("its WAL doesn't reach the repository"));
    }

    /** Citus groups are consistent only at the coordinator's restore points. */
    static Optional<Instant> lastRestorePoint(
            CitusSettings citus, PostgresConfig postgres, Instant archived) throws SQLException {
        return new RestorePoints(citus, postgres).usableBefore(archived);
    }

    /** Empty on a standby. */
    static Optional<Instant> until(Connection connection) throws SQLException {
        return Sql.value(connection, UNTIL)
                .map(seconds -> Instant.ofEpochSecond(Long.parseLong(seconds)));
    }

    static Optional<Finding> vanished(BackupStatus backups) {
        return backups.error()
                .filter(error -> error.startsWith(RepositoryMemory.VANISHED))
                .map(_ ->
                        Finding.Check.backups
                                .critical(
                                        RepositoryMemory.VANISHED + ", so its WAL piles up",
                                        RepositoryMemory.REMEDY + ".")
                                .answers(Question.Answer.no, Question.restore));
    }
}
