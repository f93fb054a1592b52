package io.kumki.restapi;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The state of scheduled backups, on the member that takes them.
 *
 * @param lastSuccess when the newest backup in the repository ended
 * @param runningSince when the running backup began
 * @param error of the last attempt
 */
public record BackupStatus(
        Optional<Instant> lastSuccess, Optional<Instant> runningSince, Optional<String> error) {

    /** Before the repository has been read. */
    public static final BackupStatus UNKNOWN =
            new BackupStatus(Optional.empty(), Optional.empty(), Optional.empty());

    /**
     * Without the error's text: it may quote the repository's settings, and reading needs no login.
     */
    Map<String, Object> toDocument() {
        Map<String, Object> document = new LinkedHashMap<>();
        lastSuccess.ifPresent(time -> document.put("last_success", time.toString()));
        runningSince.ifPresent(time -> document.put("running_since", time.toString()));
        document.put("failing", error.isPresent());
        return document;
    }
}
