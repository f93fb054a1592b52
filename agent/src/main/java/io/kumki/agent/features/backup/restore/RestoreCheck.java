package io.kumki.agent.features.backup.restore;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.backup.BackupFiles;
import io.kumki.agent.features.backup.PgBackRest;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.rejoin.HistoryFile;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.time.Deadline;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.RestoreState.Request;
import io.kumki.ha.model.Situation;
import io.kumki.ha.restore.RestoreSteps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Finds out whether this member can take part in a request. Calls block. A refusal is an {@link
 * IOException} with a message for the operator.
 */
record RestoreCheck(Situation s, PostgresConfig postgres, DataShelf shelf, PgBackRest repository) {

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ssxxx", Locale.ROOT)
                    .withZone(ZoneOffset.UTC);

    /** How long the archiver may take for the newest WAL. */
    private static final Duration ARCHIVE_LIMIT = Duration.ofSeconds(30);

    /** Returns this member's lines of the plan. */
    String restore(Request request) throws IOException, SQLException, InterruptedException {
        shelf.mustBeMovable();
        if (shelf.look().keepsAny()) {
            throw new IOException(
                    shelf.shelf()
                            + " still has data of an earlier restore; delete it or move it away");
        }
        String keeps = "keeps its present data in " + shelf.shelf();
        if (!request.member().equals(s.me())) {
            mustHaveRoom(size(shelf.live().resolve("base")));
            return keeps;
        }
        Instant target = request.target().orElseThrow();
        JsonNode stanza = stanza();
        List<BaseBackup> usable = usableBackups(stanza);
        Instant newest = archivedUntil();
        String range =
                "oldest possible time: "
                        + TIME.format(usable.getFirst().usableFrom())
                        + "\nnewest possible time: "
                        + TIME.format(newest);
        BackupChoice choice =
                BackupChoice.before(target, usable, repository, stanza, BackupFiles::missing);
        BaseBackup backup =
                choice.whole()
                        .filter(_ -> !target.isAfter(newest))
                        .orElseThrow(() ->
                                new IOException(
                                        "the repository doesn't cover "
                                                + TIME.format(target)
                                                + "\n"
                                                + range));
        mustHaveRoom(backup.bytes());
        return "restores backup "
                + backup.label()
                + " ("
                + (backup.bytes() >> 20)
                + " MB)\n"
                + choice.incomplete().stream()
                        .map(line -> "warning: " + line + "\n")
                        .collect(Collectors.joining())
                + (backup.damaged()
                        ? "warning: this backup has pages with wrong checksums, and there is no sound one before that time\n"
                        : "")
                + range
                + "\n"
                + keeps;
    }

    /** Returns this member's line of the plan. */
    String undo(Request request) throws IOException {
        long origin = s.cluster().restore().current().orElseThrow().origin().number();
        Path data = shelf.holds(origin) ? shelf.live() : shelf.kept(origin);
        boolean whole = DataShelf.complete(data);
        shelf.mustBeMovable();
        if (request.member().equals(s.me())) {
            if (!whole || s.self().unfit().isPresent()) {
                throw new IOException(
                        s.self().unfit().orElse("it has no complete data from before the restore")
                                + "; choose another member with --member");
            }
            // only the archive shows which timeline numbers are taken
            repository.info();
        }
        if (!whole) {
            return "has no data from before the restore, and gets a base backup";
        }
        ControlFile control = ControlFile.read(new PgPrograms(postgres::files), data);
        return "has data from before the restore in "
                + data
                + ", at least up to "
                + Collections.max(List.of(control.checkpointLsn(), control.minRecoveryEnd()));
    }

    /** Empty if no backup ended before this time. */
    Optional<BaseBackup> backupBefore(Instant target) throws IOException {
        JsonNode stanza = stanza();
        return BackupChoice.before(
                        target, usableBackups(stanza), repository, stanza, BackupFiles::missing)
                .whole();
    }

    private JsonNode stanza() throws IOException {
        if (!s.server().primary()) {
            throw new IOException("its server isn't a running primary");
        }
        return repository.info();
    }

    /** Never empty. */
    private List<BaseBackup> usableBackups(JsonNode stanza) throws IOException {
        List<BaseBackup> usable =
                BaseBackup.usable(
                        stanza,
                        s.cluster().systemIdentifier().orElse(""),
                        s.timeline(),
                        HistoryFile.read(
                                shelf.live(), s.timeline(), postgres.memberName(), ZoneOffset.UTC));
        if (usable.isEmpty()) {
            throw new IOException("the repository has no backup that leads to the present data");
        }
        return usable;
    }

    /** Archives a commit, because PostgreSQL reaches a target only at the first commit after it. */
    private Instant archivedUntil() throws SQLException, InterruptedException {
        try (Connection connection =
                PgConnections.openPatiently(
                        PgConnections.Target.local(postgres, "restore"), ARCHIVE_LIMIT)) {
            Instant now =
                    time(
                            connection,
                            "SELECT (extract(epoch FROM now()) * 1000)::bigint, txid_current()");
            String segment = value(connection, "SELECT pg_walfile_name(pg_switch_wal())");
            Path waiting = shelf.live().resolve("pg_wal/archive_status/" + segment + ".ready");
            Deadline.in(ARCHIVE_LIMIT).await(Duration.ofMillis(100), () -> !Files.exists(waiting));
            return Files.exists(waiting)
                    ? time(
                            connection,
                            "SELECT (extract(epoch FROM coalesce(last_archived_time, stats_reset)) * 1000)::bigint FROM pg_stat_archiver")
                    : now;
        }
    }

    private static Instant time(Connection connection, String sql) throws SQLException {
        return Instant.ofEpochMilli(Long.parseLong(value(connection, sql)));
    }

    private static String value(Connection connection, String sql) throws SQLException {
        return Sql.value(connection, sql).orElseThrow();
    }

    private void mustHaveRoom(long bytes) throws IOException {
        long needed = bytes + RestoreSteps.RESERVE_BYTES;
        long free = Files.getFileStore(shelf.live().resolveSibling(".")).getUsableSpace();
        if (free < needed) {
            throw new IOException(
                    "a second copy of the data needs "
                            + (needed >> 20)
                            + " MB beside "
                            + shelf.live()
                            + ", but only "
                            + (free >> 20)
                            + " MB are free; enlarge the volume");
        }
    }

    /** A file that the running server removes meanwhile counts as empty. */
    private static long size(Path path) throws IOException {
        long bytes = path.toFile().length();
        if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            for (Path entry : ClusterLinks.entries(path)) {
                bytes += size(entry);
            }
        }
        return bytes;
    }
}
