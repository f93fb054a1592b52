package io.kumki.agent.features.backup.verify;

import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.agent.time.Deadline;
import io.kumki.dcs.cluster.Lsn;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/**
 * Finds out whether the archive keeps up with the primary. A replay can't show that, because it
 * also succeeds if archiving stopped long ago.
 *
 * @param lastSegment the archive's newest one when the verification began
 * @param written the primary's position at that time
 */
record ArchiveLag(String lastSegment, Lsn written, long segmentBytes) {

    /** As long as an archiver may work on one segment before it counts as stuck. */
    static final Duration PATIENCE = Duration.ofSeconds(90);

    private static final Duration PAUSE = Duration.ofSeconds(2);

    /** Reads the name of the archive's newest segment. */
    @FunctionalInterface
    interface Archive {
        String newest() throws IOException;
    }

    /** The complete segments that the archive lacked. */
    long segments() {
        long end = WalSegment.parse(lastSegment).start(segmentBytes) + segmentBytes;
        return Math.max(0, (written.bytes() - end) / segmentBytes);
    }

    /**
     * A fault if segments were due, and none arrives before the deadline. A busy archiver is always
     * a little behind. Blocks.
     */
    Optional<String> stall(Archive archive, Deadline deadline)
            throws IOException, InterruptedException {
        while (segments() > 0 && archive.newest().equals(lastSegment)) {
            if (deadline.passed()) {
                return Optional.of(
                        "archiving has stalled, so later commits can't be restored. The archive ends with %s, and lacks %d MB of the primary's WAL. Find the cause with kumkictl backup check"
                                .formatted(lastSegment, (segments() * segmentBytes) >> 20));
            }
            deadline.pause(PAUSE);
        }
        return Optional.empty();
    }
}
