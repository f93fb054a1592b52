package io.kumki.dcs.cluster;

import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** Sizes and counts for people. */
public final class Amounts {

    private static final List<String> UNITS = List.of("kB", "MB", "GB", "TB", "PB", "EB");

    private Amounts() {}

    /** With PostgreSQL's units: a kB has 1024 bytes. */
    public static String bytes(long bytes) {
        if (bytes < 1024) {
            return count(bytes, "byte");
        }
        int power = (Long.SIZE - 1 - Long.numberOfLeadingZeros(bytes)) / 10;
        return String.format(
                Locale.ROOT, "%.1f %s", bytes / Math.pow(1024, power), UNITS.get(power - 1));
    }

    /** Such as {@code 1 shard} and {@code 2 shards}. */
    public static String count(long number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }

    /** Rounded down to one unit, such as {@code 90 seconds} and {@code 3 days}. */
    public static String time(Duration time) {
        if (time.toMinutes() < 2) {
            return count(Math.max(0, time.toSeconds()), "second");
        }
        if (time.toHours() < 2) {
            return count(time.toMinutes(), "minute");
        }
        return time.toDays() < 2 ? count(time.toHours(), "hour") : count(time.toDays(), "day");
    }
}
