package io.kumki.agent.features.backup.restore;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.common.files.AtomicFiles;
import io.kumki.ha.restore.RestoreFacts.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A WAL directory outside its data directory. While the data is on the shelf, its WAL is on a shelf
 * beside the usual WAL directory, and {@code pg_wal} links to it there.
 *
 * <p>A link to a missing directory on that shelf marks an interrupted move: the WAL is then in the
 * usual place.
 *
 * @param target where {@code link} points
 * @param home the usual WAL directory, and its shelf
 */
record SeparateWal(Path link, Path target, DataShelf home) {

    private static final String STATUS = "archive_status";

    /** The agent's own entries in a WAL directory. */
    private static final List<String> OWN =
            List.of(KumkiFile.OWNER.text(), KumkiFile.NEW_COPY.text(), KumkiFile.INHERITED.text());

    /** Empty if the WAL is inside {@code data}. */
    static Optional<SeparateWal> of(Path data) throws IOException {
        Path link = data.resolve("pg_wal");
        if (!Files.isSymbolicLink(link)) {
            return Optional.empty();
        }
        Path target = DataShelf.of(link).live();
        String parent = String.valueOf(target.getParent());
        Path usual =
                parent.endsWith(Disk.SUFFIX)
                        ? Path.of(parent.substring(0, parent.length() - Disk.SUFFIX.length()))
                        : target;
        return Optional.of(new SeparateWal(link, target, DataShelf.of(usual)));
    }

    private boolean shelved() {
        return !target.equals(home.live());
    }

    /** Other files would be moved with the WAL, and deleted with it. */
    void mustBeMovable() throws IOException {
        home.mustAllowRenames();
        List<Path> others = new ArrayList<>(ClusterLinks.entries(target));
        others.removeAll(new HashSet<>(ClusterLinks.walEntries(target)));
        for (Path other : others) {
            // the server may have recycled a segment between the two listings
            if (!OWN.contains(ClusterLinks.name(other)) && Files.exists(other)) {
                throw new IOException(other + " isn't WAL; move it out of the WAL directory");
            }
        }
    }

    /** Gives a restored backup, which has no WAL yet, a WAL directory on this volume. */
    void provideFor(Path data) throws IOException {
        Path place = freePlace();
        DataRemoval.deleteTree(data.resolve("pg_wal"));
        Files.createSymbolicLink(data.resolve("pg_wal"), place);
        DataShelf.create(place);
    }

    private Path freePlace() {
        return home.shelf().resolve("wal-" + UUID.randomUUID());
    }

    /** Leaves the usual directory empty. */
    void setAside() throws IOException {
        if (!shelved() || Files.notExists(target)) {
            mustBeAtHome();
            mustBeMovable();
            Path place = freePlace();
            DataShelf.create(home.shelf());
            relink(place);
            home.rename(home.live(), place);
        }
        DataShelf.create(home.live());
    }

    /** Fails if the usual directory holds other WAL. */
    void install() throws IOException {
        if (shelved() && Files.exists(target)) {
            for (String leftover : OWN) {
                DataRemoval.deleteTree(home.live().resolve(leftover));
            }
            home.rename(target, home.live());
        }
        mustBeAtHome();
        relink(home.live());
    }

    /** Never touches the usual directory. Data that was copied from the shelf links here too. */
    void deleteUnlessUsedBy(Path data) throws IOException {
        if (shelved() && of(data).filter(other -> other.target.equals(target)).isEmpty()) {
            DataRemoval.deleteTree(target);
            home.removeIfEmpty();
        }
    }

    private void mustBeAtHome() throws IOException {
        if (!Files.isDirectory(home.live().resolve(STATUS))) {
            throw new IOException("the WAL isn't in " + target + ": is its volume mounted?");
        }
    }

    private void relink(Path to) throws IOException {
        Path fresh = link.resolveSibling(KumkiFile.NEW_LINK.text());
        Files.deleteIfExists(fresh);
        AtomicFiles.rename(Files.createSymbolicLink(fresh, to), link);
    }
}
