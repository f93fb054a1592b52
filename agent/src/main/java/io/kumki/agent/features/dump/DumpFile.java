package io.kumki.agent.features.dump;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a complete dump, such as {@code shop.20261228T050000Z.1a2b3c4d.dump}.
 *
 * @param database {@link #ROLES} for the roles
 * @param time when the dump began
 * @param origin derived from the system identifier, so that clusters can share a directory
 */
record DumpFile(String database, Instant time, String origin) {
    /** No database has this name. */
    static final String ROLES = "";

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmssX", Locale.ROOT).withZone(ZoneOffset.UTC);
    private static final Pattern NAME =
            Pattern.compile("([^.]+)\\.(\\d{8}T\\d{6}Z)\\.([0-9a-f]{8})\\.(dump|sql)");

    DumpFile {
        time = time.truncatedTo(ChronoUnit.SECONDS);
    }

    static String originOf(String systemIdentifier) {
        return HexFormat.of().toHexDigits(systemIdentifier.hashCode());
    }

    /** Empty for a name that the agent wouldn't write. */
    static Optional<DumpFile> parse(String name) {
        Matcher parts = NAME.matcher(name);
        if (!parts.matches()) {
            return Optional.empty();
        }
        try {
            String database =
                    parts.group(4).equals("sql")
                            ? ROLES
                            : URLDecoder.decode(parts.group(1), StandardCharsets.UTF_8);
            return Optional.of(
                            new DumpFile(
                                    database,
                                    TIME.parse(parts.group(2), Instant::from),
                                    parts.group(3)))
                    .filter(file -> file.name().equals(name));
        } catch (DateTimeParseException | IllegalArgumentException _) {
            return Optional.empty();
        }
    }

    String name() {
        String middle = "." + TIME.format(time) + "." + origin;
        String escaped =
                URLEncoder.encode(database, StandardCharsets.UTF_8)
                        .replace(".", "%2E")
                        .replace("*", "%2A")
                        .replaceFirst("^-", "%2D");
        return database.equals(ROLES) ? "roles" + middle + ".sql" : escaped + middle + ".dump";
    }

    boolean sameSeries(DumpFile other) {
        return database.equals(other.database) && origin.equals(other.origin);
    }
}
