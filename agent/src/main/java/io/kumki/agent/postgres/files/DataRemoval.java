package io.kumki.agent.postgres.files;

import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes a data directory together with what the cluster has behind its links: its WAL and its
 * tablespaces, and nothing else that is there. Never call it while a server runs there.
 *
 * <p>A directory that can't be removed itself, since it is a mount point or its parent isn't ours,
 * is left behind empty, which is sufficient.
 */
public final class DataRemoval {

    /** Created by mkfs at the top of a volume. The agent and PostgreSQL's programs ignore it. */
    private static final String LOST_AND_FOUND = "lost+found";

    private static final Logger LOG = LoggerFactory.getLogger(DataRemoval.class);

    private DataRemoval() {}

    /**
     * Removes the data directory; one that is a symbolic link stays, and what it leads to is
     * emptied.
     */
    public static void remove(Path dataDir) throws IOException {
        LOG.atInfo().addKeyValue("directory", dataDir).log("removing data directory");
        clear(dataDir);
        Files.deleteIfExists(dataDir.resolve(KumkiFile.UNFINISHED.text()));
        if (!Files.isSymbolicLink(dataDir)) {
            removeIfPossible(dataDir);
        }
    }

    /**
     * Removes what is in the data directory and behind its links, but not the marker of unfinished
     * work. The control file goes first: without it no server starts from what may be left.
     */
    public static void clear(Path dataDir) throws IOException {
        Files.deleteIfExists(dataDir.resolve("global").resolve("pg_control"));
        ClusterLinks links = ClusterLinks.of(dataDir);
        List<Path> outside = new ArrayList<>();
        for (Path location : links.tablespaces().values()) {
            outside.addAll(ClusterLinks.tablespaceEntries(dataDir, location));
            outside.add(location.resolve(KumkiFile.OWNER.text()));
        }
        if (links.wal().isPresent()) {
            outside.addAll(ClusterLinks.walEntries(links.wal().get()));
            outside.add(
                    links.wal()
                            .get()
                            .resolve(KumkiFile.OWNER.text())); // initdb requires an empty directory
        }
        for (Path entry : outside) {
            deleteTree(entry);
        }
        clearDirectory(dataDir, KumkiFile.UNFINISHED.text());
    }

    private static void clearDirectory(Path directory, @Nullable String kept) throws IOException {
        for (Path entry : ClusterLinks.entries(directory)) {
            if (!ClusterLinks.name(entry).equals(kept) && !isTheVolumes(entry)) {
                deleteTree(entry);
            }
        }
    }

    /** What a file system shows at the top of a volume, such as a read-only {@code .snapshot}. */
    public static boolean isTheVolumes(Path entry) {
        String name = ClusterLinks.name(entry);
        return name.equals(LOST_AND_FOUND)
                || name.startsWith(".")
                        && Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)
                        && !Files.isWritable(entry);
    }

    /** Deletes a tree; links are deleted, not followed. */
    public static void deleteTree(Path root) throws IOException {
        if (!Files.exists(root, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        Files.walkFileTree(
                root,
                new SimpleFileVisitor<>() {
                    @Override
                    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
                            throws IOException {
                        Files.delete(file);
                        return FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult postVisitDirectory(
                            Path directory, @Nullable IOException failure) throws IOException {
                        if (failure != null) {
                            throw failure;
                        }
                        Files.delete(directory);
                        return FileVisitResult.CONTINUE;
                    }
                });
    }

    private static void removeIfPossible(Path directory) {
        try {
            Files.deleteIfExists(directory);
        } catch (DirectoryNotEmptyException e) {
            LOG.atDebug().addKeyValue("directory", directory).log("a volume's own entries stay");
        } catch (FileSystemException e) {
            LOG.atInfo()
                    .addKeyValue("directory", directory)
                    .addKeyValue("error", e.toString())
                    .log("directory is emptied but can't be removed itself");
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }
}
