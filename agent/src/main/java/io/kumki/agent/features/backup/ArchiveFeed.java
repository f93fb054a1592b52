package io.kumki.agent.features.backup;

import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.ShellQuotes;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.isolated.ServerHome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Gives an isolated server the archive up to a last segment, and finds out whether it replayed all
 * of that.
 *
 * <p>PostgreSQL takes a missing or damaged segment for the end of the archive, and promotes. But it
 * asks for a segment only after it has read all of the previous one. So the replay is complete if
 * it got the last segment and asked for the next. It never gets that one, so it also ends if the
 * primary writes faster than this server replays.
 */
public record ArchiveFeed(ServerHome home, String lastSegment) {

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

    private static final Pattern RESTORED =
            Pattern.compile("restored log file \"(" + WalSegment.PATTERN + ")\"");
    private static final Pattern FETCH_ERROR = Pattern.compile("ERROR: (\\[\\d+].*[^:])");

    /** For a replay that ends at a target of its own. */
    public static ArchiveFeed unlimited(ServerHome home) {
        return new ArchiveFeed(home, "F".repeat(24));
    }

    public String restoreCommand(BackupSettings settings, Path data) throws IOException {
        Path script = Files.writeString(home.path().resolve("fetch.sh"), FETCH);
        return Stream.of(
                                "/bin/sh",
                                script.toString(),
                                Long.toString(ProcessHandle.current().pid()),
                                lastSegment,
                                marker().toString())
                        .map(word -> ShellQuotes.added(word).replace("%", "%%"))
                        .collect(Collectors.joining(" "))
                + " %f "
                + settings.walCommand(data, "archive-get %f \"%p\"");
    }

    /** Why the replay ended early, if it did. */
    public Optional<String> gap() throws IOException {
        if (Files.exists(marker())
                && lastLogged(Pattern.compile("restored log file \"(" + lastSegment + ")\""))
                        .isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                "the archived WAL has a gap or a damaged segment. The replay ended "
                        + lastLogged(RESTORED).map(segment -> "with " + segment).orElse("early")
                        + ", but the archive continues to the end of "
                        + lastSegment
                        + lastLogged(FETCH_ERROR)
                                .map(error -> ". pgBackRest reports " + error)
                                .orElse(""));
    }

    private Path marker() {
        return home.path().resolve("replayed");
    }

    /** The pattern's first group, from the last line of the server's log that has it. */
    public Optional<String> lastLogged(Pattern pattern) throws IOException {
        try (Stream<String> lines = Files.lines(home.log(), StandardCharsets.ISO_8859_1)) {
            return lines.map(pattern::matcher)
                    .filter(Matcher::find)
                    .map(line -> line.group(1))
                    .reduce((_, later) -> later);
        }
    }
}
