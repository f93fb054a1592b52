package io.kumki.agent.postgres.rejoin.data;

import io.kumki.agent.linux.MarkedProcesses;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.rejoin.data.CopyLog.Rename;
import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the old data while an operator's replica method fills the empty data directory. The data is
 * renamed to {@code DATADIR.kumki-old}, and restored if the copy fails. The marker beside the data
 * directory records this, so that another agent can restore it.
 */
public final class KeptData {

    private static final Logger LOG = LoggerFactory.getLogger(KeptData.class);

    private final Path dataDir;
    private final CopyLog log;
    private final WorkPlace place;

    /** Runs before intact data is removed, and refuses by an exception. */
    @FunctionalInterface
    public interface RemovalCheck {
        void run() throws IOException;
    }

    private KeptData(Path dataDir, CopyLog log) throws IOException {
        this.dataDir = dataDir;
        this.log = log;
        this.place = WorkPlace.of(dataDir);
    }

    /**
     * @param room whether there is room for both
     * @param check runs if the old data can't be kept: for lack of room, or since a mount point
     *     can't be renamed
     */
    public static KeptData begin(Path dataDir, boolean room, RemovalCheck check)
            throws IOException {
        WorkPlace before = WorkPlace.of(dataDir);
        boolean whole = UnfinishedMarker.isWhole(dataDir);
        if (whole && room) {
            CopyLog.mustBeUnused(aside(dataDir.toRealPath()));
            for (Path outside : ClusterLinks.of(dataDir).places()) {
                CopyLog.mustBeUnused(outside.resolve(CopyLog.OLD));
            }
            try {
                return keep(dataDir);
            } catch (IOException e) {
                LOG.atWarn()
                        .addKeyValue("directory", dataDir)
                        .addKeyValue("error", e.toString())
                        .log("the old data can't be kept until the copy is complete");
                mustBeSettled(dataDir);
            }
        }
        if (whole) {
            check.run();
        }
        before.mustBe(dataDir);
        UnfinishedMarker.beginForeignClone(dataDir, CopyLog.of(false, List.of()));
        DataRemoval.remove(dataDir);
        UnfinishedMarker.beginMethod(dataDir, before);
        return new KeptData(dataDir, CopyLog.of(false, List.of()));
    }

    private static KeptData keep(Path dataDir) throws IOException {
        Path real = dataDir.toRealPath();
        List<Path> holders = new ArrayList<>();
        CopyLog log = CopyLog.of(true, List.of()).with(renames(real, holders), holders);
        UnfinishedMarker.beginForeignClone(dataDir, log);
        try {
            log.forward();
        } catch (IOException e) {
            log.back();
            UnfinishedMarker.end(dataDir);
            throw e;
        }
        if (Files.isSymbolicLink(dataDir)) {
            Files.createDirectory(real, AtomicFiles.PRIVATE_DIRECTORY);
        }
        return new KeptData(dataDir, log);
    }

    /**
     * Renames outside locations first, so a renamed data directory means that all renames are done.
     */
    private static List<Rename> renames(Path real, List<Path> holders) throws IOException {
        List<Rename> renames = new ArrayList<>();
        ClusterLinks links = ClusterLinks.of(real);
        List<Path> outside = new ArrayList<>();
        for (Path location : links.tablespaces().values()) {
            outside.addAll(ClusterLinks.tablespaceEntries(real, location));
        }
        if (links.wal().isPresent()) {
            outside.addAll(ClusterLinks.walEntries(links.wal().get()));
        }
        for (Path entry : outside) {
            Path holder = entry.resolveSibling(CopyLog.OLD);
            if (!holders.contains(holder)) {
                holders.add(holder);
                Files.deleteIfExists(holder);
                Files.createDirectory(holder);
            }
            renames.add(new Rename(entry, holder.resolve(entry.getFileName())));
        }
        Path aside = aside(real);
        Files.deleteIfExists(aside);
        holders.add(aside);
        renames.add(new Rename(real, aside));
        return renames;
    }

    private static Path aside(Path real) {
        return real.resolveSibling(real.getFileName() + CopyLog.OLD);
    }

    /** Where the old data directory is now; empty if it wasn't kept. */
    public Optional<Path> location() {
        return log.renames().isEmpty()
                ? Optional.empty()
                : Optional.of(log.renames().getLast().to());
    }

    /** The copy is complete. */
    public void remove() throws IOException {
        UnfinishedMarker.beginForeignClone(dataDir, CopyLog.of(true, log.leftovers()));
        end(dataDir, log);
    }

    /** Abandons the copy. Removes what the method left, and restores the old data. */
    public void putBack() throws IOException {
        place.mustBeOrBeNew(dataDir);
        putBack(dataDir, log);
    }

    private static void putBack(Path dataDir, CopyLog log) throws IOException {
        if (log.renames().isEmpty()) {
            DataRemoval.remove(dataDir);
            UnfinishedMarker.end(dataDir);
            return;
        }
        Rename whole = log.renames().getLast();
        if (Files.exists(whole.to())) {
            DataRemoval.clear(whole.from());
            Files.deleteIfExists(whole.from().resolve(UnfinishedMarker.NAME));
            Files.deleteIfExists(whole.from());
            // a method may have filled a tablespace before it created the link to it
            for (Rename rename : log.renames()) {
                if (Files.exists(rename.to())) {
                    DataRemoval.deleteTree(rename.from());
                }
            }
        } else {
            mustHoldOldData(dataDir, log);
        }
        log.back();
        end(dataDir, log);
    }

    /** The kept directory is also missing if an operator has moved it, either back or away. */
    private static void mustHoldOldData(Path dataDir, CopyLog log) throws IOException {
        long inode = WorkPlace.of(dataDir).inode();
        if (UnfinishedMarker.place(dataDir).filter(old -> old.inode() != inode).isPresent()) {
            throw new IOException(
                    "the old data is no longer in "
                            + log.renames().getLast().to()
                            + ", so nothing is changed. Move it back. For a new copy instead, empty "
                            + dataDir
                            + " and remove "
                            + UnfinishedMarker.beside(dataDir)
                            + ". Also move this member's tablespaces and separate WAL away, including "
                            + CopyLog.OLD);
        }
        for (Rename rename : log.renames()) {
            if (Files.exists(rename.from()) && Files.exists(rename.to())) {
                throw new IOException(
                        rename.to()
                                + " belongs to the old data, but "
                                + rename.from()
                                + " is in its place. Remove the latter if the interrupted copy made it");
            }
        }
    }

    private static void end(Path dataDir, CopyLog log) throws IOException {
        log.removeLeftovers();
        UnfinishedMarker.end(dataDir);
    }

    /**
     * Finishes the work of an agent that was killed.
     *
     * @return whether there was anything to do
     */
    public static boolean finishLeftOver(Path dataDir) throws IOException {
        Optional<CopyLog> log = leftOver(dataDir);
        if (log.isEmpty() || !UnfinishedMarker.isOfCopy(dataDir)) {
            return false;
        }
        if (log.get().whole()) {
            MarkedProcesses.OF_COPY.kill(dataDir);
        }
        mustHoldNoUnknownCluster(dataDir, log.get());
        if (!log.get().whole()) {
            return false;
        }
        LOG.atWarn()
                .addKeyValue("directory", dataDir)
                .log("a replica method was interrupted; restoring the previous data");
        if (log.get().renames().isEmpty()) {
            end(dataDir, log.get());
        } else {
            putBack(dataDir, log.get());
        }
        return true;
    }

    /**
     * @throws IOException if a new copy could destroy data that an interrupted method left in doubt
     */
    public static void mustBeSettled(Path dataDir) throws IOException {
        Optional<CopyLog> log = leftOver(dataDir);
        if (log.isEmpty()) {
            return;
        }
        mustHoldNoUnknownCluster(dataDir, log.get());
        if (!log.get().renames().isEmpty()) {
            throw new IOException(
                    "the old data must be restored first, and that failed (see the agent's log):"
                            + " mount the missing volume. If it is lost, empty "
                            + dataDir
                            + " and remove "
                            + UnfinishedMarker.beside(dataDir));
        }
    }

    private static Optional<CopyLog> leftOver(Path dataDir) throws IOException {
        Optional<WorkPlace> place = UnfinishedMarker.place(dataDir);
        return place.isPresent() && place.get().now(dataDir) != WorkPlace.Now.OTHER
                ? CopyLog.read(UnfinishedMarker.beside(dataDir))
                : Optional.empty();
    }

    private static boolean isReplaced(Path dataDir) throws IOException {
        Optional<WorkPlace> place = UnfinishedMarker.place(dataDir);
        return place.isPresent() && place.get().now(dataDir) == WorkPlace.Now.REPLACED;
    }

    /** A backup that an operator restored can have the same inode and system identifier. */
    private static void mustHoldNoUnknownCluster(Path dataDir, CopyLog log) throws IOException {
        boolean unknown =
                log.renames().isEmpty()
                        ? UnfinishedMarker.methodUnchecked(dataDir)
                                || !log.whole() && isReplaced(dataDir)
                        : Files.exists(log.renames().getLast().to());
        if (unknown && WorkPlace.hasControlFile(dataDir)) {
            throw new IOException(
                    "a replica method didn't finish, and the cluster in "
                            + dataDir
                            + " may not be its work, so nothing is changed. If you put that cluster there, remove "
                            + UnfinishedMarker.beside(dataDir)
                            + ". Otherwise remove "
                            + dataDir.resolve("global/pg_control")
                            + ", and the agent replaces the rest");
        }
    }
}
