package io.kumki.agent.postgres.files;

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
        try (RandomAccessFile file = new RandomAccessFile(log.toFile(), "r")) {
            long length = file.length();
            byte[] bytes = new byte[(int) Math.min(length, mostBytes)];
            file.seek(length - bytes.length);
            file.readFully(bytes);
            return new String(bytes, StandardCharsets.UTF_8);
        }
    }
}
