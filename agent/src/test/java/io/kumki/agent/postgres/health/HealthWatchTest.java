package io.kumki.agent.postgres.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.Situations;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.InstantSource;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the agent concludes about a server that has ended, and where it may write to find out. */
@Timeout(10)
class HealthWatchTest {

    @TempDir private Path directory;

    private ServerFixture fixture;
    private HealthWatch watch;

    /** A write fails here, which shows that it was tried. */
    @BeforeEach
    void dataThatRefuseTheProbe() throws IOException {
        fixture = new ServerFixture(directory, "pg-1");
        Path stands = fixture.dataDir().resolve(CrashCauseFinder.PROBE).resolve("something");
        Files.createDirectories(stands);
        watch = new HealthWatch(new ServerSetup(fixture.config), () -> 0, InstantSource.system());
    }

    @Test
    void ownDataAreTriedOnceTheClusterIsKnown() {
        assertThat(triedToWrite()).as("not told yet which cluster it is").isFalse();
        watch.clusterIs("7");
        assertThat(triedToWrite()).isTrue();
        watch.clusterIs("7");
        assertThat(triedToWrite()).isTrue();
    }

    @Test
    void dataOfAnotherClusterAreLeftAlone() {
        watch.clusterIs("8");
        assertThat(triedToWrite()).isFalse();
    }

    @Test
    void aMarkedSegmentWaitsOnlyIfThePrimaryArchives() throws IOException {
        Path marks = Files.createDirectories(fixture.dataDir().resolve("pg_wal/archive_status"));
        Files.setLastModifiedTime(
                Files.createFile(marks.resolve("000000010000000000000005.ready")),
                FileTime.fromMillis(1));
        LocalServer primary = Situations.leader().get().server();

        assertThat(watch.examined(primary, true).health().archiveBacklog()).isPositive();
        assertThat(watch.examined(primary, false).health().archiveBacklog()).isZero();
    }

    private boolean reportsCrashesAfter(Runnable before, LocalServer stopped) {
        for (int round = 0; round < 5; round++) {
            watch.examined(Situations.standby().get().server(), false);
            before.run();
            watch.examined(stopped, false);
        }
        return watch.examined(stopped, false).health().standbyCrashes().isPresent();
    }

    @Test
    void onlyAStandbyThatEndsByItselfHasCrashed() {
        LocalServer standby =
                Situations.standby().stopped(ClusterState.IN_ARCHIVE_RECOVERY, true).get().server();
        LocalServer primary =
                Situations.leader().stopped(ClusterState.IN_PRODUCTION, false).get().server();
        LocalServer recovered =
                Situations.leader().stopped(ClusterState.SHUT_DOWN, false).get().server();
        Runnable crashAsPrimaryAndRewind =
                () -> {
                    watch.examined(primary, false);
                    watch.examined(recovered, false);
                };

        assertThat(reportsCrashesAfter(crashAsPrimaryAndRewind, standby)).isFalse();
        assertThat(reportsCrashesAfter(watch::stopsServer, standby)).isFalse();
        assertThat(reportsCrashesAfter(() -> {}, standby)).isTrue();
    }

    private boolean triedToWrite() {
        LocalServer died =
                new LocalServer(
                        new LocalServer.DataDirectory.Initialized(
                                new LocalServer.ControlData(
                                        "7",
                                        ClusterState.IN_PRODUCTION,
                                        1,
                                        Lsn.ZERO,
                                        Lsn.ZERO,
                                        0,
                                        false,
                                        false,
                                        false,
                                        true,
                                        false,
                                        false,
                                        false)),
                        LocalServer.Postmaster.STOPPED,
                        Optional.empty(),
                        new TreeMap<>());
        return watch.examined(died, true)
                .health()
                .ended()
                .filter(cause -> cause.text().contains("takes no file"))
                .isPresent();
    }
}
