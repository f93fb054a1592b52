package io.kumki.agent.features.backup.recover;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.backup.PgBackRest;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.time.Deadline;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether the stanza that a new cluster would write to belongs to another one. Calls
 * block.
 *
 * @param limit how long to wait for a repository that can't be read
 */
record OwnStanza(BackupSettings settings, PostgresConfig postgres, Duration limit) {

    static final Duration LIMIT = Duration.ofSeconds(30);

    private static final Logger LOG = LoggerFactory.getLogger(OwnStanza.class);
    private static final Duration PAUSE = Duration.ofSeconds(2);

    /** pgBackRest's status for an error. A missing path or stanza has another one. */
    private static final int UNREADABLE = 99;

    /** These errors show that the stanza has files, as after a wrong passphrase. */
    private static final Pattern HAS_FILES =
            Pattern.compile("CryptoError|FormatError|ChecksumError");

    /**
     * @throws IOException if the repository stays unreadable
     */
    Optional<String> refusesInitdb(Cancellation cancellation)
            throws IOException, InterruptedException {
        return content(cancellation)
                .map(found ->
                        "initdb was not run, because "
                                + found
                                + ". To bring that database back, set bootstrap.from_backup.mode: recovery (FROM_BACKUP_MODE in the image, fromBackup.mode in the chart). To begin with an empty one, choose another backup.stanza or repository path. See docs/tasks/recover.md");
    }

    /** Two names can lead to one repository, so only its content shows that it isn't the source. */
    void requireFreeForClone(Cancellation cancellation) throws IOException, InterruptedException {
        Optional<String> found = content(cancellation);
        if (found.isPresent()) {
            throw new IOException(
                    "a clone needs an unused stanza for its own backups, but "
                            + found.get()
                            + "; choose another backup.stanza or repository path");
        }
    }

    private Optional<String> content(Cancellation cancellation)
            throws IOException, InterruptedException {
        Deadline deadline = Deadline.in(limit);
        Cancellation limited = new Cancellation();
        cancellation.onCancel(limited::cancel);
        CompletableFuture.delayedExecutor(limit.toMillis(), TimeUnit.MILLISECONDS)
                .execute(limited::cancel);
        PgBackRest tool = new PgBackRest(settings, postgres, limited);
        LOG.atInfo()
                .addKeyValue("stanza", settings.stanza())
                .log(
                        "looking for earlier backups in the repository, for at most {} s",
                        limit.toSeconds());
        String error = "the repository didn't answer within " + limit.toSeconds() + " s";
        while (!limited.cancelled() && !deadline.passed()) {
            try {
                return content(tool.stanza());
            } catch (IOException e) {
                error = limited.cancelled() ? error : String.valueOf(e.getMessage());
            }
            deadline.pause(PAUSE);
        }
        throw new IOException(error);
    }

    private Optional<String> content(JsonNode stanza) throws IOException {
        String name = "the stanza " + settings.stanza();
        JsonNode backups = stanza.path("backup");
        if (!backups.isEmpty()) {
            return Optional.of(
                    name
                            + " holds the backups of another database, up to "
                            + backups.path(backups.size() - 1).path("label").asText());
        }
        String cause = PgBackRest.cause(stanza);
        if (HAS_FILES.matcher(cause).find()) {
            return Optional.of(name + " exists, and can't be read (" + cause + ")");
        }
        if (stanza.path("repo").valueStream().anyMatch(OwnStanza::isUnreadable)) {
            throw new IOException("pgbackrest info reports: " + cause);
        }
        if (!stanza.path("db").isEmpty()) {
            LOG.atWarn()
                    .addKeyValue("stanza", settings.stanza())
                    .log(
                            "the stanza has no backup, but was created for an earlier database; if archiving fails, remove it with pgbackrest stanza-delete");
        }
        return Optional.empty();
    }

    /** Like a missing directory, a missing bucket holds no backups. */
    private static boolean isUnreadable(JsonNode repository) {
        return repository.at("/status/code").asInt() == UNREADABLE
                && !PgBackRest.cause(repository).contains("HTTP request failed with 404");
    }
}
