package io.kumki.restapi;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The state of a member's scheduled dumps.
 *
 * @param responsible false while it leaves them to another member
 * @param lastSuccess when its last complete set began
 * @param overdue whether it has completed none for two intervals
 * @param error of the last attempt
 */
public record DumpStatus(
        boolean responsible,
        Optional<Instant> lastSuccess,
        boolean overdue,
        boolean nothingMatches,
        Optional<String> error) {
    /** Without the error's text: it names databases, and reading needs no login. */
    public Map<String, Object> toDocument() {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("responsible", responsible);
        lastSuccess.ifPresent(time -> document.put("last_success", time.toString()));
        document.put("overdue", overdue);
        document.put("nothing_matches", nothingMatches);
        document.put("failing", error.isPresent());
        return document;
    }
}
