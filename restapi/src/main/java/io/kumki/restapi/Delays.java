package io.kumki.restapi;

import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a member's backlogs cost.
 *
 * @param archiveBacklog how long the oldest segment has waited for the archiver
 * @param forCheckpoint a change of the synchronous standbys that waits for a checkpoint
 * @param estimates on the leader, by event: how long it would stop writes now
 * @param replay on the leader, by standby: how long it must replay before a promotion
 */
public record Delays(
        Duration archiveBacklog,
        Optional<String> forCheckpoint,
        SortedMap<String, Duration> estimates,
        SortedMap<String, Duration> replay) {

    public static final Delays NONE =
            new Delays(Duration.ZERO, Optional.empty(), new TreeMap<>(), new TreeMap<>());

    public Delays {
        estimates = Collections.unmodifiableSortedMap(new TreeMap<>(estimates));
        replay = Collections.unmodifiableSortedMap(new TreeMap<>(replay));
    }

    /** Rounded to a tenth. */
    public static double seconds(Duration time) {
        return Math.round(time.toMillis() / 100.0) / 10.0;
    }
}
