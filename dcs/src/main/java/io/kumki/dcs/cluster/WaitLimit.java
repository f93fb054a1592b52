package io.kumki.dcs.cluster;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * How long a planned change waits for long transactions and for its candidate. Clients are served
 * meanwhile.
 *
 * @param givesUp whether the change is dropped after that time. Otherwise it goes ahead
 */
public record WaitLimit(Duration time, boolean givesUp) {

    public static final String MAX_WAIT = "max_wait";
    public static final String GIVE_UP = "give_up";

    /** Shorter than the 20 s for which Patroni's REST API awaits a switchover. */
    public static final WaitLimit DEFAULT = new WaitLimit(Duration.ofSeconds(15), false);

    public static final WaitLimit NONE = new WaitLimit(Duration.ZERO, false);

    private static final Duration LONGEST = Duration.ofHours(1);

    /**
     * Reads {@link #MAX_WAIT} and {@link #GIVE_UP}, and ignores all other fields.
     *
     * @param error makes the exception for a message that names the field, its value and the remedy
     */
    public static WaitLimit parse(Map<?, ?> fields, Function<String, RuntimeException> error) {
        return new WaitLimit(
                time(fields)
                        .orElseThrow(() ->
                                error.apply(
                                        "%s is \"%s\", but must be a time from 0 to 1h, such as 30 or 5min"
                                                .formatted(MAX_WAIT, fields.get(MAX_WAIT)))),
                givesUp(fields)
                        .orElseThrow(() ->
                                error.apply(
                                        "%s is \"%s\", but must be true or false"
                                                .formatted(GIVE_UP, fields.get(GIVE_UP)))));
    }

    /** Reads a request in etcd. A value that was damaged by hand counts as missing. */
    public static WaitLimit stored(Map<?, ?> fields) {
        return new WaitLimit(time(fields).orElse(DEFAULT.time), givesUp(fields).orElse(false));
    }

    private static Optional<Duration> time(Map<?, ?> fields) {
        Object given = fields.get(MAX_WAIT);
        return given == null
                ? Optional.of(DEFAULT.time)
                : LenientValues.seconds(given)
                        .filter(time -> !time.isNegative() && time.compareTo(LONGEST) <= 0);
    }

    private static Optional<Boolean> givesUp(Map<?, ?> fields) {
        Object given = fields.get(GIVE_UP);
        return given == null ? Optional.of(false) : LenientValues.bool(given);
    }

    /**
     * Only what differs from the default, because Patroni refuses unknown fields in some requests.
     */
    public SortedMap<String, String> fields() {
        SortedMap<String, String> fields = new TreeMap<>();
        if (!time.equals(DEFAULT.time)) {
            fields.put(MAX_WAIT, Long.toString(time.toSeconds()));
        }
        if (givesUp) {
            fields.put(GIVE_UP, "true");
        }
        return fields;
    }
}
