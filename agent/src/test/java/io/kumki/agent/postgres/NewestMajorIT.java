package io.kumki.agent.postgres;

import static io.kumki.agent.postgres.ServerFixture.LIMIT;
import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.ha.model.StandbyTarget;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@link MajorsIT} for the newest version, and what is new there. */
@Tag("release")
class NewestMajorIT {

    @Test
    void livesItsWholeLife(@TempDir Path directory) throws Exception {
        NewestPrograms.assumePresent();
        new MajorsIT().livesItsWholeLife(NewestPrograms.MAJOR, directory);
    }

    @Test
    void aSessionThatReactsToNoSignalDoesNotPreventAPromotion(@TempDir Path directory)
            throws Exception {
        NewestPrograms.assumePresent();
        try (ServerFixture pg =
                new ServerFixture(directory, "pg", Map.of(), Optional.of(NewestPrograms.BIN))
                        .bootstrapped()) {
            expectDone(pg.server.stop(StopMode.FAST, Optional.of(LIMIT), ShutdownListener.NONE));
            expectDone(pg.server.startAsStandby(StandbyTarget.NOBODY, LIMIT, new Cancellation()));
            Path started = directory.resolve("started");
            CompletableFuture<Void> export =
                    CompletableFuture.runAsync(
                            () ->
                                    pg.sql(
                                            "SET statement_timeout = 0; COPY (SELECT 1) TO PROGRAM 'cat >"
                                                    + started
                                                    + "; sleep 600'"),
                            Thread::startVirtualThread);
            await().until(() -> started.toFile().length() > 0);

            expectDone(pg.server.promote(LIMIT, new Cancellation()));

            assertThat(export).failsWithin(LIMIT);
            assertThat(pg.query("SELECT pg_is_in_recovery()")).isEqualTo("f");
        }
    }
}
