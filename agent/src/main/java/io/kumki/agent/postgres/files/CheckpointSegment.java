package io.kumki.agent.postgres.files;

import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.LocalServer.ControlData;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Checks that a stopped standby's control file belongs to its data.
 *
 * <p>A running server reaches its data through its working directory, but writes {@code pg_control}
 * by the absolute path. If a volume is mounted over it, the volume gets that control file. Started
 * with it, the volume's data would skip all WAL before that checkpoint, without an error. A standby
 * always keeps the segment of its last checkpoint, and such a volume lacks it.
 */
public final class CheckpointSegment {

    /** The offset of {@code xlp_pageaddr} in a WAL page's header. */
    private static final int PAGE_ADDRESS = 8;

    private CheckpointSegment() {}

    /** Why the data must not be started; empty if nothing shows that. */
    public static Optional<String> missing(Path dataDir, ControlData control) throws IOException {
        boolean ofStandby =
                control.state() == ClusterState.IN_ARCHIVE_RECOVERY
                        || control.state() == ClusterState.SHUT_DOWN_IN_RECOVERY;
        // a backup gets its WAL from elsewhere
        boolean backup = control.backupLabel() || DataDirectories.restoredByHand(dataDir);
        if (!ofStandby || backup || has(dataDir, control.checkpointLsn().bytes())) {
            return Optional.empty();
        }
        return Optional.of(
                "pg_wal lacks the last checkpoint ("
                        + control.checkpointLsn()
                        + "), so pg_control may belong to other data. That happens if a volume is"
                        + " mounted over a running server. A start could silently lose rows. Make"
                        + " a new base backup with \"kumkictl reinit\", or put the WAL back if you"
                        + " removed it");
    }

    /** Reads the headers, because a recycled segment has a future name and old content. */
    private static boolean has(Path dataDir, long position) throws IOException {
        try (DirectoryStream<Path> segments =
                Files.newDirectoryStream(
                        dataDir.resolve("pg_wal"),
                        file -> WalSegment.isName(ClusterLinks.name(file)))) {
            for (Path segment : segments) {
                long size = Files.size(segment);
                if (size > 0
                        && mayHold(segment, position, size)
                        && startsAt(segment, position - position % size)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Whether the segment's name fits the position, on any timeline. */
    private static boolean mayHold(Path segment, long position, long size) {
        return WalSegment.parse(ClusterLinks.name(segment)).start(size)
                == position - position % size;
    }

    private static boolean startsAt(Path segment, long position) throws IOException {
        try (InputStream in = Files.newInputStream(segment)) {
            byte[] header = in.readNBytes(PAGE_ADDRESS + Long.BYTES);
            return header.length == PAGE_ADDRESS + Long.BYTES
                    && ByteBuffer.wrap(header).order(ByteOrder.nativeOrder()).getLong(PAGE_ADDRESS)
                            == position;
        }
    }
}
