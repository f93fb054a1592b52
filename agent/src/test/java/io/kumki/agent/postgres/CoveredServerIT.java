package io.kumki.agent.postgres;

import static io.kumki.agent.postgres.ServerFixture.LIMIT;
import static io.kumki.agent.postgres.ServerFixture.await;
import static io.kumki.agent.postgres.ServerFixture.expectDone;
import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.files.CoveredServerMarker;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.ha.model.ClonePurpose;
import io.kumki.ha.model.LocalServer.DataDirectory;
import io.kumki.ha.model.LocalServer.Postmaster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Other data is moved over a running server. As with a mount, the server keeps its own. */
class CoveredServerIT {

    private ServerFixture pg;
    private Path volume;
    private Path below;
    private byte[] volumesControlFile;
    private ProcessIdentity server;

    @BeforeEach
    void startServer(@TempDir Path home) throws IOException {
        pg = new ServerFixture(home, "pg-1").bootstrapped();
        expectDone(pg.server.stop(StopMode.FAST, Optional.empty(), ShutdownListener.NONE));
        try (ServerFixture copy = new ServerFixture(home, "volume")) {
            pg.copyTo(copy);
            volume = copy.dataDir();
        }
        below = home.resolve("below");
        volumesControlFile = Files.readAllBytes(volume.resolve("global/pg_control"));
        expectDone(pg.server.startAsPrimary(LIMIT, new Cancellation()));
        long pid = PostmasterPid.read(pg.dataDir()).orElseThrow().pid();
        server = ProcessIdentity.of(pid).orElseThrow();
    }

    @AfterEach
    void stopServer() {
        pg.close();
    }

    @Test
    void aRestartNeitherOverwritesNorStartsTheOtherData() throws IOException {
        cover();

        OperationResult restarted = await(pg.server.restart(LIMIT, new Cancellation()));

        assertThat(restarted).isInstanceOf(OperationResult.Failed.class);
        assertThat(restarted).asString().contains("over a running server");
        assertThat(server.alive()).isFalse();
        assertThat(pg.dataDir().resolve("global/pg_control")).hasBinaryContent(volumesControlFile);
    }

    @Test
    void aNewAgentFindsTheServerWhenThereIsDataToProtect() throws Exception {
        Files.move(pg.dataDir(), below);

        try (ServerFixture newAgent = pg.anotherAgent()) {
            assertThat(newAgent.observe().data()).isEqualTo(new DataDirectory.Empty());
            Files.move(volume, pg.dataDir());
            newAgent.observeUntil(seen -> seen.data() instanceof DataDirectory.Unreadable);

            assertThat(server.endsWithin(LIMIT)).isTrue();
        }
    }

    @Test
    void theServersOwnDataContinuesWhenItIsBack() throws Exception {
        pg.sql("CREATE TABLE public.orders AS SELECT 1 AS id");
        cover();
        pg.observeUntil(seen -> seen.postmaster() == Postmaster.STOPPED);

        Files.move(pg.dataDir(), volume);
        Files.move(below, pg.dataDir());
        pg.observeUntil(seen -> seen.postmaster() == Postmaster.STOPPED);

        expectDone(pg.server.startAsPrimary(LIMIT, new Cancellation()));
        assertThat(pg.query("SELECT count(*) FROM public.orders")).isEqualTo("1");
    }

    @Test
    void theOtherDataStartsWhenAnOperatorHasDeletedTheMarker() throws IOException {
        cover();
        // until it is reaped, the socket's lock file names a process that exists
        pg.observeUntil(_ -> ProcessHandle.of(server.pid()).isEmpty());

        Files.delete(pg.dataDir().resolve(CoveredServerMarker.NAME));

        expectDone(pg.server.startAsPrimary(LIMIT, new Cancellation()));
    }

    @Test
    void aServerWhoseDirectoryIsOnlyHiddenKeepsRunning() throws IOException {
        Files.move(pg.dataDir(), below);
        Files.createDirectory(pg.dataDir());

        pg.observe();

        assertThat(server.alive()).isTrue();
        assertThat(pg.dataDir()).isEmptyDirectory();
    }

    @Test
    void aServerThatIsStartedOnMarkedDataIsKilled() throws IOException {
        CoveredServerMarker.write(pg.dataDir());

        pg.observeUntil(seen -> seen.data() instanceof DataDirectory.Unreadable);

        assertThat(server.alive()).isFalse();
    }

    @Test
    void theMarkerIsWrittenAsSoonAsTheVolumeIsWritable() throws IOException {
        cover();
        Files.setPosixFilePermissions(pg.dataDir(), PosixFilePermissions.fromString("r-x------"));
        pg.observeUntil(seen -> seen.data() instanceof DataDirectory.Unreadable);

        Files.setPosixFilePermissions(pg.dataDir(), PosixFilePermissions.fromString("rwx------"));

        pg.observeUntil(_ -> CoveredServerMarker.exists(pg.dataDir()));
        assertThat(server.alive()).isFalse();
    }

    @Test
    void theOtherDataIsNotRewound() throws IOException {
        cover();

        OperationResult rewound =
                await(pg.server.rewind(pg.upstream(Optional.empty()), new Cancellation()));

        assertThat(rewound).isEqualTo(new OperationResult.Postponed(CoveredServerMarker.REFUSAL));
    }

    @Test
    void theOtherDataIsNotReplacedWithoutAnOperator() throws IOException {
        cover();

        OperationResult prepared =
                await(
                        pg.server.prepareClone(
                                Optional.empty(), Optional.empty(), ClonePurpose.REPLACE));

        assertThat(prepared).asString().contains("no copy is made, because this data was mounted");
    }

    private void cover() throws IOException {
        Files.move(pg.dataDir(), below);
        Files.move(volume, pg.dataDir());
    }
}
