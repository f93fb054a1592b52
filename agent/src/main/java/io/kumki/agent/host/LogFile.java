package io.kumki.agent.host;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kumki.agent.config.LogSettings;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicLong;
import java.util.logging.ErrorManager;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;

/**
 * The file {@code patroni.log}, which keeps its name: a full one becomes {@code patroni.log.1},
 * that one {@code .2}, and so on. The JDK's own handler numbers the current file too, which hides
 * it from {@code tail -F} and log shippers.
 */
final class LogFile extends Handler {

    private final LogSettings.File settings;
    private final Path file;
    private final PrintStream fallback;
    private OutputStream out;
    private long size;
    private long diverted;
    private final AtomicLong lost = new AtomicLong();

    /**
     * @throws IOException if the file can't be opened; the message names it
     */
    LogFile(LogSettings.File settings) throws IOException {
        this(settings, System.err);
    }

    /**
     * @param fallback receives the lines while the file can't be written, as on a full disk
     */
    LogFile(LogSettings.File settings, PrintStream fallback) throws IOException {
        this.fallback = fallback;
        this.settings = settings;
        this.file = settings.dir().resolve("patroni.log");
        try {
            this.out = open(settings, file);
            this.size = Files.size(file);
        } catch (IOException e) {
            throw new IOException("the log file " + file + " can't be opened: " + e, e);
        }
    }

    private static OutputStream open(LogSettings.File settings, Path file) throws IOException {
        boolean fresh = !Files.exists(file);
        OutputStream out =
                Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        if (fresh && settings.mode().isPresent()) {
            Files.setAttribute(file, "unix:mode", settings.mode().getAsInt());
        }
        return out;
    }

    @Override
    public synchronized void publish(LogRecord entry) {
        if (!isLoggable(entry)) {
            return;
        }
        byte[] line = getFormatter().format(entry).getBytes(UTF_8);
        try {
            if (settings.maxBytes() > 0 && size > 0 && size + line.length > settings.maxBytes()) {
                rotate();
            }
            if (diverted > 0) {
                write(
                        warning(
                                "this file couldn't be written; lines sent to standard error: "
                                        + diverted));
                diverted = 0;
            }
            write(line);
        } catch (IOException e) {
            lost.incrementAndGet();
            if (diverted++ == 0) {
                fallback.writeBytes(
                        warning(
                                "can't write to "
                                        + file
                                        + ", so the log continues here: "
                                        + e.getMessage()));
            }
            fallback.writeBytes(line);
        }
    }

    /** How many records are missing from the file. Doesn't wait for a write that hangs. */
    long lost() {
        return lost.get();
    }

    private void write(byte[] line) throws IOException {
        out.write(line);
        size += line.length;
    }

    private byte[] warning(String text) {
        LogRecord entry = new LogRecord(Level.WARNING, text);
        entry.setLoggerName(LogFile.class.getName());
        return getFormatter().format(entry).getBytes(UTF_8);
    }

    private void rotate() throws IOException {
        for (int number = settings.rotated(); number > 0; number--) {
            Path from = number == 1 ? file : numbered(number - 1);
            if (Files.exists(from)) {
                Files.move(from, numbered(number), StandardCopyOption.REPLACE_EXISTING);
            }
        }
        if (settings.rotated() <= 0) {
            Files.deleteIfExists(file); // none is kept, and the disk must not fill up
        }
        OutputStream full = out;
        out = open(settings, file);
        size = Files.size(file);
        full.close();
    }

    private Path numbered(int number) {
        return file.resolveSibling(file.getFileName() + "." + number);
    }

    @Override
    public void flush() {
        // nothing is held back
    }

    @Override
    public synchronized void close() {
        try {
            out.close();
        } catch (IOException e) {
            reportError("can't close " + file, e, ErrorManager.CLOSE_FAILURE);
        }
    }
}
