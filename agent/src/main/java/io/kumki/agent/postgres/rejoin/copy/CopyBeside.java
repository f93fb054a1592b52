package io.kumki.agent.postgres.rejoin.copy;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.linux.MarkedProcesses;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.rejoin.data.ConfigBackups;
import io.kumki.agent.postgres.rejoin.data.CopyLog;
import io.kumki.agent.postgres.rejoin.data.CopyLog.Rename;
import io.kumki.agent.postgres.rejoin.data.OutsidePlaces;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.agent.postgres.rejoin.data.WorkPlace;
import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A copy that is made beside the old data and takes its place when it is complete.
 *
 * <ol>
 *   <li>The copy fills {@code .kumki-clone} in the data directory and at each place outside. The
 *       old data can be used again if it is interrupted.
 *   <li>What it is to replace is renamed into {@code .kumki-old}, then the copy is renamed into its
 *       place. An agent that finds this half done finishes it ({@link #finishLeftOver}). If no
 *       rename has happened, the old data stays, because a server may have run on it since.
 *   <li>{@code .kumki-old} is removed.
 * </ol>
 *
 * <p>All of it happens within one file system for each place, so that a rename is enough, and
 * within the data directory, which may be a mount point. The marker in the data directory records
 * each step ({@link CopyLog}).
 */
final class CopyBeside {

    private static final Logger LOG = LoggerFactory.getLogger(CopyBeside.class);

    private static final String CONTROL = "global";

    private final PostgresConfig config;
    private final Path dataDir;
    private final WorkPlace place;
    private final CopyTargets targets;
    private final List<Path> strays;
    private CopyLog log;

    private CopyBeside(
            PostgresConfig config,
            Path dataDir,
            CopyTargets targets,
            List<Path> strays,
            CopyLog log)
            throws IOException {
        this.config = config;
        this.dataDir = dataDir;
        this.place = WorkPlace.of(dataDir);
        this.targets = targets;
        this.strays = strays;
        this.log = log;
    }

    /**
     * Makes room for a copy. The server must be stopped, and no other copy may run.
     *
     * @param oldGoesFirst there is no room for both: the old data is removed now
     * @param major of the copy
     * @throws IOException if the copy would go where another cluster may be; nothing was changed
     */
    static CopyBeside begin(
            PostgresConfig config, CopyTargets targets, boolean oldGoesFirst, int major)
            throws IOException {
        Path dataDir = create(config.files().dataDir());
        DataDirectories.mustLead(dataDir.resolve("pg_wal"));
        Optional<CopyLog> before = CopyLog.read(UnfinishedMarker.inside(dataDir));
        if (before.isPresent()) {
            before.get().removeLeftovers();
            removeFormerLog(dataDir, before.get());
        }
        ClusterLinks links = ClusterLinks.of(dataDir);
        for (Path outside : links.places()) {
            CopyLog.mustBeUnused(outside.resolve(CopyLog.OLD));
        }
        for (Path staging : targets.staging()) {
            CopyLog.mustBeUnused(staging.resolveSibling(CopyLog.OLD));
        }
        List<Path> strays = targets.strays(config, links, major);
        boolean whole =
                WorkPlace.systemIdentifier(dataDir).isPresent()
                        && UnfinishedMarker.read(config.files().dataDir()).isEmpty();
        List<Path> leftovers = new ArrayList<>(List.of(dataDir.resolve(CopyLog.STAGING)));
        leftovers.addAll(targets.staging());
        CopyLog log = CopyLog.of(whole && !oldGoesFirst, leftovers);
        if (oldGoesFirst) {
            LOG.atWarn()
                    .addKeyValue("directory", dataDir)
                    .log(
                            "the old data is removed before the copy, since there is no room for both");
            markOnFullVolume(dataDir, log);
            DataRemoval.clear(dataDir);
        }
        log.write(dataDir);
        CopyBeside copy = new CopyBeside(config, dataDir, targets, strays, log);
        copy.again();
        return copy;
    }

    /** An earlier version copied the WAL to its final place, and noted only tablespaces. */
    private static void removeFormerLog(Path dataDir, CopyLog before) throws IOException {
        Optional<Path> wal = ClusterLinks.of(dataDir.resolve(CopyLog.STAGING)).wal();
        if (!before.whole() && before.leftovers().isEmpty() && wal.isPresent()) {
            for (Path entry : ClusterLinks.walEntries(wal.get())) {
                DataRemoval.deleteTree(entry);
            }
        }
    }

    /** An empty file says "unfinished" too, and needs no room of its own. */
    private static void markOnFullVolume(Path dataDir, CopyLog log) throws IOException {
        try {
            log.write(dataDir);
        } catch (IOException full) {
            LOG.atWarn()
                    .addKeyValue("error", full.toString())
                    .log(
                            "the marker of unfinished work can't be written completely; making room first");
            Path marker = UnfinishedMarker.inside(dataDir);
            if (!Files.exists(marker)) {
                Files.createFile(marker);
            }
        }
    }

    /** What a link leads to, so that the data stays on the volume that it was put on. */
    private static Path create(Path dataDir) throws IOException {
        if (!Files.isDirectory(dataDir)) {
            DataDirectories.mustLead(dataDir);
            Files.createDirectories(dataDir, AtomicFiles.PRIVATE_DIRECTORY);
        }
        return dataDir.toRealPath();
    }

    /** Options for pg_basebackup. */
    List<String> arguments() {
        List<String> arguments = new ArrayList<>(targets.arguments());
        arguments.addFirst("--pgdata=" + staging());
        return arguments;
    }

    private Path staging() {
        return dataDir.resolve(CopyLog.STAGING);
    }

    /** Removes what a try has left. */
    void again() throws IOException {
        place.mustBe(dataDir);
        mustBeSettled(dataDir);
        log.removeLeftovers();
    }

    /**
     * @throws IOException if a copy is only half installed. Either the old data or the copy may
     *     then be the last intact version.
     */
    static void mustBeSettled(Path dataDir) throws IOException {
        Path marker = UnfinishedMarker.inside(dataDir);
        if (CopyLog.read(marker).filter(log -> !log.renames().isEmpty()).isPresent()) {
            throw new IOException(
                    "an interrupted copy must be finished first, and that failed (see the agent's log):"
                            + " mount the missing volume. If it is lost, empty "
                            + dataDir
                            + ", and a new copy is made");
        }
    }

    /** Abandons the copy and restores the previous state. */
    void abandon() throws IOException {
        again();
        if (log.whole() || replaced(dataDir).isEmpty()) {
            UnfinishedMarker.end(config.files().dataDir());
        }
    }

    /**
     * The copy is complete: it takes the place of the old data.
     *
     * @param cluster the identifier that it must have; empty if that isn't known
     * @throws IOException if it isn't what it should be, or can't be put in its place; the old data
     *     is as it was then
     */
    void takePlace(Optional<String> cluster) throws IOException {
        place.mustBe(dataDir);
        mustBeCopyOf(cluster, staging());
        finish(config, renaming());
    }

    /** Checks a finished copy, whichever method made it. */
    static void mustBeCopyOf(Optional<String> cluster, Path copy) throws IOException {
        Optional<String> found = WorkPlace.systemIdentifier(copy);
        if (found.isEmpty()) {
            throw new IOException("the copy has no global/pg_control");
        }
        if (cluster.isPresent() && !cluster.equals(found)) {
            throw new IOException(
                    "the copy belongs to another cluster: its system identifier is "
                            + found.get()
                            + ", not "
                            + cluster.get());
        }
    }

    /** Records the renames that install the copy, so that another agent can finish them. */
    CopyLog renaming() throws IOException {
        standby(staging());
        List<Rename> renames = new ArrayList<>();
        List<Path> old = setAside(renames);
        putInPlace(renames);
        log = log.with(renames, old);
        log.write(dataDir);
        return log;
    }

    /**
     * A copy is a standby whatever happens next. Otherwise it would be started as a second primary.
     */
    private static void standby(Path copy) throws IOException {
        DataDirectories.removeSourceMarkers(copy);
        Files.deleteIfExists(UnfinishedMarker.inside(copy));
        AtomicFiles.replace(copy.resolve("standby.signal"), "", AtomicFiles.Access.in(copy));
    }

    private List<Path> setAside(List<Rename> renames) throws IOException {
        ClusterLinks links = ClusterLinks.of(dataDir);
        List<Path> entries = new ArrayList<>(replaced(dataDir));
        entries.sort((one, other) -> Boolean.compare(isControl(other), isControl(one)));
        entries.addAll(strays);
        for (Path location : links.tablespaces().values()) {
            entries.addAll(ClusterLinks.tablespaceEntries(dataDir, location));
        }
        if (links.wal().isPresent()) {
            entries.addAll(ClusterLinks.walEntries(links.wal().get()));
        }
        List<Path> holders = new ArrayList<>();
        for (Path entry : entries) {
            Path holder = entry.resolveSibling(CopyLog.OLD);
            if (!holders.contains(holder)) {
                holders.add(holder);
                DataRemoval.deleteTree(holder);
                Files.createDirectory(holder);
            }
            renames.add(new Rename(entry, holder.resolve(entry.getFileName())));
        }
        return holders;
    }

    /** With links that lead to the places themselves. */
    private void putInPlace(List<Rename> renames) throws IOException {
        ClusterLinks links = ClusterLinks.of(staging());
        List<Path> outside = new ArrayList<>();
        for (Map.Entry<Path, Path> link : links.tablespaces().entrySet()) {
            relink(link.getKey(), link.getValue(), outside);
        }
        if (links.wal().isPresent()) {
            relink(staging().resolve("pg_wal"), links.wal().get(), outside);
        }
        for (Path directory : outside) {
            for (Path entry : ClusterLinks.entries(directory)) {
                renames.add(up(directory, entry));
            }
        }
        List<Path> entries = new ArrayList<>(replaced(staging()));
        entries.sort((one, other) -> Boolean.compare(isControl(one), isControl(other)));
        entries.forEach(entry -> renames.add(up(staging(), entry)));
        Files.setPosixFilePermissions(dataDir, Files.getPosixFilePermissions(staging()));
    }

    private static Rename up(Path staging, Path entry) {
        return new Rename(entry, staging.resolveSibling(ClusterLinks.name(entry)));
    }

    private static void relink(Path link, Path target, List<Path> outside) throws IOException {
        if (ClusterLinks.name(target).equals(CopyLog.STAGING)) {
            outside.add(target);
            Files.delete(link);
            Files.createSymbolicLink(link, target.getParent());
        }
    }

    /**
     * The control file is removed first and installed last, because no server starts without it.
     */
    private static boolean isControl(Path entry) {
        return ClusterLinks.name(entry).equals(CONTROL);
    }

    /** All but what belongs to the volume or to this work. */
    private static List<Path> replaced(Path directory) throws IOException {
        Set<String> ours = Set.of(UnfinishedMarker.NAME, CopyLog.STAGING, CopyLog.OLD);
        return ClusterLinks.entries(directory).stream()
                .filter(entry -> !ours.contains(ClusterLinks.name(entry)))
                .filter(entry -> !DataRemoval.isTheVolumes(entry))
                .toList();
    }

    /**
     * Finishes the work of an agent that was killed: puts a complete copy in its place, and removes
     * what is left of one that was interrupted. Does nothing if the data directory is half made.
     *
     * @return whether there was anything to do
     */
    static boolean finishLeftOver(PostgresConfig config) throws IOException {
        Path dataDir = config.files().dataDir();
        Optional<CopyLog> found = CopyLog.read(UnfinishedMarker.inside(dataDir));
        if (found.isEmpty() || !found.get().whole() && found.get().renames().isEmpty()) {
            return false;
        }
        MarkedProcesses.OF_COPY.kill(dataDir);
        CopyLog log = found.get();
        if (!log.renames().isEmpty() && oldDataIsStartable(dataDir, log)) {
            log = undo(dataDir, log);
        }
        if (!log.renames().isEmpty()) {
            LOG.atWarn().addKeyValue("directory", dataDir).log("finishing a copy that is complete");
            finish(config, log);
        } else {
            LOG.atWarn()
                    .addKeyValue("directory", dataDir)
                    .log("a copy was interrupted; using the previous data again");
            end(dataDir, log);
        }
        return true;
    }

    /** Whether neither the old control file nor the copy's has been renamed. */
    private static boolean oldDataIsStartable(Path dataDir, CopyLog log) {
        return log.whole()
                && Files.exists(dataDir.resolve(CONTROL))
                && Files.exists(dataDir.resolve(CopyLog.STAGING).resolve(CONTROL));
    }

    /** Reverses the renames that are done, and returns the journal without them. */
    private static CopyLog undo(Path dataDir, CopyLog log) throws IOException {
        log.back();
        CopyLog undone = CopyLog.of(log.whole(), log.leftovers());
        undone.write(dataDir);
        return undone;
    }

    private static void finish(PostgresConfig config, CopyLog log) throws IOException {
        Path dataDir = config.files().dataDir();
        try {
            log.forward();
        } catch (IOException e) {
            undo(dataDir, log);
            throw new IOException("the copy can't take the place of the old data: " + e, e);
        }
        ConfigBackups.restore(config);
        OutsidePlaces.note(config);
        try {
            CopyLog.of(true, log.leftovers()).write(dataDir);
        } catch (IOException full) {
            LOG.atWarn().addKeyValue("error", full.toString()).log("no room for the marker");
            UnfinishedMarker.end(dataDir); // the copy counts, not what is left of the old data
        }
        end(dataDir, log);
    }

    /** The data directory is intact, so leftovers that can't be removed are harmless. */
    private static void end(Path dataDir, CopyLog log) throws IOException {
        try {
            log.removeLeftovers();
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("directories", log.leftovers())
                    .addKeyValue("error", e.toString())
                    .log("can't remove what an interrupted copy left behind; remove it by hand");
        }
        UnfinishedMarker.end(dataDir);
    }
}
