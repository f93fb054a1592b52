package io.kumki.agent.postgres.rejoin;

import io.kumki.agent.postgres.files.ForeignText;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether a standby that looks for the newest timeline would leave the one that it is on.
 * PostgreSQL asks for the history file of the next number, in the archive and then in its WAL
 * directory.
 */
public final class NewerTimeline {

    private static final Logger LOG = LoggerFactory.getLogger(NewerTimeline.class);

    private static final Duration LIMIT = Duration.ofSeconds(10);

    /** Where a restore_command may put files, and where no server looks for it. */
    private static final String PROBE = "pg_wal/KUMKI_HISTORY";

    private NewerTimeline() {}

    /** The options with which a standby stays on its timeline; none if there is no newer one. */
    public static List<String> optionsToIgnore(
            Path dataDir, Map<String, String> recoverySettings, int timeline)
            throws IOException, InterruptedException {
        if (!exists(
                dataDir, Optional.ofNullable(recoverySettings.get("restore_command")), timeline)) {
            return List.of();
        }
        LOG.atWarn()
                .addKeyValue("timeline", timeline)
                .log(
                        "the archive has a later timeline than the cluster, perhaps of a test restore: the standby ignores it");
        return List.of(option(timeline));
    }

    /** Whether the running server was started with those options. */
    public static boolean isIgnored(Path dataDir, int timeline) throws IOException {
        return ForeignText.read(dataDir.resolve("postmaster.opts"))
                .contains('"' + option(timeline) + '"');
    }

    private static String option(int timeline) {
        return "--recovery_target_timeline=" + timeline;
    }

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
