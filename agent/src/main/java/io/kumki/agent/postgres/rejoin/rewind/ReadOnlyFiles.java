package io.kumki.agent.postgres.rejoin.rewind;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.DataRemoval;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Makes read-only files writable while pg_rewind runs. It would fail halfway, and its dry run
 * doesn't notice them.
 */
final class ReadOnlyFiles implements AutoCloseable {

    private final List<Path> changed = new ArrayList<>();
    private final Predicate<Path> overwritten;

    /**
     * @param overwritten whether the source may have that file. pg_rewind only deletes the others
     */
    ReadOnlyFiles(Predicate<Path> overwritten) {
        this.overwritten = overwritten;
    }

    /**
     * @throws IOException if a file that pg_rewind would write stays read-only; the message names
     *     it
     */
    void makeWritable(Path dataDir) throws IOException {
        for (Path entry : ClusterLinks.entries(dataDir)) {
            if (!DataRemoval.isTheVolumes(entry)) {
                visit(entry);
            }
        }
    }

    private void visit(Path path) throws IOException {
        boolean directory = Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS);
        if ((directory || Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS))
                && !Files.isWritable(path)) {
            try {
                addWritePermission(path);
            } catch (IOException e) {
                if (directory || overwritten.test(path)) {
                    throw new IOException(
                            path
                                    + " can't be made writable, so nothing was changed. Give it to the agent's user, or move it out of the data directory",
                            e);
                }
            }
        }
        if (directory) {
            for (Path entry : ClusterLinks.entries(path)) {
                visit(entry);
            }
        }
    }

    private void addWritePermission(Path path) throws IOException {
        Set<PosixFilePermission> mode = Files.getPosixFilePermissions(path);
        if (!mode.add(PosixFilePermission.OWNER_WRITE)) {
            throw new IOException(path + " is writable only for another user");
        }
        Files.setPosixFilePermissions(path, mode);
        changed.add(path);
    }

    /** Makes those that still exist read-only again. */
    @Override
    public void close() throws IOException {
        for (Path path : changed) {
            if (Files.exists(path)) {
                Set<PosixFilePermission> mode = Files.getPosixFilePermissions(path);
                mode.remove(PosixFilePermission.OWNER_WRITE);
                Files.setPosixFilePermissions(path, mode);
            }
        }
    }
}
