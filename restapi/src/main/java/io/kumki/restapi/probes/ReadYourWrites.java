package io.kumki.restapi.probes;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Query;
import io.kumki.restapi.http.Refusal;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The parameters {@code ?min_lsn=0/5A3F1C8&timeout=200ms} of a health check.
 *
 * @param position the position that this node must have replayed
 * @param limit how long to wait for it
 */
public record ReadYourWrites(Lsn position, Duration limit) {

    /**
     * Far above the usual lag. Instead of waiting longer, a client should read from the primary.
     */
    static final Duration USUAL = Duration.ofSeconds(1);

    /** Equal to the idle timeout of connections. */
    static final Duration LONGEST = Duration.ofSeconds(10);

    private static final Pattern LIMIT = Pattern.compile("(\\d{1,6})(ms|s)");

    /**
     * Whether a query may have {@code min_lsn}. This runs for every probe, so it doesn't parse the
     * query.
     */
    public static boolean asked(String query) {
        return query.contains("min_lsn")
                || query.indexOf('%') >= 0 && Query.names(query, "min_lsn");
    }

    /**
     * @param query the raw query, so that a parameter without a value is noticed
     * @return empty if the query has no {@code min_lsn}
     * @throws Refusal 400, if a value can't be used
     */
    public static Optional<ReadYourWrites> parse(String query) {
        Query parameters = Query.parse(query);
        Optional<String> position = parameters.get("min_lsn");
        if (position.isEmpty()) {
            if (Query.names(query, "min_lsn")) {
                throw badPosition("");
            }
            return Optional.empty();
        }
        return Optional.of(
                new ReadYourWrites(
                        position(position.get()),
                        parameters.get("timeout").map(ReadYourWrites::limit).orElse(USUAL)));
    }

    private static Lsn position(String text) {
        try {
            return Lsn.parse(text);
        } catch (IllegalArgumentException e) {
            throw badPosition(text);
        }
    }

    private static Refusal badPosition(String text) {
        return Refusal.text(
                400,
                "min_lsn=\""
                        + Answer.shown(text)
                        + "\" isn't a WAL position: it must be two hexadecimal numbers"
                        + " separated by a slash, such as 16/B374D848 from"
                        + " pg_current_wal_flush_lsn()");
    }

    private static Duration limit(String text) {
        Matcher matcher = LIMIT.matcher(text);
        if (matcher.matches()) {
            long number = Long.parseLong(matcher.group(1));
            Duration limit =
                    matcher.group(2).equals("s")
                            ? Duration.ofSeconds(number)
                            : Duration.ofMillis(number);
            if (limit.compareTo(LONGEST) <= 0) {
                return limit;
            }
        }
        throw Refusal.text(
                400,
                "timeout=\""
                        + Answer.shown(text)
                        + "\" can't be used: it must be a whole number with the unit ms or s, from"
                        + " 0ms to "
                        + LONGEST.toSeconds()
                        + "s, such as 200ms");
    }
}
