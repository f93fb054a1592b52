package io.kumki.common.machine;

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

    private static final ZoneId LOCAL_ZONE = ZoneId.systemDefault();

    private JavaDefaults() {}

    /** Call it first in {@code main}. */
    public static void install() {
        TimeZone.setDefault(TimeZone.getTimeZone("UTC"));
        Locale.setDefault(Locale.ENGLISH);
    }

    /** The zone that the program was started in, for times that people read or enter. */
    public static ZoneId localZone() {
        return LOCAL_ZONE;
    }
}
