package io.kumki.agent.features.backup;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.health.SelfTest;
import io.kumki.restapi.BackupControl.Check;
import io.kumki.restapi.BackupControl.Finding;
import io.kumki.restapi.BackupControl.Stored;
import io.kumki.restapi.BackupStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What {@code kumkictl backup check} tests on one member.
 *
 * @param duty empty on a member that only needs to reach the repository
 */
record Checkup(PgBackRest tool, Optional<Duty> duty, BackupStatus status) {

    /** A backup may be due for this long, because a large one takes hours. */
    private static final Duration GRACE = Duration.ofDays(1);

    /** Blocks. */
    List<Finding> run() {
        List<Finding> findings = new ArrayList<>();
        status.error()
                .ifPresent(error ->
                        findings.add(
                                new Finding(
                                        Check.LAST_ATTEMPT,
                                        false,
                                        "the last attempt failed: " + error)));
        Check running = Check.REPOSITORY;
        try {
            JsonNode stanza = duty.isPresent() ? tool.infoUpTo(duty.get().timeline()) : tool.info();
            List<Stored> backups = PgBackRest.list(stanza);
            findings.add(new Finding(Check.REPOSITORY, true, "the repository can be read"));
            if (duty.isPresent()) {
                if (duty.get().leads()) {
                    running = Check.NEWEST_BACKUP;
                    findings.add(newest(stanza, backups, duty.get().timeline()));
                    LineKeeper.foreign(tool, duty.get().timeline())
                            .filter(test -> !test.subject().equals(SelfTest.Foreign.ignored.name()))
                            .ifPresent(test ->
                                    findings.add(
                                            new Finding(
                                                    Check.ARCHIVE,
                                                    false,
                                                    "the archive has a timeline that isn't this cluster's: "
                                                            + test.failure().orElseThrow()
                                                            + "; kumkictl doctor has the remedy")));
                    missingStandby(duty.get()).ifPresent(findings::add);
                }
                running = duty.get().leads() ? Check.ARCHIVE : Check.PRIMARY;
                tool.check(duty.get().source());
                findings.add(
                        new Finding(
                                running,
                                true,
                                duty.get().leads()
                                        ? "WAL reaches the repository"
                                        : "pgBackRest reaches the primary"));
            }
        } catch (IOException e) {
            findings.add(new Finding(running, false, String.valueOf(e.getMessage())));
        }
        return findings;
    }

    private Finding newest(JsonNode stanza, List<Stored> backups, int timeline) throws IOException {
        Optional<Stored> newest = Schedule.newest(backups);
        if (newest.isEmpty()) {
            return new Finding(Check.NEWEST_BACKUP, false, "there is no complete backup yet");
        }
        String text = "the newest backup ended at " + newest.get().ended();
        Optional<String> missing =
                new BackupFiles(
                                tool,
                                stanza,
                                newest.get().label(),
                                stanza.at("/repo/0/key").asInt())
                        .missing();
        if (missing.isPresent()) {
            return new Finding(
                    Check.NEWEST_BACKUP,
                    false,
                    text + " and lacks " + missing.get() + "; run kumkictl backup run --type full");
        }
        if (newest.get().damaged()) {
            return new Finding(
                    Check.NEWEST_BACKUP,
                    false,
                    text
                            + " and has pages with wrong checksums; see pgbackrest info --set="
                            + newest.get().label());
        }
        if (!ArchiveGap.precedesFailoversOnly(tool, stanza, newest.get().label(), timeline)) {
            return new Finding(
                    Check.NEWEST_BACKUP,
                    false,
                    text
                            + " on another timeline, so the archive may have a gap until the next backup is complete");
        }
        Optional<String> gap = ArchiveGap.find(tool, stanza, newest.get().label(), timeline);
        if (gap.isPresent()) {
            return new Finding(
                    Check.NEWEST_BACKUP,
                    false,
                    text + ", and the archive lacks the later WAL segment " + gap.get());
        }
        return Schedule.due(tool.settings(), backups, status.time().minus(GRACE))
                .map(type ->
                        new Finding(
                                Check.NEWEST_BACKUP,
                                false,
                                text
                                        + ", and a "
                                        + type
                                        + " backup has been due for over a day; see the agent's log"))
                .orElse(new Finding(Check.NEWEST_BACKUP, true, text));
    }

    private static Optional<Finding> missingStandby(Duty duty) {
        return duty.settings()
                .standby()
                .filter(name -> !name.equals(duty.takenBy().value()))
                .map(name ->
                        new Finding(
                                Check.STANDBY,
                                false,
                                "backup.standby is "
                                        + name
                                        + ", which isn't a streaming standby, so the leader takes the backups"));
    }
}
