package io.kumki.ha.model;

import java.time.Duration;

/**
 * A running primary can't commit.
 *
 * @param text what was seen, such as "its disk has completed no write"
 * @param age how long that has been seen without a break
 */
public record Stall(Cause cause, String text, Duration age) {

    /** Why it can't. */
    public enum Cause {
        /** The server answers no query. */
        SILENT,
        /** A process waits for the disk, and nothing advances. */
        DISK_HANGS,
        /** A volume is read-only, or gives I/O errors. */
        STORAGE_FAILS,
        /** The machine refuses it the processes, memory or files for a new session. */
        NO_SESSIONS,
        /** A volume has no room. Only writes that need none succeed. */
        FULL
    }

    /** Whether the open sessions still work, so that the server can be stopped without a loss. */
    public boolean allowsCleanStop() {
        return cause == Cause.NO_SESSIONS || cause == Cause.FULL;
    }

    /** Whether every new client fails to write. */
    public boolean blocksWrites() {
        return cause != Cause.FULL;
    }

    /** For messages. */
    public String described() {
        return cause == Cause.SILENT
                ? "the server runs and hasn't answered for " + age.toSeconds() + " s"
                : "the server has had trouble writing for "
                        + age.toSeconds()
                        + " s, because "
                        + text;
    }
}
