package io.kumki.agent.postgres.rejoin.data;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.common.files.AtomicFiles;
import io.kumki.ha.model.LocalServer.UnfinishedWork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The marker that exists while a clone, a rewind or a bootstrap works in a data directory. It is on
 * disk before the first change and goes away after the last one, so a directory in which the work
 * was interrupted is never started.
 *
 * <p>Three places, each for a reason:
 *
 * <ul>
 *   <li>pg_basebackup: a file inside. It stays with a volume that is mounted at the data directory,
 *       whatever happens to the machine. pg_basebackup requires an empty directory, so it gets one
 *       below (see {@code Clone}).
 *   <li>pg_rewind: a named pipe inside, since pg_rewind deletes what the source doesn't have, but
 *       sees only files, directories and links.
 *   <li>An operator's replica method: a file beside the data directory, {@code
 *       NAME.kumki-unfinished}. Such a method works in the data directory itself, and may need it
 *       empty or clean it. The same place for a bootstrap, since initdb requires an empty
 *       directory.
 * </ul>
 *
 * <p>A marker beside the directory isn't on the volume that is mounted there. So it records the
 * directory in which the work began ({@link WorkPlace}), and applies to no other.
 */
public final class UnfinishedMarker {

    /** The marker's name inside the data directory. */
    public static final String NAME = KumkiFile.UNFINISHED.text();

    private static final String BOOTSTRAP = "bootstrap\n";

    private static final String UNCHECKED = "result=unchecked\n";

    private UnfinishedMarker() {}

    /**
     * The interrupted or running work in {@code dataDir}.
     *
     * @throws IOException if it can't be found out: that is never "none"
     */
    public static Optional<UnfinishedWork> read(Path dataDir) throws IOException {
        Optional<BasicFileAttributes> inside = attributes(inside(dataDir));
        if (inside.isPresent() && inside.get().isOther()) {
            return Optional.of(UnfinishedWork.REWIND);
        }
        if (CopyLog.read(inside(dataDir)).filter(CopyLog::unfinished).isPresent()) {
            return Optional.of(UnfinishedWork.CLONE);
        }
        Path beside = beside(dataDir);
        if (attributes(beside).isEmpty()) {
            return Optional.empty();
        }
        String text = Files.readString(beside);
        UnfinishedWork work =
                text.startsWith(BOOTSTRAP) ? UnfinishedWork.BOOTSTRAP : UnfinishedWork.CLONE;
        if (work == UnfinishedWork.CLONE && !CopyLog.parse(text).unfinished()) {
            return Optional.empty();
        }
        Optional<WorkPlace> place = WorkPlace.parse(text);
        // a bootstrap command or a method that is still running may replace the directory itself
        boolean fixed =
                work == UnfinishedWork.CLONE && !text.endsWith(UNCHECKED) && !keepsOldData(text);
        if (fixed && place.isPresent() && place.get().now(dataDir) == WorkPlace.Now.REPLACED) {
            Optional<String> found = WorkPlace.systemIdentifier(dataDir);
            if (found.isPresent()) {
                throw inDoubt(found.get(), beside);
            }
        }
        return place.isEmpty() || speaksOf(dataDir, place.get(), beside)
                ? Optional.of(work)
                : Optional.empty();
    }

    /**
     * @throws IOException if the directory holds a cluster that the work may not have created. It
     *     is neither started nor removed
     */
    private static boolean speaksOf(Path dataDir, WorkPlace place, Path marker) throws IOException {
        Optional<String> found = WorkPlace.systemIdentifier(dataDir);
        boolean another =
                found.isPresent() && place.system().isPresent() && !found.equals(place.system());
        WorkPlace.Now now = place.now(dataDir);
        boolean unclear =
                now == WorkPlace.Now.UNCLEAR && found.isPresent() && place.system().isEmpty();
        if (now != WorkPlace.Now.OTHER && (another || unclear)) {
            throw inDoubt(found.get(), marker);
        }
        return now != WorkPlace.Now.OTHER;
    }

    private static boolean keepsOldData(String text) throws IOException {
        return !CopyLog.parse(text).renames().isEmpty();
    }

    private static IOException inDoubt(String system, Path marker) {
        return new IOException(
                "a cluster is there (system identifier "
                        + system
                        + ") that may not be the one on which work was interrupted, according to "
                        + marker
                        + "; nothing is changed: remove that file if the cluster is to be used,"
                        + " or empty the data directory if it isn't needed");
    }

    /**
     * Where the work of the marker beside the data directory began; empty if that wasn't recorded.
     */
    public static Optional<WorkPlace> place(Path dataDir) throws IOException {
        Path beside = beside(dataDir);
        return attributes(beside).isPresent()
                ? WorkPlace.parse(Files.readString(beside))
                : Optional.empty();
    }

    /** For a clone by an operator's method, which owns the data directory meanwhile. */
    public static void beginForeignClone(Path dataDir, CopyLog log) throws IOException {
        writeBeside(dataDir, log.text() + WorkPlace.of(dataDir).text(), "a replica method works");
    }

    /** Before a method is called. A cluster that a later agent finds there may have any origin. */
    public static void beginMethod(Path dataDir, WorkPlace place) throws IOException {
        writeBeside(
                dataDir,
                CopyLog.of(false, List.of()).text() + place.text() + UNCHECKED,
                "a replica method works");
    }

    /** Whether the existing marker beside the directory is that of {@link #beginMethod}. */
    static boolean methodUnchecked(Path dataDir) throws IOException {
        return Files.readString(beside(dataDir)).endsWith(UNCHECKED);
    }

    /** Whether a marker is beside the directory, other than that of {@link #beginBootstrap}. */
    static boolean isOfCopy(Path dataDir) throws IOException {
        try {
            return !Files.readString(beside(dataDir)).startsWith(BOOTSTRAP);
        } catch (NoSuchFileException _) {
            return false; // the work has just ended
        }
    }

    /** Whether the directory holds a cluster without unfinished work. */
    public static boolean isWhole(Path dataDir) throws IOException {
        return read(dataDir).isEmpty() && WorkPlace.systemIdentifier(dataDir).isPresent();
    }

    /**
     * For a new cluster, from before its first file until its roles and scripts are done; once more
     * when it is known what was made.
     */
    public static void beginBootstrap(Path dataDir, WorkPlace place) throws IOException {
        // initdb would create missing parents too, but the marker needs them first
        Files.createDirectories(
                Objects.requireNonNull(beside(dataDir).getParent()), AtomicFiles.PRIVATE_DIRECTORY);
        writeBeside(dataDir, BOOTSTRAP + place.text(), "a cluster is created");
    }

    private static void writeBeside(Path dataDir, String content, String why) throws IOException {
        Path marker = beside(dataDir);
        try {
            AtomicFiles.replace(marker, content, AtomicFiles.Access.OWNER);
        } catch (IOException e) {
            throw new IOException(
                    "cannot write "
                            + marker
                            + ", which must exist while "
                            + why
                            + "; let this user write to "
                            + marker.getParent()
                            + ", or set postgresql.data_dir to a directory below the mount point",
                    e);
        }
    }

    /** For pg_rewind. */
    public static void beginRewind(Path dataDir) throws IOException {
        Path marker = dataDir.resolve(NAME);
        if (attributes(marker).isEmpty()) {
            ProgramRun run =
                    Programs.run(ProgramCall.of(List.of("mkfifo", "-m", "600", marker.toString())));
            if (!run.succeeded()) {
                throw new IOException("cannot make the marker " + marker + ": " + run.summary());
            }
        }
        AtomicFiles.flush(dataDir);
    }

    /**
     * Before the data directory is renamed. A marker beside it would stay behind, and apply to the
     * next data at that path. So it is replaced by one inside, unless the directory is empty.
     *
     * @return whether the data is unfinished
     * @throws IOException if the marker is needed to restore the old data of a replica method
     */
    public static boolean moveInside(Path dataDir) throws IOException {
        if (read(dataDir).isEmpty()) {
            return false;
        }
        Path beside = beside(dataDir);
        if (attributes(beside).isPresent() && keepsOldData(Files.readString(beside))) {
            throw new IOException(
                    "a replica method didn't finish, and the old data that "
                            + beside
                            + " lists must be restored first; see the agent's log");
        }
        if (attributes(inside(dataDir)).isEmpty() && !ClusterLinks.entries(dataDir).isEmpty()) {
            CopyLog.of(false, List.of()).write(dataDir);
        }
        removeBeside(dataDir);
        return true;
    }

    /** The work is complete and on disk. */
    public static void end(Path dataDir) throws IOException {
        if (Files.deleteIfExists(dataDir.resolve(NAME))) {
            AtomicFiles.flush(dataDir);
        }
        removeBeside(dataDir);
    }

    private static void removeBeside(Path dataDir) throws IOException {
        Path beside = beside(dataDir);
        Path parent = beside.getParent();
        if (Files.deleteIfExists(beside) && parent != null) {
            AtomicFiles.flush(parent);
        }
    }

    public static Path inside(Path dataDir) {
        return dataDir.resolve(NAME);
    }

    static Path beside(Path dataDir) {
        Path absolute = dataDir.toAbsolutePath();
        return absolute.resolveSibling(absolute.getFileName() + KumkiFile.UNFINISHED_BESIDE.text());
    }

    private static Optional<BasicFileAttributes> attributes(Path file) throws IOException {
        try {
            return Optional.of(
                    Files.readAttributes(
                            file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }
}
