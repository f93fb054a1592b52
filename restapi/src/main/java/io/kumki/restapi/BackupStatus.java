package io.kumki.restapi;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The state of the backups on a member that has them on.
 *
 * @param time when this state was observed
 * @param lastSuccess when the newest backup in the repository ended
 * @param running the backup that this member is taking
 * @param error of the last attempt
 * @param onDuty whether this is the leader or the chosen standby. Other members don't watch the
 *     repository, so only their {@code verification} has a meaning
 * @param interval the longest planned time between two backups
 */
public record BackupStatus(
        Instant time,
        Optional<Instant> lastSuccess,
        Optional<Running> running,
        Optional<String> error,
        boolean onDuty,
        Optional<Duration> interval,
        VerificationStatus verification) {

    public BackupStatus with(VerificationStatus newer) {
        return new BackupStatus(time, lastSuccess, running, error, onDuty, interval, newer);
    }

    /**
     * @param percent of the bytes to copy, once pgBackRest reports it
     */
    public record Running(Instant since, OptionalInt percent) {}

    /**
     * Without the error's text: it may quote the repository's settings, and reading needs no login.
     */
    public Map<String, Object> toDocument() {
        Map<String, Object> document = new LinkedHashMap<>();
        lastSuccess.ifPresent(ended -> {
            document.put("last_success", ended.toString());
            document.put("age_seconds", Math.max(0, Duration.between(ended, time).toSeconds()));
        });
        running.ifPresent(backup -> {
            document.put("running_since", backup.since().toString());
            backup.percent().ifPresent(percent -> document.put("percent", percent));
        });
        interval.ifPresent(planned -> document.put("interval_seconds", planned.toSeconds()));
        document.put("failing", error.isPresent());
        return document;
    }
}
