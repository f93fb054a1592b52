package io.kumki.agent.postgres.rejoin.compare;

import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.HistoryFile;
import io.kumki.agent.postgres.rejoin.WalCommand;
import io.kumki.common.files.ForeignText;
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

    static final Duration LIMIT = Duration.ofSeconds(10);

    /** Where a restore_command may put files, and where no server looks for it. */
    private static final String PROBE = "pg_wal/KUMKI_HISTORY";

    enum Finding {
        FOUND,
        /**
         * There is no newer timeline. This also applies if the command fails, because the server
         * then finds nothing either.
         */
        NONE,
        /** The server would wait longer for the command, and might find a timeline. */
        NO_ANSWER
    }

    private NewerTimeline() {}

    /**
     * The options with which a stopped standby stays on its timeline; none if there is no newer
     * one.
     */
    public static List<String> optionsForStart(
            Path dataDir, Map<String, String> recoverySettings, int timeline) throws IOException {
        return options(find(dataDir, restoreCommand(recoverySettings), timeline, LIMIT), timeline);
    }

    /**
     * The options for restarting an elected standby. A slow archive doesn't justify its restart,
     * because replay would wait for that archive at each segment.
     */
    public static List<String> optionsForRestart(
            Path dataDir, Map<String, String> recoverySettings, int timeline) throws IOException {
        Finding finding = find(dataDir, restoreCommand(recoverySettings), timeline, LIMIT);
        return finding == Finding.FOUND ? options(finding, timeline) : List.of();
    }

    static String restoreCommand(Map<String, String> recoverySettings) {
        return recoverySettings.getOrDefault("restore_command", "");
    }

    private static List<String> options(Finding finding, int timeline) {
        return switch (finding) {
            case NONE -> List.of();
            case FOUND -> {
                LOG.atWarn()
                        .addKeyValue("timeline", timeline)
                        .log(
                                "the archive has a later timeline than the cluster, perhaps of a test restore: the standby ignores it");
                yield List.of(option(timeline));
            }
            case NO_ANSWER -> {
                LOG.atWarn()
                        .addKeyValue("timeline", timeline)
                        .log(
                                "restore_command gave no answer in time, so the standby ignores any later timeline in the archive");
                yield List.of(option(timeline));
            }
        };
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
     */
    static Finding find(Path dataDir, String restoreCommand, int timeline, Duration limit)
            throws IOException {
        Path there = HistoryFile.file(dataDir, timeline + 1);
        if (Files.exists(there)) {
            return Finding.FOUND;
        }
        if (restoreCommand.isBlank()) {
            return Finding.NONE;
        }
        Path probe = probe(dataDir);
        try {
            ProgramRun run = fetch(dataDir, restoreCommand, there.getFileName().toString(), limit);
            if (run.ending() == ProgramRun.Ending.TIMED_OUT) {
                return Finding.NO_ANSWER;
            }
            return run.succeeded() ? Finding.FOUND : Finding.NONE;
        } finally {
            Files.deleteIfExists(probe);
        }
    }

    /** A small file of the archive. Empty if the command doesn't deliver it in time. */
    static Optional<String> fetchText(Path dataDir, String restoreCommand, String name)
            throws IOException {
        Path probe = probe(dataDir);
        try {
            return fetch(dataDir, restoreCommand, name, LIMIT).succeeded() && Files.exists(probe)
                    ? Optional.of(ForeignText.read(probe))
                    : Optional.empty();
        } finally {
            Files.deleteIfExists(probe);
        }
    }

    private static ProgramRun fetch(
            Path dataDir, String restoreCommand, String name, Duration limit) {
        String path = dataDir.relativize(probe(dataDir)).toString();
        return Programs.run(WalCommand.call(restoreCommand, name, path, dataDir).within(limit));
    }

    /** Two checks can run at once. */
    private static Path probe(Path dataDir) {
        return dataDir.resolve(PROBE + "." + Thread.currentThread().threadId());
    }
}
