package io.kumki.agent.verify;

import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.ShellQuotes;
import io.kumki.agent.linux.MarkedProcesses;
import io.kumki.agent.postgres.files.GeneratedConf;
import io.kumki.agent.postgres.isolated.IsolatedServer;
import io.kumki.agent.postgres.isolated.ServerHome;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.settings.Installation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Replays the archive up to the subject's last segment. Calls block.
 *
 * <p>PostgreSQL takes a missing or damaged segment for the end of the archive, and promotes. But it
 * asks for a segment only after it has read all of the previous one. So the replay is complete if
 * it got the last segment and asked for the next. It never gets that one, so it also ends if the
 * primary writes faster than this server replays.
 */
record Replay(Scratch scratch, ServerHome home, Subject subject) {

    /**
     * Without the agent, nothing watches the free space. An exit code above 125 ends the server.
     */
    private static final String FETCH =
            """
            agent=$1 last=$2 marker=$3 file=$4
            shift 4
            kill -0 "$agent" || exit 126
            if [ ${#file} = 24 ] && LC_ALL=C expr "x${file#????????}" '>' "x${last#????????}" >/dev/null; then
                : >"$marker"
                exit 1
            fi
            exec "$@"
            """;

    private static final Pattern RESTORED = Pattern.compile("restored log file \"([0-9A-F]{24})\"");
    private static final Pattern FETCH_ERROR = Pattern.compile("ERROR: (\\[\\d+].*[^:])");
    private static final Pattern NEW_TABLESPACE =
            Pattern.compile("WAL redo at .* for (Tablespace/CREATE)");

    /** Does the work on the promoted server, and returns the time that the data has reached. */
    Instant run(BackupSettings settings, Cancellation cancellation, IsolatedServer.Work work)
            throws IOException, SQLException, InterruptedException {
        Installation installation = new Installation(scratch.postgres());
        IsolatedServer server =
                new IsolatedServer(
                        installation,
                        scratch.data(),
                        home,
                        GeneratedConf.lines(installation.parameters()),
                        Map.of(MarkedProcesses.OF_COPY.variable(), scratch.data().toString()));
        List<String> recovery =
                List.of(
                        "restore_command=" + restoreCommand(settings),
                        "recovery_target_timeline=" + subject.timeline(),
                        "archive_mode=off",
                        installation.major() >= 13 ? "wal_keep_size=0" : "wal_keep_segments=0",
                        "log_error_verbosity=default");
        try {
            return server.recover(recovery, cancellation, work)
                    .map(time -> OffsetDateTime.parse(time.replace(' ', 'T')).toInstant())
                    .filter(subject.backup().ended()::isBefore)
                    .orElse(subject.backup().ended());
        } catch (IOException e) {
            if (Files.exists(home.log()) && lastLogged(NEW_TABLESPACE).isPresent()) {
                throw new CannotVerify(Confinement.NEW_TABLESPACE);
            }
            throw e;
        }
    }

    /** Why the replay ended early, if it did. */
    Optional<String> gap() throws IOException {
        if (Files.exists(marker())
                && lastLogged(
                                Pattern.compile(
                                        "restored log file \"(" + subject.lastSegment() + ")\""))
                        .isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                "the archived WAL has a gap or a damaged segment. The replay ended "
                        + lastLogged(RESTORED).map(segment -> "with " + segment).orElse("early")
                        + ", but the archive continues to the end of "
                        + subject.lastSegment()
                        + lastLogged(FETCH_ERROR)
                                .map(error -> ". pgBackRest reports " + error)
                                .orElse("")
                        + ". Take a new backup with kumkictl backup run");
    }

    private Path marker() {
        return scratch.path().resolve("replayed");
    }

    /** The queue of asynchronous archiving belongs to the live server. */
    private String restoreCommand(BackupSettings settings) throws IOException {
        Path script = Files.writeString(scratch.path().resolve("fetch.sh"), FETCH);
        return Stream.of(
                                "/bin/sh",
                                script.toString(),
                                Long.toString(ProcessHandle.current().pid()),
                                subject.lastSegment(),
                                marker().toString())
                        .map(word -> ShellQuotes.added(word).replace("%", "%%"))
                        .collect(Collectors.joining(" "))
                + " %f "
                + settings.walCommand(scratch.data(), "--no-archive-async archive-get %f \"%p\"");
    }

    private Optional<String> lastLogged(Pattern pattern) throws IOException {
        try (Stream<String> lines = Files.lines(home.log(), StandardCharsets.ISO_8859_1)) {
            return lines.map(pattern::matcher)
                    .filter(Matcher::find)
                    .map(line -> line.group(1))
                    .reduce((_, later) -> later);
        }
    }
}
