package io.kumki.agent.image;

import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.time.Deadline;
import io.kumki.common.background.PeriodicWork;
import java.time.Duration;
import java.util.List;
import java.util.Map;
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

    private BackupServer() {}

    /** The server ends with the container. */
    static void startIfConfigured(Map<String, String> environment) {
        if (!environment.getOrDefault("PGBACKREST_TLS_SERVER_AUTH", "").isEmpty()) {
            Thread.ofVirtual().name("backup-server").start(BackupServer::keepRunning);
        }
    }

    private static void keepRunning() {
        PeriodicWork.repeatHere(
                LOG,
                "can't run pgbackrest server; trying again",
                RESTART_PAUSE,
                BackupServer::runOnce);
    }

    private static void runOnce() throws InterruptedException {
        ProgramRun run =
                Programs.run(ProgramCall.of(List.of("pgbackrest", "server")).within(LIFETIME));
        LOG.atError()
                .addKeyValue("error", run.summary())
                .log(
                        "pgbackrest server ended and will be restarted; check PGBACKREST_TLS_SERVER_*");
        Deadline.in(RESTART_PAUSE).pause(RESTART_PAUSE);
    }
}
