package io.kumki.agent.postgres.files;

import io.kumki.common.files.ForeignText;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/** The log that PostgreSQL's collector writes. Calls block. */
public final class ServerLogFile {

    private ServerLogFile() {}

    /** The newest file, in the plain format if there is one. Empty without a collector. */
    public static Optional<Path> current(Path dataDir) throws IOException {
        try {
            // each line is a format and a path, and the plain format comes first
            return ForeignText.read(dataDir.resolve("current_logfiles"))
                    .lines()
                    .findFirst()
                    .map(line -> dataDir.resolve(line.substring(line.indexOf(' ') + 1)))
                    .filter(Files::isRegularFile);
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    /** At most that many bytes from the end. */
    public static String tail(Path log, long mostBytes) throws IOException {
        long length = Files.size(log);
        return between(log, Math.max(0, length - mostBytes), length);
    }

    /** The text between two offsets in bytes. */
    public static String between(Path log, long from, long to) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(log.toFile(), "r")) {
            byte[] bytes = new byte[Math.toIntExact(Math.max(0, to - from))];
            file.seek(from);
            file.readFully(bytes);
            return new String(bytes, StandardCharsets.UTF_8);
        }
    }
}
