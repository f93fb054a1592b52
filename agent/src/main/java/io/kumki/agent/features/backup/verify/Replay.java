package io.kumki.agent.features.backup.verify;

import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.features.backup.ArchiveFeed;
import io.kumki.agent.linux.MarkedProcesses;
import io.kumki.agent.postgres.isolated.IsolatedServer;
import io.kumki.agent.postgres.isolated.ServerHome;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.settings.ServerSetup;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Replays the archive up to the subject's last segment. Calls block. */
record Replay(Scratch scratch, ServerHome home, Subject subject) {

    private static final Pattern NEW_TABLESPACE =
            Pattern.compile("WAL redo at .* for (Tablespace/CREATE)");

    /** Does the work on the promoted server, and returns the time that the data has reached. */
    Instant run(BackupSettings settings, Cancellation cancellation, IsolatedServer.Work work)
            throws IOException, SQLException, InterruptedException {
        ServerSetup installation = new ServerSetup(scratch.postgres());
        IsolatedServer server =
                new IsolatedServer(
                        installation,
                        scratch.data(),
                        home,
                        installation.dataDir(),
                        Map.of(MarkedProcesses.OF_COPY.variable(), scratch.data().toString()));
        List<String> recovery =
                List.of(
                        "restore_command=" + feed().restoreCommand(settings, scratch.data()),
                        "recovery_target_timeline=" + subject.timeline(),
                        "archive_mode=off",
                        installation.major() >= 13 ? "wal_keep_size=0" : "wal_keep_segments=0",
                        // the member's files may hide damage
                        "ignore_checksum_failure=off",
                        "zero_damaged_pages=off",
                        "log_error_verbosity=default");
        try {
            return server.recover(recovery, cancellation, work)
                    .map(time -> OffsetDateTime.parse(time.replace(' ', 'T')).toInstant())
                    .filter(subject.backup().ended()::isBefore)
                    .orElse(subject.backup().ended());
        } catch (IOException e) {
            if (Files.exists(home.log()) && feed().lastLogged(NEW_TABLESPACE).isPresent()) {
                throw new CannotVerify(Confinement.NEW_TABLESPACE);
            }
            throw e;
        }
    }

    /** Why the replay ended early, if it did. */
    Optional<String> gap() throws IOException {
        return feed().gap().map(gap -> gap + ". Take a new backup with kumkictl backup run");
    }

    private ArchiveFeed feed() {
        return new ArchiveFeed(home, subject.lastSegment());
    }
}
