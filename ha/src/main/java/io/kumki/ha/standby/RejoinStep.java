package io.kumki.ha.standby;

import java.time.Duration;

/** The steps by which a member rejoins, cheapest first, each with its time limit. */
public enum RejoinStep {
    FOLLOW(1, "follow the leader with the data as it is", "as long as the start needs"),
    RESTART(2, "restart once", "at most primary_start_timeout"),
    REWIND(
            3,
            "pg_rewind",
            "at most "
                    + text(Limits.REWIND_DRY_RUN)
                    + " for the dry run and "
                    + text(Limits.REWIND_COPY)
                    + " to copy"),
    CLONE(4, "new base backup", "at most " + text(Limits.COPY) + " for each replica method");

    /** Time limits of work on the data directory. */
    public static final class Limits {

        /** Reads the local WAL since the fork and lists the source's files. */
        public static final Duration REWIND_DRY_RUN = Duration.ofMinutes(30);

        /** Copies what changed since; a copy that takes longer is better made by a clone. */
        public static final Duration REWIND_COPY = Duration.ofHours(4);

        /**
         * Copies of many terabytes take days; more than a week is no progress. {@code reinit
         * --force} ends one at once.
         */
        public static final Duration COPY = Duration.ofDays(7);

        /** Replays all since the last checkpoint; as long as a start may take, and then some. */
        public static final Duration CRASH_RECOVERY = Duration.ofHours(1);

        private Limits() {}
    }

    private final int number;
    private final String title;
    private final String limit;

    RejoinStep(int number, String title, String limit) {
        this.number = number;
        this.title = title;
        this.limit = limit;
    }

    /** The reason of a decision: why the step was chosen, and its time limit. */
    String because(String why) {
        return "%s. This is step %d of %d to rejoin (%s), which takes %s"
                .formatted(why, number, values().length, title, limit);
    }

    static String text(Duration limit) {
        if (limit.toDays() > 0) {
            return limit.toDays() + " days";
        }
        return limit.toHours() > 0 ? limit.toHours() + " h" : limit.toMinutes() + " min";
    }
}
