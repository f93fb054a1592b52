package io.kumki.agent.postgres.rejoin;

import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Whether a standby that looks for the newest timeline would leave the one that it is on.
 * PostgreSQL asks for the history file of the next number, in the archive and then in its WAL
 * directory.
 */
public final class NewerTimeline {

    private static final Duration LIMIT = Duration.ofSeconds(10);

    /** Where a restore_command may put files, and where no server looks for it. */
    private static final String PROBE = "pg_wal/KUMKI_HISTORY";

    private NewerTimeline() {}

    /**
     * @param restoreCommand as configured; blank: there is no archive
     * @return false also if the command fails: then the server finds nothing either
     */
    public static boolean exists(Path dataDir, Optional<String> restoreCommand, int timeline)
            throws IOException, InterruptedException {
        Path there = HistoryFile.file(dataDir, timeline + 1);
        Optional<String> command = restoreCommand.filter(text -> !text.isBlank());
        if (Files.exists(there) || command.isEmpty()) {
            return Files.exists(there);
        }
        String filled = WalCommand.fill(command.get(), there.getFileName().toString(), PROBE);
        try {
            return Programs.run(
                            ProgramCall.of(List.of("/bin/sh", "-c", filled))
                                    .in(dataDir)
                                    .within(LIMIT))
                    .succeeded();
        } finally {
            Files.deleteIfExists(dataDir.resolve(PROBE));
        }
    }
}
