package io.kumki.dcs.cluster;

import java.time.Duration;
import java.util.Optional;

/**
 * The free space on the volumes that a server writes to.
 *
 * @param data the volume of the data directory; empty if it isn't known
 * @param wal the WAL volume, which may be the same one
 * @param archiverStuck the WAL segment that the archiver fails to archive. The WAL volume fills up
 *     until it succeeds
 */
public record Volumes(Optional<Volume> data, Optional<Volume> wal, Optional<String> archiverStuck) {

    /** For a server whose archiver works or is off. */
    public Volumes(Optional<Volume> data, Optional<Volume> wal) {
        this(data, wal, Optional.empty());
    }

    public Volumes withArchiverStuck(Optional<String> segment) {
        return new Volumes(data, wal, segment);
    }

    public static final Volumes UNKNOWN = new Volumes(Optional.empty(), Optional.empty());

    /**
     * @param freeBytes what the server's user may still write
     * @param totalBytes the volume's size
     * @param fullIn the time until it is full at the recent rate; empty if it isn't filling up
     */
    public record Volume(long freeBytes, long totalBytes, Optional<Duration> fullIn) {

        /** A volume that isn't filling up. */
        public Volume(long freeBytes, long totalBytes) {
            this(freeBytes, totalBytes, Optional.empty());
        }

        /** Rounds the free bytes down to three significant binary digits. */
        private Volume coarse() {
            long step = Math.max(1, Long.highestOneBit(Math.max(1, freeBytes)) >> 2);
            return new Volume(freeBytes / step * step, totalBytes);
        }
    }

    /** Rounded, so that the member key isn't rewritten for every small change. */
    public Volumes coarse() {
        return new Volumes(data.map(Volume::coarse), wal.map(Volume::coarse), archiverStuck);
    }

    public boolean known() {
        return data.isPresent() || wal.isPresent();
    }
}
