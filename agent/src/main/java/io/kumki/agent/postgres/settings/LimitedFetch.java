package io.kumki.agent.postgres.settings;

import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs a standby's {@code restore_command} through a script that limits the wait for the archive.
 *
 * <p>PostgreSQL neither streams nor promotes while that command runs. The agent can't end the
 * command from outside, because the server shuts down if a signal ends it.
 *
 * <p>The script also ends a segment at the point where the server's history leaves its timeline.
 */
public final class LimitedFetch {

    private static final String SETTING = "restore_command";
    private static final String SCRIPT = KumkiFile.FETCH_SCRIPT.text();
    private static final String SKIP_UNTIL = "pg_wal/" + KumkiFile.FETCH_STATE.text() + "until";
    private static final String QUOTE = "'\\''";
    private static final Pattern WRAPPED =
            Pattern.compile(
                    "exec /bin/sh '.*?/" + Pattern.quote(SCRIPT) + "' %f \"%p\" '(.*)'",
                    Pattern.DOTALL);

    private LimitedFetch() {}

    /** Returns the settings for the server's file, and writes the script if they need it. */
    static SortedMap<String, String> install(SortedMap<String, String> settings, Path dataDir)
            throws IOException {
        SortedMap<String, String> limited = unwrap(settings);
        String command = limited.getOrDefault(SETTING, "");
        if (!command.isBlank()) {
            Path script = dataDir.toAbsolutePath().resolve(SCRIPT);
            AtomicFiles.replace(script, scriptText(), AtomicFiles.Access.in(dataDir));
            limited.put(
                    SETTING,
                    "exec /bin/sh '%s' %%f \"%%p\" '%s'"
                            .formatted(
                                    script.toString().replace("%", "%%").replace("'", QUOTE),
                                    command.replace("'", QUOTE)));
        }
        return limited;
    }

    /** The settings with the command as the user configured it. */
    static SortedMap<String, String> unwrap(SortedMap<String, String> settings) {
        SortedMap<String, String> plain = new TreeMap<>(settings);
        Matcher wrapped = WRAPPED.matcher(plain.getOrDefault(SETTING, ""));
        if (wrapped.matches()) {
            plain.put(SETTING, wrapped.group(1).replace(QUOTE, "'"));
        }
        return plain;
    }

    /**
     * Removes the script's working files after a promotion.
     *
     * @return the files that the promotion asked for, but didn't wait for
     */
    public static List<String> finish(Path dataDir) throws IOException {
        Path wal = dataDir.resolve("pg_wal");
        Path list = wal.resolve(KumkiFile.FETCH_STATE.text() + "skipped");
        List<String> skipped = Files.exists(list) ? Files.readAllLines(list) : List.of();
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(wal, KumkiFile.FETCH_STATE.text() + "*")) {
            for (Path file : files) {
                Files.deleteIfExists(file);
            }
        }
        return skipped;
    }

    /**
     * The server finds nothing in the archive for this long, up to five minutes. That also ends a
     * wait that has begun.
     */
    public static void skipArchive(Path dataDir, Duration time) throws IOException {
        String uptime = Files.readString(Path.of("/proc/uptime"));
        long untilSeconds =
                Long.parseLong(uptime.substring(0, uptime.indexOf('.'))) + time.toSeconds();
        Files.writeString(dataDir.resolve(SKIP_UNTIL), untilSeconds * 100 + "\n");
    }

    /** Undoes {@link #skipArchive}. */
    public static void useArchive(Path dataDir) throws IOException {
        if (Files.exists(dataDir.resolve(SKIP_UNTIL))) {
            Files.deleteIfExists(dataDir.resolve(SKIP_UNTIL));
        }
    }

    private static String scriptText() throws IOException {
        try (InputStream text =
                Objects.requireNonNull(LimitedFetch.class.getResourceAsStream(SCRIPT), SCRIPT)) {
            return new String(text.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
