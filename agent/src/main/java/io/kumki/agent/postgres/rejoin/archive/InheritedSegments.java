package io.kumki.agent.postgres.rejoin.archive;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.files.SegmentFile;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.rejoin.HistoryFile;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.TimelineHistory.Entry;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The complete segments that a primary received as a standby, and that the archive may lack.
 * PostgreSQL never archives them. They are kept open, because the next checkpoint renames or
 * removes them. One thread only; calls block.
 */
public final class InheritedSegments implements AutoCloseable {

    /** Each takes a file descriptor. */
    private static final int MOST = 1_000;

    /** An archiver may upload this many at once, and they end in any order. */
    public static final int PARALLEL_UPLOADS = 8;

    /** The commands by which the archive is written and read. */
    public record Archive(
            String archiveCommand, String restoreCommand, Cancellation cancellation) {}

    private final Path dataDir;
    private final Path workDirectory;
    private final NavigableMap<String, FileChannel> files = new TreeMap<>();

    public InheritedSegments(Path dataDir) {
        this.dataDir = dataDir;
        this.workDirectory = dataDir.resolve("pg_wal").resolve(KumkiFile.INHERITED.text());
    }

    /** Opens those that lead to this timeline. */
    public void open(int timeline) throws IOException {
        List<Entry> history = HistoryFile.entries(dataDir, timeline).orElse(List.of());
        List<Path> newestFirst =
                ClusterLinks.entries(dataDir.resolve("pg_wal")).stream()
                        .filter(file -> WalSegment.isName(ClusterLinks.name(file)))
                        .filter(file -> isInherited(file, history, timeline))
                        .sorted(Comparator.reverseOrder())
                        .limit(MOST)
                        .toList();
        for (Path file : newestFirst) {
            try {
                files.put(ClusterLinks.name(file), FileChannel.open(file));
            } catch (NoSuchFileException _) {
                break; // a checkpoint has removed it, and the older ones too
            }
        }
    }

    /** A segment that is marked as ready is the server's own work. */
    private static boolean isInherited(Path file, List<Entry> history, int timeline) {
        long bytes = file.toFile().length();
        String name = ClusterLinks.name(file);
        WalSegment segment = WalSegment.parse(name);
        return Long.bitCount(bytes) == 1
                && segment.timeline() < timeline
                && segment.equals(
                        WalSegment.along(history, timeline, new Lsn(segment.start(bytes)), bytes))
                && Files.notExists(file.resolveSibling("archive_status").resolve(name + ".ready"));
    }

    /** Oldest first. */
    public List<String> names() {
        return List.copyOf(files.keySet());
    }

    /** Keeps only those that the archive lacks. */
    public void dropArchived(Archive archive) throws IOException {
        int inARow = 0;
        for (String name : names().reversed()) {
            if (inARow >= PARALLEL_UPLOADS) {
                drop(name);
            } else {
                inARow = dropIfArchived(name, archive) ? inARow + 1 : 0;
            }
        }
    }

    /** A primary that died during a plain {@code cp} has left half a file, which doesn't count. */
    public boolean dropIfArchived(String name, Archive archive) throws IOException {
        long size = source(name).size();
        try {
            boolean archived = fetches(name, archive, fetched -> Files.size(fetched) == size);
            if (archived) {
                drop(name);
            }
            return archived;
        } finally {
            DataRemoval.deleteTree(workDirectory);
        }
    }

    private boolean fetches(String name, Archive archive, DirectoryStream.Filter<Path> test)
            throws IOException {
        return ReadySegments.fetchesTo(
                workFile("fetched"),
                dataDir,
                archive.restoreCommand(),
                name,
                test,
                archive.cancellation());
    }

    /** It fails if a restore has just moved the data directory away. */
    private Path workFile(String name) throws IOException {
        if (Files.notExists(workDirectory)) {
            Files.createDirectory(workDirectory);
        }
        return workDirectory.resolve(name);
    }

    /**
     * Archives one, and reads it back.
     *
     * @return false if the server has overwritten it meanwhile
     * @throws IOException if the archive doesn't have it afterwards
     */
    public boolean push(String name, Archive archive) throws IOException {
        Path copy = workFile(name);
        try {
            boolean intact = copy(name, copy);
            if (intact) {
                // a user's script may run pgBackRest, which looks for this beside the file
                Files.createDirectories(workFile("archive_status"));
                ProgramRun run = ReadySegments.push(dataDir, archive.archiveCommand(), copy);
                if (!fetches(name, archive, ReadySegments.equalTo(copy))) {
                    throw new IOException(
                            run.succeeded()
                                    ? "restore_command doesn't return "
                                            + name
                                            + " as it was archived"
                                    : "archive_command for " + name + ": " + run.summary());
                }
            }
            drop(name);
            return intact;
        } finally {
            DataRemoval.deleteTree(workDirectory);
        }
    }

    /** Replaces the open files with open copies, which the server can't overwrite. */
    public void keepCopies() throws IOException {
        try {
            for (String name : names()) {
                Path copy = workFile(name);
                if (copy(name, copy)) {
                    drop(name);
                    files.put(name, FileChannel.open(copy));
                }
            }
        } finally {
            DataRemoval.deleteTree(workDirectory);
        }
    }

    private FileChannel source(String name) {
        return Objects.requireNonNull(files.get(name), name);
    }

    private boolean copy(String name, Path target) throws IOException {
        FileChannel source = source(name);
        try (FileChannel copy =
                FileChannel.open(
                        target,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE)) {
            for (long at = 0; at < source.size(); ) {
                at += source.transferTo(at, source.size() - at, copy);
            }
        }
        // checked last, because the server overwrites the first page first
        return SegmentFile.holds(source, WalSegment.parse(name));
    }

    private void drop(String name) throws IOException {
        FileChannel file = files.remove(name);
        if (file != null) {
            file.close();
        }
    }

    @Override
    public void close() throws IOException {
        for (String name : names()) {
            drop(name);
        }
    }
}
