package io.kumki.agent.postgres.process;

import static io.kumki.agent.postgres.ServerFixture.LIMIT;
import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.linux.ProcessExit;
import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.settings.ServerSetup;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerWatchIT {

    @Test
    void pollsIfTheKernelCannotReportTheExit(@TempDir Path directory) throws Exception {
        Semaphore asked = new Semaphore(0);
        Semaphore told = new Semaphore(0);
        ServerWatch.Exits refused =
                _ -> {
                    asked.release();
                    return ProcessExit.of(-1); // the kernel refuses this ID
                };
        try (ServerFixture pg = new ServerFixture(directory, "pg-1").bootstrapped();
                ServerWatch watch =
                        new ServerWatch(
                                new ServerProcess(new ServerSetup(pg.config), ServerHooks.NONE),
                                refused)) {
            watch.listen(told::release);
            assertThat(asked.tryAcquire(LIMIT.toSeconds(), SECONDS)).isTrue();
            assertThat(told.tryAcquire(1, SECONDS)).as("while the server runs").isFalse();

            expectDone(
                    pg.server.stop(StopMode.IMMEDIATE, Optional.of(LIMIT), ShutdownListener.NONE));

            assertThat(told.tryAcquire(LIMIT.toSeconds(), SECONDS)).isTrue();
            assertThat(asked.availablePermits()).as("further calls to the kernel").isZero();
        }
    }
}
