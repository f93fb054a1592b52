package io.kumki.restapi;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The result of one test restore.
 *
 * @param reason what was checked, or what went wrong. It may quote the repository's settings or
 *     rows, so only protected routes may show it
 * @param backup the label of the backup, if one was chosen
 * @param restoreTime for the copy and the replay of WAL, without the checks
 * @param reached the time of the last commit that was replayed, or else the end of the backup
 */
public record Verification(
        Instant ended,
        Outcome outcome,
        String reason,
        Optional<String> backup,
        Optional<Duration> restoreTime,
        Optional<Instant> reached) {

    /** How a verification ended. */
    public enum Outcome {
        PASSED,
        FAILED,
        /** Says nothing about the backup. For example, there was no room. */
        COULD_NOT_RUN;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** With the reason. */
    public Map<String, Object> toProtectedDocument() {
        Map<String, Object> document = toDocument();
        document.put("reason", reason);
        return document;
    }

    /** Without the reason. */
    public Map<String, Object> toDocument() {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("ended", ended.toString());
        document.put("outcome", outcome.toString());
        backup.ifPresent(label -> document.put("backup", label));
        restoreTime.ifPresent(time -> document.put("restore_seconds", time.toMillis() / 1000.0));
        reached.ifPresent(time -> document.put("reached", time.toString()));
        return document;
    }
}
