package io.kumki.agent.postgres;

import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.ha.model.LocalServer.DataDirectory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Failed starts lead to a new base backup, so data without its WAL must not look startable. */
class LateWalVolumeIT {

    @Test
    void theDataIsUnreadableUntilItsWalIsMounted(@TempDir Path home) throws Exception {
        try (ServerFixture pg = new ServerFixture(home, "pg-1").bootstrapped()) {
            expectDone(pg.server.stop(StopMode.FAST, Optional.empty(), ShutdownListener.NONE));
            Path wal = pg.dataDir().resolve("pg_wal");
            Path volume = Files.move(wal, home.resolve("volume"));
            Path mountPoint = Files.createDirectory(home.resolve("mount"));
            Files.createSymbolicLink(wal, mountPoint);

            pg.observeUntil(seen -> seen.data() instanceof DataDirectory.Unreadable);
            assertThat(pg.observe().data()).asString().contains("the WAL isn't in " + mountPoint);

            Files.delete(mountPoint);
            Files.move(volume, mountPoint);

            pg.observeUntil(seen -> seen.data() instanceof DataDirectory.Initialized);
        }
    }
}
