package io.kumki.agent.postgres.rejoin.data;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.CoveredServerMarker;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.files.KumkiFile;
import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Sets aside the data of an interrupted creation. It is renamed to {@code DATADIR.failed}, or
 * removed where that is impossible and it is certain that nothing else is there. Data that was set
 * aside is never removed, because an operator may use it. Never call this class while a server runs
 * in the data directory.
 */
public final class SetAside {

    private static final String SUFFIX = KumkiFile.FAILED.text();

    /** Without a limit, an agent that is restarted after each failure would fill the disk. */
    private static final int KEPT_ATTEMPTS = 3;

    /** More directories than an operator would keep. */
    private static final int NAMES = 1000;

    private SetAside() {}

    /**
     * Like {@link #orRemove}, but also removes the data if enough attempts are kept already. Only
     * for a creation by the running agent, because an operator may have used an earlier agent's.
     */
    public static String currentAttempt(Path dataDir, WorkPlace place) throws IOException {
        if (Files.exists(dataDir)
                && !CoveredServerMarker.exists(dataDir)
                && enoughAreKept(dataDir.toRealPath())
                && place.madeAll(dataDir)) {
            String kept = name(dataDir.toRealPath(), 1) + "*";
            DataRemoval.remove(dataDir);
            return "the data of this attempt was removed, because "
                    + kept
                    + " already holds "
                    + KEPT_ATTEMPTS
                    + " attempts. Delete those that you don't need";
        }
        return orRemove(dataDir, Optional.of(place));
    }

    private static boolean enoughAreKept(Path directory) {
        return IntStream.rangeClosed(1, KEPT_ATTEMPTS)
                .allMatch(number -> Files.exists(name(directory, number)));
    }

    /**
     * @param place where the creation began, if that was noted
     * @return what became of it, for people
     * @throws IOException if it had to stay; the message says why and what to do
     */
    public static String orRemove(Path dataDir, Optional<WorkPlace> place) throws IOException {
        if (!Files.exists(dataDir)) {
            return "nothing was left";
        }
        if (CoveredServerMarker.exists(dataDir)
                || (place.isPresent() && place.get().now(dataDir) == WorkPlace.Now.OTHER)) {
            return dataDir + " stays as it is: the volume has changed since the work began";
        }
        boolean ours =
                place.isPresent()
                        ? place.get().madeAll(dataDir)
                        : WorkPlace.systemIdentifier(dataDir).isEmpty();
        try {
            return move(dataDir) + " holds what was there";
        } catch (IOException e) {
            if (!ours) {
                throw new IOException(
                        dataDir
                                + " can't be set aside, and it isn't emptied, since it may hold another"
                                + " cluster than the one whose creation was interrupted: empty it yourself if"
                                + " it isn't needed ("
                                + e
                                + ")",
                        e);
            }
            try {
                DataRemoval.remove(dataDir);
            } catch (IOException alsoFailed) {
                alsoFailed.addSuppressed(e);
                throw alsoFailed;
            }
            return dataDir + " was emptied, since it can't be set aside: " + e;
        }
    }

    /**
     * Includes the targets of its links, so that the data stays complete. The directory itself is
     * renamed last, so that the next agent finishes the work after a crash.
     */
    private static Path move(Path dataDir) throws IOException {
        Path real = dataDir.toRealPath();
        ClusterLinks links = ClusterLinks.of(real);
        Path aside = free(real);
        mustBeRenamable(real, aside);
        if (links.wal().isPresent()) {
            Path wal = links.wal().get();
            relink(real.resolve("pg_wal"), AtomicFiles.renameWithoutFlush(wal, free(wal)));
        }
        for (Map.Entry<Path, Path> link : links.tablespaces().entrySet()) {
            Path away = Files.createDirectory(free(link.getValue().resolve("kumki")));
            for (Path entry : ClusterLinks.tablespaceEntries(real, link.getValue())) {
                Files.move(entry, away.resolve(entry.getFileName()));
            }
            relink(link.getKey(), away);
        }
        Set<PosixFilePermission> mode = Files.getPosixFilePermissions(real);
        AtomicFiles.renameWithoutFlush(real, aside);
        if (Files.isSymbolicLink(dataDir)) {
            Files.createDirectory(real, PosixFilePermissions.asFileAttribute(mode));
        }
        return aside;
    }

    /** Checked first, so that the links of a directory that must stay aren't changed. */
    private static void mustBeRenamable(Path directory, Path target) throws IOException {
        if (MountPoints.includes(directory)) {
            throw new IOException(directory + " is a mount point");
        }
        Files.delete(Files.createDirectory(target));
    }

    private static void relink(Path link, Path target) throws IOException {
        Files.delete(link);
        Files.createSymbolicLink(link, target);
    }

    private static Path name(Path directory, int number) {
        return directory.resolveSibling(
                directory.getFileName() + SUFFIX + (number == 1 ? "" : "-" + number));
    }

    /** The next name that is free, or whose directory is empty. */
    private static Path free(Path directory) throws IOException {
        for (int number = 1; number < NAMES; number++) {
            Path aside = name(directory, number);
            if (Files.isDirectory(aside, LinkOption.NOFOLLOW_LINKS)
                    && ClusterLinks.entries(aside).isEmpty()) {
                Files.delete(aside);
            }
            if (!Files.exists(aside, LinkOption.NOFOLLOW_LINKS)) {
                return aside;
            }
        }
        throw new FileAlreadyExistsException(directory + SUFFIX + "-" + NAMES);
    }
}
