package io.kumki.agent.postgres.rejoin.data;

import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.programs.Cancellation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/**
 * The data that a copy or a rewind is about to discard. Such work can take hours. Meanwhile an
 * operator may start the server or turn on maintenance mode, so the data is checked right before it
 * is changed.
 */
public final class IdleData {

    /** The data must stay as it is, so no other replica method may run either. */
    public static final class KeptException extends IOException {
        private static final long serialVersionUID = 1L;

        private KeptException(Path directory, String why) {
            super("the data in " + directory + " stays as it is, because " + why);
        }
    }

    private static final String STARTED = "a server was started there in the meantime";

    private final Path dataDir;
    private final byte[] control;
    private final Cancellation cancellation;

    /** Call it as soon as the server has stopped. */
    public IdleData(Path dataDir, Cancellation cancellation) throws IOException {
        this.dataDir = dataDir;
        this.control = control(dataDir);
        this.cancellation = cancellation;
    }

    /**
     * @throws KeptException if a server runs in the data directory, or if intact data there must
     *     not be discarded
     */
    public void mustBeDispensable() throws IOException {
        mustBeStopped(dataDir);
        if (UnfinishedMarker.isWhole(dataDir)) {
            mustBeDispensableAt(dataDir);
        }
    }

    /** The same for intact data that was renamed to {@code directory}. */
    public void mustBeDispensableAt(Path directory) throws IOException {
        mustBeStopped(directory);
        if (!Arrays.equals(control(directory), control)) {
            throw new KeptException(directory, STARTED);
        }
        Optional<String> barred = cancellation.lostGround();
        if (barred.isPresent()) {
            throw new KeptException(dataDir, barred.get());
        }
    }

    private static void mustBeStopped(Path directory) throws KeptException {
        if (PostmasterPid.runsIn(directory)) {
            throw new KeptException(directory, STARTED);
        }
    }

    /** Every start of a server rewrites the control file. Empty if there is none. */
    private static byte[] control(Path directory) throws IOException {
        try {
            return Files.readAllBytes(directory.resolve("global").resolve("pg_control"));
        } catch (NoSuchFileException _) {
            return new byte[0];
        }
    }
}
