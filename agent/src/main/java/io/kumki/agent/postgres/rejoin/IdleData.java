package io.kumki.agent.postgres.rejoin;

import io.kumki.agent.postgres.files.PostmasterPid;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * A data directory that no server uses. A copy can take hours, and an operator may start the server
 * meanwhile. Its data must not be replaced then, because it may have new commits.
 */
final class IdleData {

    /** A server runs or ran in the directory, so no replica method may continue. */
    static final class UsedException extends IOException {
        private static final long serialVersionUID = 1L;

        private UsedException(Path dataDir) {
            super(
                    "a server was started in "
                            + dataDir
                            + " after the copy was planned, so its data isn't replaced");
        }
    }

    private final Path dataDir;
    private final byte[] control;

    private IdleData(Path dataDir, byte[] control) {
        this.dataDir = dataDir;
        this.control = control;
    }

    /**
     * @throws UsedException if a server runs in the directory
     */
    static IdleData of(Path dataDir) throws IOException {
        mustBeStopped(dataDir);
        return new IdleData(dataDir, control(dataDir));
    }

    /**
     * @throws UsedException if a server runs in the directory, or has run since {@link #of}
     */
    void mustBeUnused() throws IOException {
        mustBeStopped(dataDir);
        byte[] now = control(dataDir);
        if (now.length > 0 && !Arrays.equals(now, control)) {
            throw new UsedException(dataDir);
        }
    }

    private static void mustBeStopped(Path dataDir) throws UsedException {
        if (PostmasterPid.read(dataDir).flatMap(file -> file.postmaster(dataDir)).isPresent()) {
            throw new UsedException(dataDir);
        }
    }

    /** Every start of a server rewrites the control file. Empty if there is none. */
    private static byte[] control(Path dataDir) throws IOException {
        try {
            return Files.readAllBytes(dataDir.resolve("global").resolve("pg_control"));
        } catch (NoSuchFileException _) {
            return new byte[0];
        }
    }
}
