package io.kumki.ha.model;

/** The purpose of a copy, which determines whether it may replace a complete data directory. */
public enum ClonePurpose {
    /** A standby cluster begins with it, so it may be a copy of any cluster. */
    CREATE,
    /** There is no data directory, or only a half-made one. One that appears meanwhile is kept. */
    FILL,
    /**
     * The data directory can't follow any more, and the configuration allows a copy instead. No
     * other standby streams, so the old data must stay until the copy is complete.
     */
    REPLACE_LAST_STANDBY,
    /** The same while another standby streams. */
    REPLACE,
    /**
     * The data could be rewound, but that would take longer. It stays until the copy is complete.
     */
    INSTEAD_OF_REWIND,
    /** An operator asked for it. */
    REINITIALIZE,
    /** The same while another standby has no data and none streams: the old data must stay. */
    REINITIALIZE_LAST_STANDBY;

    /** Whether an operator requested the copy. */
    public boolean requested() {
        return this == REINITIALIZE || this == REINITIALIZE_LAST_STANDBY;
    }

    public boolean replaces() {
        return this != CREATE && this != FILL;
    }

    /** Whether the old data may be removed before the copy, where there is no room for both. */
    public boolean oldMayGoFirst() {
        return this != REPLACE_LAST_STANDBY
                && this != INSTEAD_OF_REWIND
                && this != REINITIALIZE_LAST_STANDBY;
    }
}
