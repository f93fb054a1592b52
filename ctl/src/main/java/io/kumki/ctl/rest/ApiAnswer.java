package io.kumki.ctl.rest;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Instant;
import java.util.Optional;

/**
 * A member's answer, whatever its status.
 *
 * @param reason the explanation that Kumki adds to Patroni's fixed text
 * @param date the member's clock, cut to whole seconds
 * @param certificateEnd when the member's TLS certificate expires
 */
public record ApiAnswer(
        int status,
        String body,
        Optional<String> reason,
        Optional<Instant> date,
        Optional<Instant> certificateEnd) {

    /**
     * @throws ApiUnreachableException if the body isn't JSON
     */
    public JsonNode json() throws ApiUnreachableException {
        return JsonAnswers.parse(body);
    }
}
