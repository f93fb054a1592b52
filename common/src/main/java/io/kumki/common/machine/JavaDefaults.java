package io.kumki.common.machine;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Locale;
import java.util.TimeZone;

/**
 * Makes Java's default time zone UTC, and its default language English.
 *
 * <p>pgjdbc sends the default zone at each login, and no option overrides it. A server that lacks
 * the zone's name refuses the login. The default language would translate the driver's messages,
 * and could put other digits into SQL and configuration files.
 */
public final class JavaDefaults {

    private static final TimeZone LOCAL_ZONE = TimeZone.getDefault();

    private JavaDefaults() {}

    /** Call it first in {@code main}. */
    public static void install() {
        TimeZone.setDefault(TimeZone.getTimeZone("UTC"));
        Locale.setDefault(Locale.ENGLISH);
    }

    /** The zone that the program was started in, for times that people read or enter. */
    public static ZoneId localZone() {
        return LOCAL_ZONE.toZoneId();
    }

    /**
     * The system's clock in the {@linkplain #localZone local zone}. It loads the database of zones
     * only when needed, because most commands of kumkictl show no time.
     */
    public static Clock localClock() {
        return new Clock() {
            @Override
            public Instant instant() {
                return Instant.now();
            }

            @Override
            public ZoneId getZone() {
                return localZone();
            }

            @Override
            public Clock withZone(ZoneId zone) {
                return Clock.system(zone);
            }
        };
    }
}
