package io.kumki.agent.backup;

import io.kumki.agent.backup.Schedule.Backup;
import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.ha.LocalServer;
import io.kumki.agent.ha.Situation;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.restapi.BackupStatus;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the scheduled backups while this member is the leader and a primary.
 *
 * <p>The repository is the only state. A new leader reads it and takes what is due, including a
 * backup that a failover interrupted. pgBackRest lists only complete backups.
 */
public final class Backups {

    private static final Logger LOG = LoggerFactory.getLogger(Backups.class);

    /** Between two reads of the repository, and the longest wait after a failure. */
    private static final Duration INTERVAL = Duration.ofMinutes(15);

    private static final Duration FIRST_RETRY = Duration.ofSeconds(10);

    private final Supplier<Optional<BackupSettings>> settings;
    private final Supplier<PostgresConfig> postgres;
    private final InstantSource clock;

    private volatile boolean responsible;
    private volatile BackupStatus status = BackupStatus.UNKNOWN;

    // the loop's context only
    private Optional<BackupSettings> active = Optional.empty();
    private Cancellation cancellation = new Cancellation();
    private OptionalLong nextNanos = OptionalLong.empty();
    private Duration retry = FIRST_RETRY;
    private @Nullable Thread worker;

    /** The suppliers are called on the loop's context. */
    public Backups(
            Supplier<Optional<BackupSettings>> settings,
            Supplier<PostgresConfig> postgres,
            InstantSource clock) {
        this.settings = settings;
        this.postgres = postgres;
        this.clock = clock;
    }

    /** Empty unless this member takes the backups. Any thread may call it. */
    public Optional<BackupStatus> status() {
        return responsible ? Optional.of(status) : Optional.empty();
    }

    /** Doesn't block. */
    public void afterTurn(Situation s) {
        Optional<BackupSettings> wanted = settings.get();
        // a slow answer of etcd or of the busy server is no reason to lose hours of work
        if (wanted.isEmpty()
                || s.otherLeads()
                || s.endingAsked()
                || s.server().postmaster() == LocalServer.Postmaster.STOPPED) {
            cancellation.cancel();
            responsible = false;
            active = Optional.empty();
            return;
        }
        if (worker != null) {
            if (worker.isAlive()) {
                return;
            }
            worker = null;
            nextNanos = OptionalLong.of(s.nowNanos() + pause().toNanos());
        }
        boolean first = !wanted.equals(active);
        if (s.iHoldKey() && s.server().primary() && (first || s.reached(nextNanos))) {
            active = wanted;
            responsible = true;
            cancellation = new Cancellation();
            PgBackRest tool = new PgBackRest(wanted.get(), postgres.get(), cancellation);
            worker = Thread.ofVirtual().name("backup").start(() -> work(tool, first));
        }
    }

    private Duration pause() {
        if (status.error().isEmpty()) {
            retry = FIRST_RETRY;
            return INTERVAL;
        }
        Duration pause = retry;
        retry = Collections.min(List.of(retry.multipliedBy(2), INTERVAL));
        return pause;
    }

    private void work(PgBackRest tool, boolean first) {
        try {
            if (first || status.error().isPresent()) {
                tool.createStanza();
            }
            List<Backup> backups = tool.list();
            Optional<Schedule.Type> due = Schedule.due(tool.settings(), backups, clock.instant());
            if (due.isPresent()) {
                status =
                        new BackupStatus(
                                newest(backups), Optional.of(clock.instant()), status.error());
                LOG.atInfo().addKeyValue("type", due.get()).log("a backup begins");
                tool.backup(due.get());
                LOG.atInfo().addKeyValue("type", due.get()).log("the backup is complete");
                backups = tool.list();
            }
            status = new BackupStatus(newest(backups), Optional.empty(), Optional.empty());
        } catch (IOException | RuntimeException e) {
            Optional<String> error = Optional.empty();
            if (tool.cancellation().cancelled()) {
                LOG.atInfo().log(
                        "the backup was cancelled, because this member no longer takes backups");
            } else {
                error = Optional.of(String.valueOf(e.getMessage()));
                LOG.atError()
                        .addKeyValue("error", error.get())
                        .log(
                                "the backup failed and will be retried; check the repository and WAL archiving");
            }
            status = new BackupStatus(status.lastSuccess(), Optional.empty(), error);
        }
    }

    private static Optional<Instant> newest(List<Backup> backups) {
        return backups.stream().map(Backup::ended).max(Comparator.naturalOrder());
    }
}
