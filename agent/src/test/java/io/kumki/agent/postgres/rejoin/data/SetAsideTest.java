package io.kumki.agent.postgres.rejoin.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.postgres.files.CoveredServerMarker;
import io.kumki.ha.model.LocalServer.UnfinishedWork;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What becomes of the data directory when the creation of a cluster broke off there. */
class SetAsideTest {

    private static final long OURS = 7_500_000_000_000_000_001L;
    private static final long ANOTHER = 7_400_000_000_000_000_002L;

    @TempDir Path base;
    private Path dataDir = Path.of("");

    @BeforeEach
    void makeDirectory() throws IOException {
        dataDir = Files.createDirectories(base.resolve("volumes/data"));
    }

    private void holds(long system) throws IOException {
        byte[] control =
                ByteBuffer.allocate(8192).order(ByteOrder.nativeOrder()).putLong(system).array();
        Files.createDirectories(dataDir.resolve("global"));
        Files.write(dataDir.resolve("global/pg_control"), control);
        Files.writeString(dataDir.resolve("PG_VERSION"), "15\n");
    }

    /** The same path, seen when another volume was there. */
    private WorkPlace elsewhere() throws IOException {
        WorkPlace here = WorkPlace.of(dataDir);
        return new WorkPlace(here.device() + 1, here.inode() + 1, here.system());
    }

    @Test
    void aVolumeThatWasMountedAfterTheWorkBeganIsNobodysBusiness() throws IOException {
        UnfinishedMarker.beginBootstrap(dataDir, elsewhere());
        holds(ANOTHER);

        assertThat(UnfinishedMarker.read(dataDir)).isEmpty();
        assertThat(SetAside.orRemove(dataDir, Optional.of(elsewhere()))).contains("stays as it is");
        assertThat(WorkPlace.systemIdentifier(dataDir)).contains(Long.toString(ANOTHER));
    }

    @Test
    void dataThatCoveredARunningServerStays() throws IOException {
        WorkPlace begun = WorkPlace.of(dataDir);
        holds(OURS);
        WorkPlace place = begun.afterwards(dataDir);
        CoveredServerMarker.write(dataDir);

        assertThat(SetAside.orRemove(dataDir, Optional.of(place))).contains("stays as it is");
        assertThat(WorkPlace.systemIdentifier(dataDir)).contains(Long.toString(OURS));
    }

    @Test
    void aClusterThatTheWorkDidNotMakeIsNeitherStartedNorRemoved() throws IOException {
        WorkPlace begun = WorkPlace.of(dataDir);
        holds(OURS);
        UnfinishedMarker.beginBootstrap(dataDir, begun.afterwards(dataDir));
        assertThat(UnfinishedMarker.read(dataDir)).contains(UnfinishedWork.BOOTSTRAP);

        holds(ANOTHER);

        assertThatThrownBy(() -> UnfinishedMarker.read(dataDir))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(Long.toString(ANOTHER))
                .hasMessageContaining("data.kumki-unfinished")
                .hasMessageContaining("remove that file if the cluster is to be used");
    }

    @Test
    void aDeviceThatMayHaveAnotherNumberSinceTheBootLeavesItOpen() throws IOException {
        WorkPlace here = WorkPlace.of(dataDir);
        WorkPlace renumbered = new WorkPlace(here.device() + 1, here.inode(), Optional.empty());
        UnfinishedMarker.beginBootstrap(dataDir, renumbered);
        assertThat(UnfinishedMarker.read(dataDir)).contains(UnfinishedWork.BOOTSTRAP);

        holds(OURS);

        assertThatThrownBy(() -> UnfinishedMarker.read(dataDir)).isInstanceOf(IOException.class);
        UnfinishedMarker.beginBootstrap(
                dataDir,
                new WorkPlace(
                        renumbered.device(), renumbered.inode(), Optional.of(Long.toString(OURS))));
        assertThat(UnfinishedMarker.read(dataDir)).contains(UnfinishedWork.BOOTSTRAP);
    }

    /** As a mount point; here the new name would be too long. */
    @Test
    void whatCannotBeRenamedIsEmptiedOnlyIfTheWorkMadeIt() throws IOException {
        dataDir = Files.createDirectory(base.resolve("d".repeat(250)));
        WorkPlace begun = WorkPlace.of(dataDir);
        holds(OURS);

        for (Optional<WorkPlace> unproven :
                List.of(Optional.of(begun), Optional.<WorkPlace>empty())) {
            assertThatThrownBy(() -> SetAside.orRemove(dataDir, unproven))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("isn't emptied")
                    .hasMessageContaining("empty it yourself if it isn't needed");
            assertThat(WorkPlace.systemIdentifier(dataDir)).isPresent();
        }

        assertThat(SetAside.orRemove(dataDir, Optional.of(begun.afterwards(dataDir))))
                .contains("was emptied, since it can't be set aside");
        assertThat(dataDir).doesNotExist();
    }

    @Test
    void theWalOfADirectoryThatCannotBeRenamedStaysInPlace() throws IOException {
        dataDir = Files.createDirectory(base.resolve("d".repeat(250)));
        WorkPlace begun = WorkPlace.of(dataDir);
        holds(ANOTHER);
        Path wal = Files.createDirectory(base.resolve("wal"));
        Files.createSymbolicLink(dataDir.resolve("pg_wal"), wal);

        assertThatThrownBy(() -> SetAside.orRemove(dataDir, Optional.of(begun)))
                .hasMessageContaining("isn't emptied");

        assertThat(Files.readSymbolicLink(dataDir.resolve("pg_wal"))).isEqualTo(wal).exists();
    }

    @Test
    void aDirectoryWhoseWalCannotBeRenamedStaysInPlace() throws IOException {
        WorkPlace begun = WorkPlace.of(dataDir);
        holds(ANOTHER);
        Path wal = Files.createDirectory(base.resolve("w".repeat(250)));
        Files.createSymbolicLink(dataDir.resolve("pg_wal"), wal);

        assertThatThrownBy(() -> SetAside.orRemove(dataDir, Optional.of(begun)))
                .hasMessageContaining("isn't emptied");

        assertThat(Files.readSymbolicLink(dataDir.resolve("pg_wal"))).isEqualTo(wal).exists();
    }

    @Test
    void aSymbolicLinkStaysIfItsDirectoryIsEmptied() throws IOException {
        Path volume = Files.createDirectory(base.resolve("d".repeat(250)));
        dataDir = Files.createSymbolicLink(base.resolve("link"), volume);

        SetAside.orRemove(dataDir, Optional.of(created(OURS)));

        assertThat(dataDir).isSymbolicLink();
        assertThat(volume).isEmptyDirectory();
    }

    @Test
    void dataThatWasSetAsideIsNeverReplaced() throws IOException {
        for (int time = 1; time <= 4; time++) {
            SetAside.orRemove(dataDir, Optional.of(created(OURS + time)));
        }

        assertThat(WorkPlace.systemIdentifier(base.resolve("volumes/data.failed")))
                .contains(Long.toString(OURS + 1));
        assertThat(WorkPlace.systemIdentifier(base.resolve("volumes/data.failed-4")))
                .contains(Long.toString(OURS + 4));
    }

    @Test
    void afterThreeAttemptsAnAgentRemovesOnlyWhatItHasJustMade() throws IOException {
        for (int time = 1; time <= 3; time++) {
            SetAside.currentAttempt(dataDir, created(OURS + time));
        }

        assertThat(SetAside.currentAttempt(dataDir, created(OURS))).contains("was removed");
        assertThat(base.resolve("volumes").toFile().list())
                .containsOnly("data.failed", "data.failed-2", "data.failed-3");

        WorkPlace place = created(OURS);
        holds(ANOTHER);
        SetAside.currentAttempt(dataDir, place);
        assertThat(WorkPlace.systemIdentifier(base.resolve("volumes/data.failed-4")))
                .contains(Long.toString(ANOTHER));
    }

    private WorkPlace created(long system) throws IOException {
        WorkPlace begun = WorkPlace.of(Files.createDirectories(dataDir));
        holds(system);
        return begun.afterwards(dataDir);
    }

    @Test
    void whatLinksLeadToGoesAsideAsWellAndWhatIsOthersStays() throws IOException {
        holds(OURS);
        Path wal = Files.createDirectory(base.resolve("wal"));
        Path tablespace = Files.createDirectories(base.resolve("ts/PG_15_1"));
        Files.createFile(tablespace.resolve("1"));
        Files.createDirectory(base.resolve("ts/archive"));
        Files.createFile(wal.resolve("000000010000000000000001"));
        Files.createSymbolicLink(dataDir.resolve("pg_wal"), wal);
        Files.createDirectory(dataDir.resolve("pg_tblspc"));
        Files.createSymbolicLink(dataDir.resolve("pg_tblspc/16384"), base.resolve("ts"));
        Path link = Files.createSymbolicLink(base.resolve("link"), dataDir);

        SetAside.orRemove(link, Optional.empty());

        Path aside = base.resolve("volumes/data.failed");
        assertThat(aside.resolve("pg_wal/000000010000000000000001")).exists();
        assertThat(aside.resolve("pg_tblspc/16384/PG_15_1/1")).exists();
        assertThat(base.resolve("ts/archive")).exists();
        assertThat(base.resolve("ts/PG_15_1")).doesNotExist();
        assertThat(wal).doesNotExist();
        assertThat(link.toRealPath()).isEqualTo(dataDir.toRealPath()).isEmptyDirectory();
    }

    @Test
    void aCopyThatIsMovedInDuringACreationOutlastsTheNext() throws Exception {
        Path late = LateCopy.in(base);
        Files.delete(dataDir);
        WorkPlace none = WorkPlace.of(dataDir);
        UnfinishedMarker.beginBootstrap(dataDir, none);
        Files.move(late, dataDir);
        SetAside.orRemove(dataDir, Optional.of(none.afterwards(dataDir)));

        UnfinishedMarker.beginBootstrap(dataDir, none);
        holds(OURS);
        WorkPlace made = none.afterwards(dataDir);
        SetAside.orRemove(dataDir, Optional.of(made));

        assertThat(made.system()).contains(Long.toString(OURS));
        assertThat(base.resolve("volumes/data.failed").resolve(LateCopy.FILE)).exists();
    }
}
