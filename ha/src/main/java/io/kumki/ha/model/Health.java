package io.kumki.ha.model;

import io.kumki.dcs.cluster.LineRecord;
import io.kumki.dcs.cluster.Volumes;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * What is known about the server's storage and machine.
 *
 * @param volumes the room it has
 * @param ended the cause of the crash while the server is down; empty if none was found
 * @param stall why the running primary can't commit; a server that doesn't answer isn't shown here
 * @param damagedWal what the last attempt at a promotion has found
 * @param redoBytes the WAL that a primary's crash recovery would replay
 * @param archiveBacklog how long the oldest segment has waited for the archiver
 * @param survivor of the last {@code kumkictl survive}, as the archive shows
 * @param standbyCrashes describes a standby that keeps crashing
 * @param unfit why this standby couldn't do all of a leader's job
 * @param damaged whether PostgreSQL has found damaged pages. {@code unfit} then says so
 * @param divergedWal a sentence for each piece of diverged WAL that this member keeps
 */
@RecordBuilder
public record Health(
        Volumes volumes,
        Optional<Cause> ended,
        Optional<Stall> stall,
        Optional<DamagedWal> damagedWal,
        long redoBytes,
        Duration archiveBacklog,
        Optional<LineRecord.Survivor> survivor,
        Optional<String> standbyCrashes,
        Optional<String> unfit,
        boolean damaged,
        List<String> divergedWal)
        implements HealthBuilder.With {

    public Health {
        divergedWal = List.copyOf(divergedWal);
    }

    /** Without a stall, damaged WAL or any backlog. */
    public Health(Volumes volumes, Optional<Cause> ended) {
        this(
                volumes,
                ended,
                Optional.empty(),
                Optional.empty(),
                0,
                Duration.ZERO,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                false,
                List.of());
    }

    /** Nothing is known. */
    public static final Health UNKNOWN = new Health(Volumes.UNKNOWN, Optional.empty());

    /**
     * The minimum free space: two segments of the usual size. A promotion begins a new segment, and
     * so does the end of recovery.
     */
    static final long NEEDED_BYTES = 32L << 20;

    private static final long MB = 1L << 20;

    /**
     * Why a server ended.
     *
     * @param kind what can be done about it
     * @param text a description, such as PostgreSQL's last log message
     */
    public record Cause(Kind kind, String text) {

        /** What can be done about it. */
        public enum Kind {
            /** The volume or a quota is full. Free space fixes it. */
            NO_ROOM,
            /** The storage doesn't do what it should: read-only, I/O errors. */
            STORAGE,
            /** Something else: it may be the data, a statement or the software. */
            OTHER
        }
    }

    /** What there is too little room for; empty if there is room or nothing is known. */
    public Optional<String> lacksRoom() {
        Optional<String> wal = volumes.wal().flatMap(volume -> lacks("WAL", volume));
        return wal.or(() -> volumes.data().flatMap(volume -> lacks("data", volume)));
    }

    private static Optional<String> lacks(String which, Volumes.Volume volume) {
        return volume.freeBytes() >= NEEDED_BYTES
                ? Optional.empty()
                : Optional.of(
                        String.format(
                                Locale.ROOT,
                                "its %s volume has %.1f MB free, and %d are needed",
                                which,
                                (double) volume.freeBytes() / MB,
                                NEEDED_BYTES / MB));
    }
}
