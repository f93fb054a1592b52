package io.kumki.agent.postgres.rejoin.archive;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.rejoin.ServerSettings;
import io.kumki.agent.time.Deadline;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** Delays a rewind or a copy while it would remove WAL that the archive lacks. */
public final class ArchiveWait {

    /** After this time, getting the standby back matters more than a gap in the archive. */
    private static final Duration ARCHIVE_DOWN = Duration.ofMinutes(10);

    private volatile Optional<Deadline> archiveDown = Optional.empty();

    /**
     * Archives pending segments. Only a {@code restore_command} can show whether the archive lacks
     * the rest. An unreachable archive delays the member for a limited time only.
     */
    public boolean lacksSegments(
            PgPrograms programs, PostgresConfig config, Cancellation cancellation)
            throws IOException {
        Path dataDir = config.files().dataDir();
        Optional<String> command =
                ReadySegments.ready(dataDir).isEmpty()
                        ? Optional.empty()
                        : ServerSettings.archiveCommand(programs, config);
        if (command.isEmpty()) {
            reset();
            return false;
        }
        Optional<String> restore =
                ServerSettings.value(programs, config, "restore_command")
                        .or(() -> ServerSettings.standbyRestoreCommand(config));
        int left = ReadySegments.archive(dataDir, command.get(), restore, cancellation);
        if (left == 0 || restore.isEmpty()) {
            reset();
            return false;
        }
        Deadline patience = archiveDown.orElseGet(() -> Deadline.in(ARCHIVE_DOWN));
        archiveDown = Optional.of(patience);
        return !patience.passed();
    }

    /** The next failure of the archive gets the full time again. */
    public void reset() {
        archiveDown = Optional.empty();
    }
}
