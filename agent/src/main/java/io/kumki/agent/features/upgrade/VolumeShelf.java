package io.kumki.agent.features.upgrade;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.agent.postgres.files.Renames;
import io.kumki.common.files.AtomicFiles;
import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.dcs.json.ProcedureJson;
import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The files of a {@link VolumeUpgrade}. They are inside the data directory, which may be the only
 * volume and can't be renamed then. So its entries are exchanged one by one.
 *
 * <p>The upgrade's record is the point of no return, and its file name is the next step. Each step
 * can be repeated after a crash. Meanwhile the directory has no {@code pg_control}, so no server
 * starts on a mixture. Calls block.
 */
public record VolumeShelf(UpgradeShelf files) {

    /**
     * pg_basebackup and pgBackRest skip names with this prefix. PostgreSQL doesn't delete it here.
     */
    private static final String NAME = KumkiFile.VOLUME_UPGRADE.text();

    private static final String VERSION = "PG_VERSION";
    private static final String GLOBAL = "global";
    private static final String WAL = "pg_wal";

    enum Step {
        SHELVE,
        INSTALL,
        FINISH,
        CONFIRM
    }

    public static VolumeShelf of(Path dataDir) throws IOException {
        Path live = Renames.behindLinks(dataDir);
        return new VolumeShelf(new UpgradeShelf(live, live.resolve(NAME)));
    }

    public boolean exists() {
        return Files.isDirectory(files.shelf());
    }

    /** The data from before the upgrade, if it can still start. */
    public Optional<Path> keptCopy() {
        return Optional.of(files.old()).filter(ControlFile::exists);
    }

    /** The finished upgrade, until it is confirmed. */
    public Optional<MajorUpgrade> unconfirmed() throws IOException {
        return recordedAt(Step.CONFIRM);
    }

    /** The upgrade, if that is its next step. */
    Optional<MajorUpgrade> recordedAt(Step step) throws IOException {
        return at(step)
                ? ProcedureJson.read(Files.readString(marker(step)), 0).value().upgrade()
                : Optional.empty();
    }

    /** Deletes the old data if the store shows that its upgrade is confirmed. */
    public boolean discardIfConfirmed(MajorUpgrade stored)
            throws IOException, InterruptedException {
        boolean confirmed =
                unconfirmed()
                        .map(own -> own.at(MajorUpgrade.Stage.CONFIRMED))
                        .equals(Optional.of(stored));
        if (confirmed) {
            files.discard();
        }
        return confirmed;
    }

    boolean committed() {
        return Stream.of(Step.values()).anyMatch(step -> !Files.notExists(marker(step)));
    }

    boolean at(Step step) {
        return Files.exists(marker(step));
    }

    void advance(Step done, Step next) throws IOException {
        UpgradeShelf.rename(marker(done), marker(next));
    }

    /** After all of the new directory is on disk. */
    void commit(MajorUpgrade upgrade) throws IOException {
        UpgradeShelf.create(files.old().resolve(WAL));
        // with its configuration, the old data can start where it is kept
        for (Path entry : ClusterLinks.entries(files.live())) {
            if (ClusterLinks.name(entry)
                    .matches("PG_VERSION|kumki\\.single|conf\\.d|.*\\.(conf|json|crt|key)")) {
                copy(entry, files.old().resolve(ClusterLinks.name(entry)));
            }
        }
        AtomicFiles.replace(
                marker(Step.SHELVE),
                ProcedureJson.write(ProcedureState.NONE.with(upgrade)),
                AtomicFiles.Access.OWNER);
    }

    /** Puts the new data in place of the old, or continues with that. */
    void exchange() throws IOException {
        if (at(Step.SHELVE)) {
            move(files.live().resolve(GLOBAL), files.old());
            if (keptCopy().isEmpty()) {
                // linked data is no way back, and its WAL may not fit on this volume
                for (Path entry : ClusterLinks.walEntries(files.live().resolve(WAL))) {
                    DataRemoval.deleteTree(entry);
                }
            }
            moveData(files.live(), files.old());
            advance(Step.SHELVE, Step.INSTALL);
        }
        if (at(Step.INSTALL)) {
            moveData(files.next(), files.live());
            move(files.next().resolve(VERSION), files.live());
            move(files.next().resolve(GLOBAL), files.live());
            files.installed();
            DataRemoval.deleteTree(files.next());
            if (keptCopy().isEmpty()) {
                files.removeFromTablespaces();
                DataRemoval.deleteTree(files.old());
            }
            advance(Step.INSTALL, Step.FINISH);
        }
    }

    /** The WAL directory itself stays, because it may be a link to another volume. */
    private static void moveData(Path from, Path to) throws IOException {
        for (Path entry : ClusterLinks.walEntries(from.resolve(WAL))) {
            move(entry, to.resolve(WAL));
        }
        for (Path entry : ClusterLinks.entries(from)) {
            if (UpgradeShelf.isData(entry)
                    && !List.of(VERSION, GLOBAL, WAL).contains(ClusterLinks.name(entry))) {
                move(entry, to);
            }
        }
    }

    private static void move(Path entry, Path directory) throws IOException {
        if (Files.notExists(entry, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        Path target = directory.resolve(ClusterLinks.name(entry));
        try {
            UpgradeShelf.rename(entry, target);
        } catch (AtomicMoveNotSupportedException _) {
            copy(entry, target);
            DataRemoval.deleteTree(entry);
            AtomicFiles.flush(entry.resolveSibling("."));
        }
    }

    private static void copy(Path entry, Path target) throws IOException {
        if (Files.isDirectory(entry)) {
            UpgradeShelf.create(target);
            for (Path inner : ClusterLinks.entries(entry)) {
                copy(inner, target.resolve(ClusterLinks.name(inner)));
            }
        } else {
            AtomicFiles.flush(Files.copy(entry, target, StandardCopyOption.REPLACE_EXISTING));
        }
        AtomicFiles.flush(target.resolveSibling("."));
    }

    private Path marker(Step step) {
        return files.shelf().resolve("to-" + step.name().toLowerCase(Locale.ROOT));
    }
}
