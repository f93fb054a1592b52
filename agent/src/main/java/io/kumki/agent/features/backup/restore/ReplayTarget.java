package io.kumki.agent.features.backup.restore;

import io.kumki.agent.features.citus.RestorePoints;
import io.kumki.agent.postgres.rejoin.HistoryFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** Where a replay ends, in PostgreSQL's terms. */
public final class ReplayTarget {

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSSSSSxxx", Locale.ROOT)
                    .withZone(ZoneOffset.UTC);

    private ReplayTarget() {}

    /** The server's setting for a time, or for the Citus restore point of that time. */
    public static String setting(Instant target, boolean restorePoint) {
        return restorePoint
                ? "recovery_target_name=" + RestorePoints.name(target)
                : "recovery_target_time=" + TIME.format(target);
    }

    /**
     * PostgreSQL 12 also promotes if the WAL ends early, and then records a time in the year 2000.
     */
    public static void requireReached(Path data, int newTimeline) throws IOException {
        String reason =
                HistoryFile.read(data, newTimeline, "", ZoneOffset.UTC)
                        .entries()
                        .getLast()
                        .reason();
        if (!reason.matches("at restore point .*|(before|after) (?!2000-|1999-).*")) {
            throw new IOException("the archived WAL ends before the target");
        }
    }
}
