package io.kumki.agent.postgres.files;

import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The WAL that a primary hadn't archived when it became a standby. No server would archive it, and
 * the standby recycles it at its next restartpoint.
 *
 * <p>The backlog is a directory below {@code pg_wal} with the same layout, because pgBackRest looks
 * for {@code archive_status} beside a segment. Each step can be repeated after a crash.
 */
public final class ArchiveBacklog {

    public static final String DIRECTORY = KumkiFile.UNARCHIVED.text();

    private static final String STATUS = "archive_status";
    private static final String READY = ".ready";

    /** Copies leave this much of the volume to the standby. */
    private static final long RESERVED_BYTES = 1L << 30;

    private final Path wal;
    private final Path backlog;

    public ArchiveBacklog(Path dataDir) {
        this.wal = dataDir.resolve("pg_wal");
        this.backlog = wal.resolve(DIRECTORY);
    }

    public boolean exists() {
        return Files.isDirectory(backlog);
    }

    /** The files that the server has marked for its own archiver, oldest first. */
    public List<String> ofServer() throws IOException {
        return ready(wal);
    }

    /** The names of the files in the backlog, oldest first. */
    public List<String> pending() throws IOException {
        return ready(backlog);
    }

    /** Records what the stopped primary still had to archive. */
    public void takeOver() throws IOException {
        List<String> names = ofServer();
        if (names.isEmpty()) {
            return;
        }
        Files.createDirectories(backlog.resolve(STATUS));
        for (String name : names) {
            Files.write(marker(backlog, name), new byte[0]);
        }
        for (Path directory : List.of(backlog.resolve(STATUS), backlog, wal)) {
            AtomicFiles.flush(directory);
        }
    }

    /**
     * Keeps a copy if there is room. A hard link wouldn't do, because PostgreSQL overwrites a
     * recycled segment.
     */
    public void protect(String name) throws IOException {
        Path original = wal.resolve(name);
        if (Files.exists(backlog.resolve(name))
                || Files.notExists(original)
                || wal.toFile().getUsableSpace() < RESERVED_BYTES) {
            return;
        }
        Path part =
                Files.copy(
                        original,
                        backlog.resolve("copy.part"),
                        StandardCopyOption.REPLACE_EXISTING);
        AtomicFiles.flush(part);
        // a segment is renamed before it is overwritten
        if (Files.exists(original)) {
            AtomicFiles.rename(part, backlog.resolve(name));
        }
    }

    /**
     * Copies what the stopped server still had to archive into a backlog in another directory, for
     * the time of a rewind.
     *
     * @return false if that volume lacks the room
     */
    public boolean copyTo(Path directory) throws IOException {
        List<String> names =
                ofServer().stream().filter(name -> Files.exists(wal.resolve(name))).toList();
        long bytes = names.stream().mapToLong(name -> wal.resolve(name).toFile().length()).sum();
        // the rewind needs room too, and the copies may have to be copied back
        if (Stream.of(directory, wal)
                .anyMatch(place -> place.toFile().getUsableSpace() < 2 * bytes + RESERVED_BYTES)) {
            return false;
        }
        Files.createDirectories(directory.resolve(STATUS));
        for (String name : names) {
            Path part =
                    Files.copy(
                            wal.resolve(name),
                            directory.resolve(KumkiFile.PART.text()),
                            StandardCopyOption.REPLACE_EXISTING);
            AtomicFiles.flush(part);
            AtomicFiles.renameWithoutFlush(part, directory.resolve(name));
            Files.write(marker(directory, name), new byte[0]);
        }
        AtomicFiles.flush(directory);
        AtomicFiles.flush(directory.resolve(STATUS));
        return true;
    }

    /** The copy or the file; empty if both are gone. A rewind may have replaced the file. */
    public Optional<Path> find(String name) {
        return Stream.of(backlog.resolve(name), wal.resolve(name))
                .filter(Files::exists)
                .findFirst();
    }

    /**
     * Whether the file has been archived in another way. After a rewind, the mark may be the
     * source's, which says nothing about the archive. So it doesn't count for a copy.
     */
    public boolean isDone(String name) {
        return Files.exists(done(name)) && Files.notExists(backlog.resolve(name));
    }

    public void remove(String name) throws IOException {
        if (Files.deleteIfExists(marker(wal, name))) {
            Files.write(done(name), new byte[0]);
        }
        Files.deleteIfExists(marker(backlog, name));
        Files.deleteIfExists(backlog.resolve(name));
    }

    /**
     * Returns recycled files to {@code pg_wal}, where a primary and a rewind look for WAL to
     * archive.
     */
    public void putBack() throws IOException {
        for (String name : pending()) {
            if (Files.exists(backlog.resolve(name))) {
                Files.write(marker(wal, name), new byte[0]);
                Files.deleteIfExists(done(name));
            }
            if (Files.notExists(wal.resolve(name)) && Files.exists(backlog.resolve(name))) {
                AtomicFiles.rename(backlog.resolve(name), wal.resolve(name));
                AtomicFiles.flush(wal.resolve(STATUS));
            }
        }
    }

    public void delete() throws IOException {
        DataRemoval.deleteTree(backlog);
    }

    private Path done(String name) {
        return wal.resolve(STATUS).resolve(name + ".done");
    }

    private static Path marker(Path directory, String name) {
        return directory.resolve(STATUS).resolve(name + READY);
    }

    private static List<String> ready(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve(STATUS))) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.endsWith(READY))
                    .map(name -> name.substring(0, name.length() - READY.length()))
                    .sorted()
                    .toList();
        } catch (NoSuchFileException _) {
            return List.of();
        }
    }
}
