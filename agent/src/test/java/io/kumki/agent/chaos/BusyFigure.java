package io.kumki.agent.chaos;

import java.util.Arrays;
import java.util.Locale;

/** What a {@link BusyTrial} measures. docs/dev/chaos.md defines each figure. */
enum BusyFigure {
    NO_WRITES("No writes, s"),
    ESTIMATE("Estimate, s"),
    COMMITS_WAIT("Commits wait, s"),
    PROTECTED("Protected, s"),
    REJOINED("Rejoined, s"),
    THROUGHPUT("Throughput, %"),
    WAL_AFTER("WAL in the first 15 s, MB"),
    ARCHIVE_GAP("Archive gap, s"),
    MISSING_SEGMENTS("Missing segments"),
    WAL("WAL since the checkpoint, MB"),
    WAL_FILES("Successor's pg_wal, MB"),
    DATA("Data, MB"),
    WAL_RATE("WAL, MB/s"),
    LOAD("Load"),
    // the following ones are added up
    REWOUND("Rewound"),
    COPIED("Copied"),
    OTHER_DIVERGED("Other standby diverged"),
    REBOOTED("Rebooted"),
    LOST_ROWS("Lost rows"),
    STALE_ANSWERS("Stale answers");

    final String title;

    BusyFigure(String title) {
        this.title = title;
    }

    /** The sum of a count, and otherwise the median and the range. */
    String summarize(double[] values) {
        if (values.length == 0) {
            return "";
        }
        if (compareTo(REWOUND) >= 0) {
            return Long.toString(Math.round(Arrays.stream(values).sum()));
        }
        double[] sorted = Arrays.stream(values).sorted().toArray();
        int last = sorted.length - 1;
        double median = (sorted[last / 2] + sorted[sorted.length / 2]) / 2;
        return last == 0
                ? String.format(Locale.ROOT, "%.1f", median)
                : String.format(
                        Locale.ROOT, "%.1f (%.1f to %.1f)", median, sorted[0], sorted[last]);
    }
}
