package io.kumki.agent.postgres.rejoin.rewind;

import io.kumki.agent.postgres.rejoin.data.ClusterLinks;
import io.kumki.agent.postgres.rejoin.data.DataRemoval;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Makes read-only files writable while pg_rewind runs. It would fail halfway, and its dry run
 * doesn't notice them.
 */
final class ReadOnlyFiles implements AutoCloseable {

    private final List<Path> changed = new ArrayList<>();

    /**
     * @throws IOException if a file stays read-only; the message names it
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
            String refusal =
                    path
                            + " can't be made writable, so nothing was changed. Give it to the agent's user, or move it out of the data directory";
            Set<PosixFilePermission> mode = Files.getPosixFilePermissions(path);
            if (!mode.add(PosixFilePermission.OWNER_WRITE)) {
                throw new IOException(refusal);
            }
            try {
                Files.setPosixFilePermissions(path, mode);
            } catch (IOException e) {
                throw new IOException(refusal, e);
            }
            changed.add(path);
        }
        if (directory) {
            for (Path entry : ClusterLinks.entries(path)) {
                visit(entry);
            }
        }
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
