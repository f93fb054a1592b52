package io.kumki.ha.model;

/** Whether the local WAL is a prefix of the leader's. */
public sealed interface Divergence {

    /** The local WAL is part of the leader's history, so the server may follow unchanged. */
    record None(String reason) implements Divergence {}

    /**
     * The local WAL is part of the leader's history, but neither the leader nor the archive has the
     * next WAL, so the standby can't continue.
     */
    record Stranded(String reason) implements Divergence {}

    /**
     * The local WAL has left the leader's history, so the server must be rewound or cloned before
     * it may follow.
     *
     * @param unnoticed PostgreSQL wouldn't detect it, because it compares only timeline numbers and
     *     positions. Streaming would overwrite the local WAL and hide the divergence
     * @param beforeRecovery the leader's history has a recovery from the repository that the local
     *     one lacks
     */
    record Diverged(String reason, boolean unnoticed, boolean beforeRecovery)
            implements Divergence {

        public Diverged(String reason, boolean unnoticed) {
            this(reason, unnoticed, false);
        }

        /** A divergence by which PostgreSQL itself refuses to stream. */
        public Diverged(String reason) {
            this(reason, false);
        }
    }

    /**
     * The comparison failed, for example because the leader didn't answer. It is repeated with
     * growing pauses.
     *
     * @param times how often in a row
     * @param refused a server answered that this isn't allowed, so asking again changes nothing
     */
    record Unknown(String reason, int times, boolean refused) implements Divergence {
        public Unknown(String reason) {
            this(reason, 1, false);
        }

        public Unknown after(Divergence before) {
            return before instanceof Unknown again
                    ? new Unknown(reason, again.times() + 1, refused)
                    : this;
        }
    }

    /** The result as a sentence, for the log and for events. */
    default String text() {
        return switch (this) {
            case None(String reason) -> "the local WAL hasn't diverged (" + reason + ")";
            case Stranded(String reason) ->
                    "the WAL that this member needs is gone (" + reason + ")";
            case Diverged(String reason, _, _) -> "the local WAL has diverged (" + reason + ")";
            case Unknown(String reason, _, _) -> "the WAL couldn't be compared (" + reason + ")";
        };
    }
}
