package io.kumki.agent.features.backup.restore;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.CoveredServerMarker;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.files.Renames;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.common.files.AtomicFiles;
import io.kumki.ha.restore.RestoreFacts.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/**
 * A data directory and the directory {@code NAME.kumki-restore} beside it, which holds prepared and
 * kept data. Inside the data directory, base backups would copy that data and pg_rewind would
 * delete it.
 *
 * <p>Data moves only by renaming whole directories. Each method can be repeated after a crash.
 * Calls block.
 *
 * @param dataDir as configured, because the marker of a replica method is beside that path
 * @param live the data directory, behind any symbolic link
 */
record DataShelf(Path dataDir, Path live, Path shelf) {

    /** An empty file. The number is in the name, so that no copy can have half of it. */
    static final String MARK = KumkiFile.GENERATION.text();

    private static final Pattern MARK_NAME = Pattern.compile(Pattern.quote(MARK) + "\\d{1,18}");

    static DataShelf of(Path dataDir) throws IOException {
        Path live = Renames.behindLinks(dataDir);
        return new DataShelf(dataDir, live, live.resolveSibling(live.getFileName() + Disk.SUFFIX));
    }

    Path prepared() {
        return shelf.resolve(Disk.PREPARED);
    }

    Path kept(long number) {
        return shelf.resolve(Disk.KEPT + number);
    }

    Disk look() throws IOException {
        if (!Files.isDirectory(shelf)) {
            return new Disk(generation(live), List.of(), false, false, Long.MAX_VALUE);
        }
        return new Disk(
                generation(live),
                names(shelf),
                Files.notExists(live),
                names(live.resolve("pg_wal/archive_status")).stream()
                        .anyMatch(name -> name.endsWith(".history.ready")),
                Math.min(freeBytes(shelf), freeBytes(live.resolve("pg_wal"))));
    }

    private static long freeBytes(Path directory) {
        return Files.isDirectory(directory) ? directory.toFile().getUsableSpace() : Long.MAX_VALUE;
    }

    private static List<String> names(Path directory) throws IOException {
        return ClusterLinks.entries(directory).stream().map(ClusterLinks::name).toList();
    }

    /** Empty if the directory has no control file. */
    static OptionalLong generation(Path data) throws IOException {
        if (!ControlFile.exists(data)) {
            return OptionalLong.empty();
        }
        return OptionalLong.of(
                names(data).stream()
                        .filter(MARK_NAME.asMatchPredicate())
                        .mapToLong(name -> Long.parseLong(name.substring(MARK.length())))
                        .max()
                        .orElse(0));
    }

    /**
     * Whether the data can start without a backup or an archive. Its WAL may be on another volume.
     */
    static boolean complete(Path data) throws IOException {
        return ControlFile.exists(data)
                && !DataDirectories.backupLabel(data)
                && !CoveredServerMarker.exists(data)
                && UnfinishedMarker.read(data).isEmpty()
                && names(data.resolve("pg_wal")).stream().anyMatch(WalSegment::isName);
    }

    static boolean is(Path data, long number) throws IOException {
        return generation(data).equals(OptionalLong.of(number));
    }

    /** Whether the data directory holds that generation, without unfinished work. */
    boolean holds(long number) throws IOException {
        return is(live, number) && UnfinishedMarker.read(dataDir).isEmpty();
    }

    /** Earlier marks may stay, because the highest one counts. */
    static void mark(Path data, long number) throws IOException {
        AtomicFiles.replace(data.resolve(MARK + number), "", AtomicFiles.Access.in(data));
    }

    /** Fails unless a rename takes all of the data to the shelf. */
    void mustBeMovable() throws IOException {
        mustAllowRenames();
        mustHaveNoTablespace(live);
        withWal(live, SeparateWal::mustBeMovable);
        for (Path entry : ClusterLinks.entries(live)) {
            if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)
                    && !Files.getAttribute(entry, "unix:dev")
                            .equals(Files.getAttribute(live, "unix:dev"))) {
                throw new IOException(
                        entry
                                + " is a mount point, which can't be moved with the old data; restore into a new cluster instead");
            }
        }
    }

    void mustAllowRenames() throws IOException {
        Renames.mustBePossible(live);
    }

    /** The replay of {@code CREATE TABLESPACE} would write into the files of the running server. */
    static void mustHaveNoTablespace(Path data) throws IOException {
        for (Path link : ClusterLinks.entries(data.resolve("pg_tblspc"))) {
            if (Files.isSymbolicLink(link)) {
                throw new IOException(
                        "a restore in place doesn't support tablespaces ("
                                + link
                                + "); follow \"With tablespaces\" in docs/tasks/restore.md instead");
            }
        }
    }

    /** Moves whatever is in the data directory to the shelf, and leaves an empty directory. */
    void setAside() throws IOException {
        vacate();
        create(live);
    }

    /** Makes {@code data} the data directory. */
    void install(Path data) throws IOException {
        PostmasterPid.mustBeStopped(data);
        vacate();
        withWal(data, SeparateWal::install);
        rename(data, live);
    }

    /**
     * The data directory stays missing until the move is complete, which marks an interrupted one.
     */
    private void vacate() throws IOException {
        if (ClusterLinks.entries(live).isEmpty()) {
            UnfinishedMarker.moveInside(dataDir);
        }
        if (Files.notExists(live)) {
            for (Path data : ClusterLinks.entries(shelf)) {
                withWal(data, SeparateWal::setAside);
            }
            return;
        }
        create(shelf);
        if (ClusterLinks.entries(live).isEmpty()) {
            Files.delete(live);
            return;
        }
        PostmasterPid.mustBeStopped(live);
        mustBeMovable();
        boolean unfinished = UnfinishedMarker.moveInside(dataDir);
        OptionalLong number = unfinished ? OptionalLong.empty() : generation(live);
        Path place =
                number.isPresent()
                        ? kept(number.getAsLong())
                        : shelf.resolve(Disk.KEPT + "incomplete");
        if (Files.exists(place)) {
            rename(place, Files.createTempDirectory(shelf, place.getFileName() + "."));
        }
        withWal(live, SeparateWal::setAside);
        rename(live, place);
    }

    /** Work on a separate WAL directory. */
    @FunctionalInterface
    interface WalStep {
        void run(SeparateWal wal) throws IOException;
    }

    /** Does nothing if the WAL is inside {@code data}. */
    static void withWal(Path data, WalStep step) throws IOException {
        Optional<SeparateWal> wal = SeparateWal.of(data);
        if (wal.isPresent()) {
            step.run(wal.get());
        }
    }

    /** Fails if {@code to} has any content. */
    void rename(Path from, Path to) throws IOException {

        synchronized (DataDirectories.RENAME_LOCK) {
            AtomicFiles.rename(from, to);
        }
        AtomicFiles.flush(shelf.resolveSibling(".")); // the shelf may be new
    }

    static void create(Path directory) throws IOException {
        Files.createDirectories(directory, AtomicFiles.PRIVATE_DIRECTORY);
    }

    /** Deletes the directories on the shelf whose names begin with {@code prefix}. */
    void delete(String prefix) throws IOException {
        for (Path data : ClusterLinks.entries(shelf)) {
            if (ClusterLinks.name(data).startsWith(prefix)) {
                PostmasterPid.mustBeStopped(data);
                if (Files.isDirectory(data, LinkOption.NOFOLLOW_LINKS)) {
                    // no server starts on what an interruption leaves
                    Files.deleteIfExists(data.resolve("global/pg_control"));
                    withWal(data, wal -> wal.deleteUnlessUsedBy(live));
                }
                DataRemoval.deleteTree(data);
            }
        }
        removeIfEmpty();
    }

    void removeIfEmpty() throws IOException {
        if (ClusterLinks.entries(shelf).isEmpty()) {
            Files.deleteIfExists(shelf);
        }
    }
}
