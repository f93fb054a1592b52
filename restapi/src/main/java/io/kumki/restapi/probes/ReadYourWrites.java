package io.kumki.restapi.probes;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Query;
import io.kumki.restapi.http.Refusal;
import java.time.Duration;
import java.util.Optional;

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
                        parameters
                                .get("timeout")
                                .map(text -> WaitParameter.parse("timeout", text))
                                .orElse(USUAL)));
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
}
