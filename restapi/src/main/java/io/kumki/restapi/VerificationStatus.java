package io.kumki.restapi;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One member's test restores. Any member may have run one, so the newest of all members counts.
 *
 * @param interval of the schedule, if there is one
 * @param last with any outcome
 * @param lastVerdict the last one that passed or failed
 * @param step what the running one is doing
 */
public record VerificationStatus(
        Optional<Duration> interval,
        Optional<Verification> last,
        Optional<Verification> lastVerdict,
        Optional<String> step) {

    public static final VerificationStatus NONE =
            new VerificationStatus(
                    Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());

    /** Only times and outcomes, because reading needs no login. */
    public Map<String, Object> toOpenDocument() {
        Map<String, Object> document = new LinkedHashMap<>();
        interval.ifPresent(planned -> document.put("interval_seconds", planned.toSeconds()));
        last.ifPresent(one -> document.put("last", summary(one)));
        lastVerdict.ifPresent(one -> document.put("last_verdict", summary(one)));
        return document;
    }

    private static Map<String, Object> summary(Verification verification) {
        Map<String, Object> fields = verification.toDocument();
        fields.keySet().retainAll(List.of("ended", "outcome"));
        return fields;
    }
}
