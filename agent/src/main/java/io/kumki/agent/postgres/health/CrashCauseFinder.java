package io.kumki.agent.postgres.health;

import io.kumki.agent.postgres.files.ServerLogFile;
import io.kumki.agent.postgres.process.ServerProcess;
import io.kumki.ha.model.Health.Cause;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the cause of a server's crash. It first writes a test file to the server's directories, to
 * get the kernel's error. Then it reads the last PANIC or FATAL line from the collector's log or
 * the start-up output. Calls block.
 */
public final class CrashCauseFinder {

    private static final Logger LOG = LoggerFactory.getLogger(CrashCauseFinder.class);

    /** Removed at once. If a check is interrupted, the next one removes it. */
    static final String PROBE = "kumki-probe.tmp";

    /** Large enough that neither the page cache nor a file system's reserve hides a failure. */
    private static final int PROBE_BYTES = 1 << 20;

    private static final int TAIL_BYTES = 64 * 1024;

    /** An older log belongs to an earlier crash. */
    private static final Duration NEWS = Duration.ofMinutes(10);

    private static final int LONGEST = 300;

    /**
     * A line's first level, because a logged statement may quote another. The message may be
     * translated, but few languages translate the word PANIC.
     */
    private static final Pattern LEVEL =
            Pattern.compile(
                    "\\b(PANIC|FATAL|PANIK|LOG|ERROR|WARNING|STATEMENT|DETAIL|CONTEXT|QUERY):\\s+(.*)");

    /** Errors that clients get during a start or stop don't explain a crash. */
    private static final Pattern TO_CLIENTS =
            Pattern.compile(
                    "the database system is|terminating|password|authentication|role \"|database \""
                            + "|no pg_hba|too many (clients|connections)|remaining connection"
                            + "|postmaster exit|primary server|WAL stream");

    /** Lines before the last successful start belong to an earlier crash. */
    private static final String UP = "database system is ready to accept";

    private static final Pattern NO_ROOM =
            Pattern.compile("(?i)no space left|quota exceeded|file too large");

    private static final Pattern STORAGE =
            Pattern.compile(
                    "(?i)read-only file system|input/output error|structure needs cleaning"
                            + "|no such device|stale file handle|transport endpoint");

    private CrashCauseFinder() {}

    /**
     * Checks that the directories are writable. It writes a file, so use it only on this cluster's
     * data.
     *
     * @param dataDir of a server that is down
     * @param walDirectory the real WAL directory
     */
    static Optional<Cause> refused(Path dataDir, Path walDirectory) {
        return probe(walDirectory).or(() -> probe(dataDir));
    }

    /** Reads the server's last error. Writes nothing. */
    static Optional<Cause> said(Path dataDir, Instant now) {
        return serverLog(dataDir)
                .filter(log -> isNews(log, now))
                .flatMap(CrashCauseFinder::tail)
                .flatMap(CrashCauseFinder::in);
    }

    /** The cause in the end of a server's log. */
    public static Optional<Cause> in(String log) {
        Optional<String> panic = Optional.empty();
        Optional<String> fatal = Optional.empty();
        for (String line : log.split("\n", -1)) {
            Matcher entry = LEVEL.matcher(line);
            // a tab continues the entry before it
            if (line.startsWith("\t") || !entry.find()) {
                continue;
            }
            String level = entry.group(1);
            String message = entry.group(2);
            if (message.startsWith(UP)) {
                panic = Optional.empty();
                fatal = Optional.empty();
            } else if (TO_CLIENTS.matcher(message).find()) {
                continue;
            }
            if (level.equals("FATAL")) {
                fatal = Optional.of(message);
            } else if (level.startsWith("PANI")) {
                panic = Optional.of(message);
            }
        }
        // a panic is the first cause; the fatal lines after it are what follows from it
        return (panic.isPresent() ? panic : fatal).map(CrashCauseFinder::cause);
    }

    private static Cause cause(String words) {
        String text = words.strip();
        text = text.length() > LONGEST ? text.substring(0, LONGEST) : text;
        return new Cause(kind(text), "PostgreSQL said: " + text);
    }

    private static Cause.Kind kind(String text) {
        if (NO_ROOM.matcher(text).find()) {
            return Cause.Kind.NO_ROOM;
        }
        return STORAGE.matcher(text).find() ? Cause.Kind.STORAGE : Cause.Kind.OTHER;
    }

    /** Checks that a file can be written to the directory. */
    static Optional<Cause> probe(Path directory) {
        Path file = directory.resolve(PROBE);
        try {
            Files.deleteIfExists(file);
            try (FileChannel channel =
                    FileChannel.open(
                            file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                ByteBuffer zeros = ByteBuffer.allocate(PROBE_BYTES);
                while (zeros.hasRemaining()) {
                    channel.write(zeros);
                }
                channel.force(true);
            }
            return Optional.empty();
        } catch (IOException e) {
            String reason = reason(e);
            return Optional.of(new Cause(kind(reason), directory + " takes no file: " + reason));
        } finally {
            remove(file);
        }
    }

    private static void remove(Path file) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("path", file)
                    .addKeyValue("error", e.toString())
                    .log("can't remove a file that was written to test for free space");
        }
    }

    private static String reason(IOException e) {
        String reason = e instanceof FileSystemException system ? system.getReason() : null;
        String message = reason == null ? e.getMessage() : reason;
        return message == null ? e.toString() : message;
    }

    /** The collector's current file, else what was printed while the server started. */
    private static Optional<Path> serverLog(Path dataDir) {
        try {
            Optional<Path> collected = ServerLogFile.current(dataDir);
            if (collected.isPresent()) {
                return collected;
            }
        } catch (IOException e) {
            LOG.atDebug().addKeyValue("error", e.toString()).log("no list of log files");
        }
        Path start = dataDir.resolve(ServerProcess.START_LOG);
        return Files.isRegularFile(start) ? Optional.of(start) : Optional.empty();
    }

    private static boolean isNews(Path log, Instant now) {
        try {
            return Files.getLastModifiedTime(log).toInstant().isAfter(now.minus(NEWS));
        } catch (IOException e) {
            return false;
        }
    }

    private static Optional<String> tail(Path log) {
        try {
            return Optional.of(ServerLogFile.tail(log, TAIL_BYTES));
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("path", log)
                    .addKeyValue("error", e.toString())
                    .log("the server's log can't be read");
            return Optional.empty();
        }
    }
}
