package io.kumki.agent.postgres.rejoin.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.ha.model.LocalServer.UnfinishedWork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnfinishedMarkerTest {

    @TempDir Path base;
    private Path dataDir = Path.of("");

    @BeforeEach
    void makeDirectory() throws IOException {
        dataDir = Files.createDirectory(base.resolve("data"));
    }

    @Test
    void eachKindOfWorkIsKnownByItsMarkerUntilItEnds() throws IOException {
        assertThat(UnfinishedMarker.read(dataDir)).isEmpty();

        CopyLog.of(false, List.of()).write(dataDir);
        assertThat(UnfinishedMarker.read(dataDir)).contains(UnfinishedWork.CLONE);
        UnfinishedMarker.end(dataDir);

        UnfinishedMarker.beginRewind(dataDir);
        assertThat(UnfinishedMarker.read(dataDir)).contains(UnfinishedWork.REWIND);
        UnfinishedMarker.end(dataDir);

        UnfinishedMarker.beginBootstrap(dataDir, WorkPlace.of(dataDir));
        assertThat(UnfinishedMarker.read(dataDir)).contains(UnfinishedWork.BOOTSTRAP);
        UnfinishedMarker.beginForeignClone(dataDir, CopyLog.of(false, List.of()));
        assertThat(UnfinishedMarker.read(dataDir)).contains(UnfinishedWork.CLONE);
        DataRemoval.remove(dataDir);
        assertThat(UnfinishedMarker.read(dataDir))
                .as("it stands beside the directory")
                .contains(UnfinishedWork.CLONE);
        UnfinishedMarker.end(dataDir);

        assertThat(UnfinishedMarker.read(dataDir)).isEmpty();
        assertThat(base).isEmptyDirectory();
    }

    @Test
    void aMarkerThatCannotBeLookedForIsNotNone() throws IOException {
        Path loop = base.resolve("loop");
        Files.createSymbolicLink(loop, loop);
        assertThatThrownBy(() -> UnfinishedMarker.read(loop)).isInstanceOf(IOException.class);
    }

    @Test
    void removalTakesTheClustersWalAndTablespacesAndNothingElse() throws IOException {
        Path wal = Files.createDirectory(base.resolve("wal"));
        Path tablespace = Files.createDirectories(base.resolve("ts/PG_15_1"));
        Files.createFile(wal.resolve("000000010000000000000001"));
        Files.createFile(tablespace.resolve("1"));
        Files.createDirectory(dataDir.resolve("pg_tblspc"));
        Files.createSymbolicLink(dataDir.resolve("pg_wal"), wal);
        Files.createSymbolicLink(dataDir.resolve("pg_tblspc/16384"), base.resolve("ts"));
        Files.writeString(dataDir.resolve("PG_VERSION"), "15\n");
        CopyLog.of(false, List.of()).write(dataDir);

        Files.createDirectory(base.resolve("ts/PG_14_1"));
        Files.createDirectory(base.resolve("ts/archive"));

        DataRemoval.clear(dataDir);

        assertThat(dataDir).isDirectoryContaining("glob:**/kumki.unfinished");
        assertThat(base.resolve("ts").toFile().list()).containsOnly("PG_14_1", "archive");
        assertThat(wal).isEmptyDirectory();
        DataRemoval.remove(dataDir);
        assertThat(dataDir).doesNotExist();
    }

    @Test
    void aLinkedDataDirectoryStaysALink() throws IOException {
        Files.createFile(dataDir.resolve("old"));
        Path link = Files.createSymbolicLink(base.resolve("link"), dataDir);

        DataRemoval.remove(link);

        assertThat(link).isSymbolicLink();
        assertThat(dataDir).isEmptyDirectory();
    }
}
