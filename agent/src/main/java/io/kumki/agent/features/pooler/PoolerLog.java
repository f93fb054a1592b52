package io.kumki.agent.features.pooler;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one PgBouncer's log through a reboot, and within a fixed size. Thread-safe.
 *
 * <p>PgBouncer has one thread, so it writes only to the runtime directory, which is in memory. The
 * agent appends new lines to a file on a disk. If that disk hangs or is full, only lines are lost.
 */
final class PoolerLog {

    static final String NAME = "pgbouncer.log";

    /** The file in memory is emptied at this size, if the disk has all of it. */
    static final int USUAL_BYTES = 1 << 20;

    /** The log is emptied at this size in any case. */
    static final int MOST_BYTES = 4 << 20;

    /** The file on the disk is rotated at this size. */
    static final int KEPT_BYTES = 10 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(PoolerLog.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final int CHUNK_BYTES = 64 << 10;

    private final Path file;
    private final Path positionFile;
    private final String keptName;
    private final PeriodicWork looks =
            new PeriodicWork(
                    Background.virtual("pooler-log"),
                    LOG,
                    "can't limit the size of the pooler's log in memory");
    private final PeriodicWork copies =
            new PeriodicWork(
                    Background.platform("pooler-log-copy"),
                    LOG,
                    "the pooler's log can't be saved, so a reboot loses it; set log.dir to a writable directory with free space");

    /** Counts how often the file in memory was emptied. */
    private long generation;

    private record Chunk(long generation, long start, ByteBuffer bytes) {}

    /**
     * @param directory the port's runtime directory
     */
    PoolerLog(Path directory) {
        this.file = directory.resolve(NAME);
        this.positionFile = directory.resolve(NAME + ".saved");
        this.keptName = "pgbouncer-" + directory.getFileName() + ".log";
    }

    /** Empty in a container without {@code log.dir}, which has no place beside its data. */
    static Optional<Path> directory(NodeConfig node, Path dataDir) {
        Path beside = Path.of(dataDir.toAbsolutePath().normalize() + KumkiFile.POOLER_LOG.text());
        return node.log()
                .file()
                .map(log -> log.dir())
                .or(() -> Optional.of(beside).filter(_ -> node.image().isEmpty()));
    }

    /** The files that may have this port's lines, in memory and in {@code directory}. */
    List<Path> files(Path directory) {
        return List.of(
                file,
                file.resolveSibling(NAME + ".1"),
                directory.resolve(keptName),
                directory.resolve(keptName + ".1"));
    }

    /** Doesn't block. */
    void saveSoon(Optional<Path> directory) {
        looks.startIfDue(
                INTERVAL,
                () -> {
                    limit();
                    if (directory.isPresent() && size() > position()) {
                        copies.startIfDue(Duration.ZERO, () -> save(directory.get()));
                    }
                });
    }

    /** Never waits for the disk. */
    synchronized void limit() throws IOException {
        if (size() >= MOST_BYTES) {
            empty();
        }
    }

    /** An agent that dies meanwhile repeats at most one chunk. */
    void save(Path directory) throws IOException {
        Files.createDirectories(directory, AtomicFiles.PRIVATE_DIRECTORY);
        Path kept = directory.resolve(keptName);
        for (Chunk chunk = next(); chunk.bytes().hasRemaining(); chunk = next()) {
            if (kept.toFile().length() >= KEPT_BYTES) {
                AtomicFiles.rename(kept, directory.resolve(keptName + ".1"));
            }
            try (FileChannel out =
                    FileChannel.open(
                            kept,
                            Set.of(CREATE, WRITE, APPEND),
                            PosixFilePermissions.asFileAttribute(
                                    PosixFilePermissions.fromString("rw-------")))) {
                ByteBuffer bytes = chunk.bytes().duplicate();
                while (bytes.hasRemaining()) {
                    out.write(bytes);
                }
                out.force(false);
            }
            saved(chunk);
        }
    }

    private synchronized Chunk next() throws IOException {
        long start = position();
        try (InputStream in = Files.newInputStream(file)) {
            in.skipNBytes(start);
            return new Chunk(generation, start, ByteBuffer.wrap(in.readNBytes(CHUNK_BYTES)));
        }
    }

    private synchronized void saved(Chunk chunk) throws IOException {
        if (chunk.generation() != generation) {
            return;
        }
        long end = chunk.start() + chunk.bytes().remaining();
        Files.writeString(positionFile, Long.toString(end));
        if (end >= USUAL_BYTES && end == size()) {
            truncate();
        }
    }

    /** The log's last lines stay readable, because no disk may have them. */
    private void empty() throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            in.skipNBytes(size() - USUAL_BYTES);
            Files.copy(in, file.resolveSibling(NAME + ".1"), REPLACE_EXISTING);
        } finally {
            truncate();
        }
    }

    /** PgBouncer appends, so it continues at the start. */
    private void truncate() throws IOException {
        Files.deleteIfExists(positionFile);
        generation++;
        try (FileChannel channel = FileChannel.open(file, WRITE)) {
            channel.truncate(0);
        }
    }

    /** How much of the file in memory the disk has. The next agent continues there. */
    private synchronized long position() throws IOException {
        String text = Files.exists(positionFile) ? Files.readString(positionFile) : "";
        long position = text.matches("\\d{1,18}") ? Long.parseLong(text) : 0;
        return position <= size() ? position : 0;
    }

    /** 0 without a file. */
    private long size() {
        return file.toFile().length();
    }
}
