package io.kumki.agent.features.upgrade;

import io.kumki.agent.linux.MarkedProcesses;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.files.Renames;
import io.kumki.agent.postgres.isolated.IsolatedServer;
import io.kumki.agent.time.Deadline;
import io.kumki.common.files.AtomicFiles;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.upgrade.UpgradeDisk;
import io.kumki.ha.upgrade.UpgradeDisk.Stage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A data directory, and the directory {@code NAME.kumki-upgrade} beside it, in which the new one is
 * built. Each method can be repeated after a crash. Calls block.
 *
 * @param live the data directory, behind any symbolic link
 */
public record UpgradeShelf(Path live, Path shelf) {
    /**
     * PostgreSQL's own entries of a data directory. All others are the operator's or the agent's,
     * and move to the new one.
     */
    private static final Pattern DATA =
            Pattern.compile(
                    "PG_VERSION|base|global|pg_(commit_ts|dynshmem|logical|multixact|notify|replslot|serial|snapshots|stat|stat_tmp|subtrans|tblspc|twophase|wal|xact)");

    private static final Pattern OUTDATED =
            Pattern.compile(
                    "postmaster\\.(pid|opts)|backup_(label|manifest).*|tablespace_map.*|current_logfiles");
    private static final String STAGE = "stage";
    private static final String LINKED = "linked";
    private static final String MAJOR = "major";
    private static final Duration STOP_LIMIT = Duration.ofMinutes(1);
    private static final Duration STEP = Duration.ofMillis(50);

    public static UpgradeShelf of(Path dataDir) throws IOException {
        Path live = Renames.behindLinks(dataDir);
        return new UpgradeShelf(
                live, live.resolveSibling(live.getFileName() + KumkiFile.UPGRADE.text()));
    }

    static boolean isData(Path entry) {
        return DATA.matcher(ClusterLinks.name(entry)).matches();
    }

    /** The new data directory, until it is installed. */
    public Path next() {
        return shelf.resolve("new");
    }

    Path bundle() {
        return shelf.resolve("catalogs");
    }

    Path old() {
        return shelf.resolve("old");
    }

    public UpgradeDisk look() throws IOException {
        if (!Files.isDirectory(shelf)) {
            return UpgradeDisk.CLEAN;
        }
        try {
            return new UpgradeDisk(
                    read(STAGE).map(Stage::valueOf).orElse(Stage.SCRATCH),
                    read(LINKED)
                            .map(text -> text.split(" ", 2))
                            .map(words ->
                                    new UpgradeDisk.Linked(
                                            words[0], Lsn.parse(words[words.length - 1]))));
        } catch (IllegalArgumentException e) {
            throw new IOException(shelf + " has a damaged marker", e);
        }
    }

    /** The new system identifier while {@link #install} is unfinished. */
    public Optional<String> beingInstalled() throws IOException {
        UpgradeDisk disk = look();
        return disk.linked()
                .filter(_ -> disk.stage() == Stage.INSTALLING)
                .map(UpgradeDisk.Linked::newIdentifier);
    }

    /** Leaves an empty shelf. */
    public void open() throws IOException, InterruptedException {
        if (look().barsStart()) {
            throw new IOException(shelf + " holds an earlier upgrade. See kumkictl why");
        }
        discard();
        create(shelf);
        AtomicFiles.flush(shelf.resolveSibling("."));
    }

    /**
     * A tablespace's directory of the new version is deleted after a failure, so it must be this
     * upgrade's.
     */
    void mustHaveFreeTablespaces(int major) throws IOException {
        List<Path> taken = inTablespaces(live, major);
        if (!taken.isEmpty()) {
            throw new IOException(
                    taken
                            + " must not exist. Remove it if it is left over from an earlier attempt");
        }
    }

    /** Before pg_upgrade or the linking changes anything outside the shelf. */
    public void touch(int major) throws IOException {
        mustHaveFreeTablespaces(major);
        PostmasterPid.mustBeStopped(live);
        write(STAGE, Stage.TOUCHED.name());
        write(MAJOR, Integer.toString(major));
    }

    /** After all of the new directory is on disk. */
    public void complete(UpgradeDisk.Linked linked) throws IOException {
        write(LINKED, linked.newIdentifier() + " " + linked.oldCheckpoint());
    }

    void keep() throws IOException {
        write(STAGE, Stage.KEPT.name());
        Files.deleteIfExists(bundle());
    }

    /**
     * Makes the new directory the data directory. The old one shares its files, so it must never
     * start again.
     */
    public void install() throws IOException {
        PostmasterPid.mustBeStopped(live);
        write(STAGE, Stage.INSTALLING.name());
        if (Files.notExists(old())) {
            if (!ControlFile.exists(next())) {
                throw new IOException(
                        next()
                                + " is incomplete. Empty the data directory and remove "
                                + shelf
                                + " for a new base backup");
            }
            rename(live, old());
        }
        if (Files.exists(next())) {
            Files.deleteIfExists(old().resolve("global/pg_control"));
            for (Path entry : ClusterLinks.entries(old())) {
                String name = ClusterLinks.name(entry);
                if (!isData(entry)
                        && !OUTDATED.matcher(name).matches()
                        && !DataRemoval.isTheVolumes(entry)) {
                    DataRemoval.deleteTree(next().resolve(name));
                    rename(entry, next().resolve(name));
                }
            }
            moveWal();
            rename(next(), live);
        }
        installed();
    }

    /** From now on, {@link #discard} removes the old version's files instead of the new one's. */
    void installed() throws IOException {
        forget(MAJOR, LINKED, STAGE);
    }

    /** A separate WAL directory stays where it is, because it may be a mount point. */
    private void moveWal() throws IOException {
        Path link = old().resolve("pg_wal");
        Path own = next().resolve("pg_wal");
        Path aside = shelf.resolve("wal");
        if (!Files.isSymbolicLink(link) || Files.isSymbolicLink(own)) {
            return;
        }
        if (Files.exists(own)) {
            rename(own, aside);
        }
        Path target = Files.readSymbolicLink(link);
        Path place = live.resolve(target).normalize();
        for (Path entry : ClusterLinks.walEntries(place)) {
            DataRemoval.deleteTree(entry);
        }
        for (Path entry : ClusterLinks.entries(aside)) {
            AtomicFiles.flush(Files.copy(entry, place.resolve(ClusterLinks.name(entry))));
        }
        AtomicFiles.flush(place);
        Files.createSymbolicLink(own, target);
        AtomicFiles.flush(next());
    }

    /** Removes the shelf. Data that wasn't replaced can start again afterwards. */
    public void discard() throws IOException, InterruptedException {
        if (!Files.isDirectory(shelf)) {
            return;
        }
        if (look().stage() == Stage.INSTALLING) {
            throw new IOException(shelf + " holds data that is being installed");
        }
        endProcesses();
        // a reserve without its links would wait for an operator
        if (look().stage() == Stage.KEPT) {
            write(STAGE, Stage.TOUCHED.name());
        }
        forget(LINKED);
        removeFromTablespaces();
        Path disabled = live.resolve("global/pg_control.old");
        if (look().stage() == Stage.TOUCHED
                && Files.exists(disabled)
                && !ControlFile.exists(live)) {
            rename(disabled, disabled.resolveSibling("pg_control"));
        }
        forget(MAJOR, STAGE);
        DataRemoval.deleteTree(shelf);
    }

    /**
     * Ends what outlived a killed agent. Servers stop cleanly, because a crash would empty the
     * unlogged tables.
     */
    void endProcesses() throws IOException, InterruptedException {
        Deadline deadline = Deadline.in(STOP_LIMIT);
        while (true) {
            List<ProcessHandle> marked = MarkedProcesses.OF_UPGRADE.killExceptServers(shelf);
            List<ProcessIdentity> servers =
                    Stream.concat(Stream.of(live), ClusterLinks.entries(shelf).stream())
                            .flatMap(data ->
                                    PostmasterPid.read(data)
                                            .filter(PostmasterPid::ofUpgrade)
                                            .flatMap(file -> file.postmaster(data))
                                            .stream())
                            .toList();
            if (marked.isEmpty() && servers.isEmpty()) {
                return;
            }
            if (deadline.passed()) {
                throw new IOException(
                        "these processes of the upgrade don't end; kill them: "
                                + marked
                                + " "
                                + servers);
            }
            for (ProcessIdentity server : servers) {
                IsolatedServer.askToStop(server);
            }
            deadline.pause(STEP);
        }
    }

    /** The directories of the version that the data directory doesn't have. */
    void removeFromTablespaces() throws IOException {
        int major =
                read(MAJOR).map(Integer::parseInt).orElseGet(() -> DataDirectories.major(old()));
        if (major != 0 && major != DataDirectories.major(live)) {
            for (Path data : List.of(live, next())) {
                for (Path directory : inTablespaces(data, major)) {
                    DataRemoval.deleteTree(directory);
                }
            }
        }
    }

    /** Deletes the data too. */
    void erase() throws IOException, InterruptedException {
        PostmasterPid.mustBeStopped(live);
        create(shelf);
        write(STAGE, Stage.ERASING.name());
        DataRemoval.clear(live);
        discard();
    }

    private static List<Path> inTablespaces(Path data, int major) throws IOException {
        List<Path> found = new ArrayList<>();
        for (Path location : ClusterLinks.of(data).tablespaces().values()) {
            found.addAll(ClusterLinks.tablespaceEntries(major, location));
        }
        return found;
    }

    static void create(Path directory) throws IOException {
        Files.createDirectories(directory, AtomicFiles.PRIVATE_DIRECTORY);
    }

    static void rename(Path from, Path to) throws IOException {
        synchronized (DataDirectories.RENAME_LOCK) {
            AtomicFiles.rename(from, to);
        }
    }

    private Optional<String> read(String marker) throws IOException {
        try {
            return Optional.of(Files.readString(shelf.resolve(marker)).strip());
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    private void write(String marker, String text) throws IOException {
        AtomicFiles.replace(shelf.resolve(marker), text + "\n", AtomicFiles.Access.OWNER);
    }

    private void forget(String... markers) throws IOException {
        for (String marker : markers) {
            if (Files.deleteIfExists(shelf.resolve(marker))) {
                AtomicFiles.flush(shelf);
            }
        }
    }
}
