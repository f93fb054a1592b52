package io.kumki.agent.postgres.rejoin.diverged;

import io.kumki.agent.postgres.files.SegmentFile;
import io.kumki.agent.postgres.files.WalScan;
import io.kumki.agent.postgres.files.WalSegment;
import io.kumki.dcs.cluster.Lsn;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A stopped server's WAL from a fork on. Calls block.
 *
 * @param knownEnd the control file shows that the WAL reaches at least this position
 */
record WalTail(Fork.Line line, Lsn fork, Lsn knownEnd, int pageBytes, long segmentBytes) {

    /**
     * What the records say.
     *
     * @param readLsn the end of the last valid record
     * @param complete false if a segment is missing or damaged, so that there may be more commits
     */
    record Content(long commits, Lsn readLsn, boolean complete) {}

    /** The names of its segments in order, including those that {@code wal} has lost. */
    List<String> segments(Path wal) throws IOException {
        List<String> names = new ArrayList<>();
        for (long at = fork.bytes() / segmentBytes * segmentBytes; ; at += segmentBytes) {
            String name =
                    WalSegment.along(line.history(), line.timeline(), new Lsn(at), segmentBytes)
                            .name();
            if (at >= knownEnd.bytes() && !SegmentFile.isWritten(wal.resolve(name))) {
                return names;
            }
            names.add(name);
        }
    }

    /** Reads the segments in a directory, up to the first record that isn't valid. */
    Content read(Path directory) throws IOException {
        WalScan.Source source =
                new WalScan.Source(
                        directory, pageBytes, segmentBytes, line.timeline(), line.history());
        try (WalScan scan = new WalScan(source, new Lsn(Long.MAX_VALUE))) {
            Lsn at = fork;
            while (scan.next(at) instanceof WalScan.Step.Valid(Lsn next)) {
                at = next;
            }
            return new Content(scan.commits(), at, at.compareTo(knownEnd) >= 0);
        }
    }

    /** The same WAL always gets the same name, so a repeated rewind keeps it once. */
    String name() {
        return ("timeline-" + line.timeline() + "_" + fork + "_" + knownEnd).replace('/', '-');
    }

    String summary(Content content) {
        return "diverged WAL with "
                + (content.complete() ? "" : "at least ")
                + content.commits()
                + (content.commits() == 1 ? " commit" : " commits")
                + " that the cluster lacks, from "
                + fork
                + " on timeline "
                + line.timeline();
    }
}
