package io.kumki.agent.features.image;

import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.time.Deadline;
import io.kumki.common.background.PeriodicWork;
import io.kumki.common.sql.SessionSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs pgBackRest's TLS server, through which a standby's backup reaches this container. The image
 * has no SSH.
 */
final class BackupServer {

    private static final Logger LOG = LoggerFactory.getLogger(BackupServer.class);
    private static final Duration RESTART_PAUSE = Duration.ofSeconds(30);
    private static final Duration LIFETIME = Duration.ofDays(3650);

    /** One run, whose sessions have the settings for that version of PostgreSQL. */
    private record Run(int major, Cancellation outdated) {}

    private final Path dataDir;
    private volatile Optional<Run> current = Optional.empty();

    BackupServer(Path dataDir) {
        this.dataDir = dataDir;
    }

    /** The server ends with the container. */
    void startIfConfigured(Map<String, String> environment) {
        if (!environment.getOrDefault("PGBACKREST_TLS_SERVER_AUTH", "").isEmpty()) {
            Thread.ofVirtual().name("backup-server").start(this::keepRunning);
        }
    }

    /** Restarts the server if the data has another version now. Blocks. */
    void followVersion() {
        current.filter(run -> run.major() != DataDirectories.major(dataDir))
                .ifPresent(run -> run.outdated().cancel());
    }

    private void keepRunning() {
        PeriodicWork.repeatHere(
                LOG, "can't run pgbackrest server; trying again", RESTART_PAUSE, this::runOnce);
    }

    private void runOnce() throws InterruptedException {
        Run own = new Run(DataDirectories.major(dataDir), new Cancellation());
        current = Optional.of(own);
        ProgramRun run =
                Programs.run(
                        ProgramCall.of(List.of("pgbackrest", "server"))
                                .withoutClientSettings()
                                .with(
                                        "PGOPTIONS",
                                        SessionSettings.forSuperusersPrograms(own.major()))
                                .within(LIFETIME)
                                .cancelledBy(own.outdated()));
        if (own.outdated().cancelled()) {
            return;
        }
        LOG.atError()
                .addKeyValue("error", run.summary())
                .log(
                        "pgbackrest server ended and will be restarted; check PGBACKREST_TLS_SERVER_*");
        Deadline.in(RESTART_PAUSE).pause(RESTART_PAUSE);
    }
}
