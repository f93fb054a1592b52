package io.kumki.dcs.json;

import io.kumki.dcs.cluster.Verified;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The key {@code why/verified}. Patroni ignores it. */
public final class VerifiedJson {

    private VerifiedJson() {}

    public static String write(Verified verified) {
        return JsonText.write(
                new TreeMap<>(
                        Map.<String, Object>of(
                                "ended_ms",
                                verified.ended().toEpochMilli(),
                                "passed",
                                verified.passed())));
    }

    /** A damaged value counts as an old failure, so the next result replaces it. */
    public static Parsed<Verified> read(String text, long modRevision) {
        Verified damaged = new Verified(Instant.EPOCH, false, modRevision);
        try {
            return JsonText.parse(text) instanceof Map<?, ?> fields
                            && fields.get("ended_ms") instanceof Number millis
                            && fields.get("passed") instanceof Boolean passed
                    ? new Parsed<>(
                            new Verified(
                                    Instant.ofEpochMilli(millis.longValue()), passed, modRevision),
                            List.of())
                    : Parsed.poor(damaged, "not a result: " + JsonFields.quoted(text));
        } catch (IllegalArgumentException e) {
            return Parsed.poor(damaged, String.valueOf(e.getMessage()));
        }
    }
}
