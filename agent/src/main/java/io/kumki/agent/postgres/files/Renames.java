package io.kumki.agent.postgres.files;

import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;

/** What a procedure needs to exchange a whole directory by renaming it. */
public final class Renames {
    /** Linux follows at most this many links in one path. */
    private static final int MOST_LINKS = 40;

    private Renames() {}

    /** The real directory. Also works between two renames, when a link to it has no target. */
    public static Path behindLinks(Path dataDir) throws IOException {
        Path live = dataDir.toAbsolutePath().normalize();
        for (int links = 0; links < MOST_LINKS && Files.isSymbolicLink(live); links++) {
            live = live.resolveSibling(Files.readSymbolicLink(live));
        }
        Path parent = live.resolveSibling(".");
        if (Files.isDirectory(parent)) {
            live = parent.toRealPath().resolve(ClusterLinks.name(live));
        }
        return live;
    }

    /** Fails with the remedy unless the directory can be moved within its parent. */
    public static void mustBePossible(Path live) throws IOException {
        if (!Files.isDirectory(live)) {
            return;
        }
        // a rename also detects a bind mount of the same file system
        Path probe = Files.write(live.resolve(".kumki-probe"), new byte[0]);
        try {
            Files.delete(
                    AtomicFiles.renameWithoutFlush(
                            probe, live.resolveSibling(live.getFileName() + ".kumki-probe")));
        } catch (AtomicMoveNotSupportedException e) {
            throw new IOException(
                    live
                            + " is a mount point, so the old data can't be kept beside it; move the data to a directory below the mount point",
                    e);
        } catch (FileSystemException e) {
            throw new IOException(
                    "the old data can't be kept beside "
                            + live
                            + "; let the agent's user write to "
                            + live.getParent(),
                    e);
        } finally {
            Files.deleteIfExists(probe);
        }
    }
}
