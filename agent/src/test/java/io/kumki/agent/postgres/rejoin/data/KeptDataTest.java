package io.kumki.agent.postgres.rejoin.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.ha.model.LocalServer.UnfinishedWork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The old data while an operator's replica method works in its place. */
class KeptDataTest {

    @TempDir Path base;
    private Path dataDir = Path.of("");
    private Path tablespace = Path.of("");

    @BeforeEach
    void makeOldData() throws IOException {
        dataDir = base.resolve("volumes/data");
        tablespace = Files.createDirectories(base.resolve("ts"));
        fill("old");
    }

    private void fill(String text) throws IOException {
        Files.createDirectories(dataDir.resolve("global"));
        Files.write(dataDir.resolve("global/pg_control"), new byte[8192]);
        Files.writeString(dataDir.resolve("PG_VERSION"), "15\n");
        Files.writeString(dataDir.resolve(text), text);
        Files.createDirectories(dataDir.resolve("pg_tblspc"));
        Files.createSymbolicLink(dataDir.resolve("pg_tblspc/16384"), tablespace);
        Files.createDirectory(tablespace.resolve("PG_15_1"));
        Files.writeString(tablespace.resolve("PG_15_1/table"), text);
    }

    private void isWhole(String text) throws IOException {
        assertThat(UnfinishedMarker.read(dataDir)).isEmpty();
        assertThat(base.resolve("volumes").toFile().list()).containsExactly("data");
        assertThat(dataDir.resolve("old").toFile().exists()).isEqualTo(text.equals("old"));
        assertThat(dataDir.resolve("pg_tblspc/16384/PG_15_1/table")).hasContent(text);
        assertThat(tablespace.toFile().list()).containsExactly("PG_15_1");
    }

    @Test
    void itGoesWhenTheCopyIsComplete() throws IOException {
        KeptData old = KeptData.begin(dataDir, true, () -> {});
        assertThat(dataDir).doesNotExist();
        assertThat(UnfinishedMarker.read(dataDir)).contains(UnfinishedWork.CLONE);
        fill("new");

        old.remove();

        isWhole("new");
    }

    @Test
    void itComesBackWhenTheMethodFailsOrItsAgentIsKilled() throws IOException {
        KeptData old = KeptData.begin(dataDir, true, () -> {});
        fill("half");
        old.putBack();
        isWhole("old");

        KeptData.begin(dataDir, true, () -> {});
        fill("half");
        staysUntilAnOperatorDecides();
        Files.delete(dataDir.resolve("pg_tblspc/16384")); // the link may come last
        assertThat(KeptData.finishLeftOver(dataDir)).isTrue();
        isWhole("old");
        assertThat(KeptData.finishLeftOver(dataDir)).isFalse();
    }

    @Test
    void oldDataThatWasMovedBackByHandKeepsItsTablespace() throws IOException {
        Path old = KeptData.begin(dataDir, true, () -> {}).location().orElseThrow();
        fill("half");
        DataRemoval.deleteTree(dataDir);
        Files.move(old, dataDir);

        assertThatThrownBy(() -> KeptData.finishLeftOver(dataDir))
                .hasMessageContaining("ts/.kumki-old/PG_15_1");
        assertThat(UnfinishedMarker.isWhole(dataDir)).isFalse();

        DataRemoval.deleteTree(tablespace.resolve("PG_15_1"));
        KeptData.finishLeftOver(dataDir);
        isWhole("old");
    }

    @Test
    void halfACopyStaysUnfinishedIfTheOldDataWasMovedAway() throws IOException {
        Path old = KeptData.begin(dataDir, true, () -> {}).location().orElseThrow();
        fill("half");
        Files.move(old, base.resolve("rescued"));

        assertThatThrownBy(() -> KeptData.finishLeftOver(dataDir))
                .hasMessageContaining("Move it back");

        assertThat(UnfinishedMarker.isWhole(dataDir)).isFalse();
        assertThat(tablespace.resolve(".kumki-old/PG_15_1/table")).hasContent("old");
    }

    private void staysUntilAnOperatorDecides() throws IOException {
        assertThatThrownBy(() -> KeptData.finishLeftOver(dataDir))
                .hasMessageContaining("may not be its work");
        assertThatThrownBy(() -> KeptData.mustBeSettled(dataDir))
                .hasMessageContaining("data.kumki-unfinished");
        Files.delete(dataDir.resolve("global/pg_control"));
    }

    @Test
    void aBackupRestoredAfterAKillStaysAlsoWithoutOldData() throws IOException {
        KeptData.begin(dataDir, false, () -> {});
        fill("restored");

        staysUntilAnOperatorDecides();

        KeptData.mustBeSettled(dataDir);
    }

    @Test
    void aClusterThatIsBeingCreatedIsNoInterruptedCopy() throws IOException {
        DataRemoval.remove(dataDir);
        UnfinishedMarker.beginBootstrap(dataDir, WorkPlace.of(dataDir));
        fill("new");

        assertThat(KeptData.finishLeftOver(dataDir)).isFalse();

        assertThat(dataDir.resolve("new")).exists();
    }

    @Test
    void aVolumeThatArrivesWhileTheMethodRunsStays() throws IOException {
        Path memory = Path.of("/dev/shm");
        assumeTrue(
                Files.isWritable(memory)
                        && WorkPlace.of(memory).device() != WorkPlace.of(base).device(),
                "needs a second file system");
        DataRemoval.remove(dataDir);
        KeptData none = KeptData.begin(dataDir, true, () -> {});
        Path volume = Files.createTempDirectory(memory, "kumki");
        try {
            Files.createSymbolicLink(dataDir, volume);
            fill("good");

            assertThatThrownBy(none::putBack).hasMessageContaining("nothing in it is changed");

            assertThat(KeptData.finishLeftOver(dataDir)).isFalse();
            assertThat(UnfinishedMarker.isWhole(dataDir)).isTrue();
        } finally {
            DataRemoval.deleteTree(volume);
        }
    }

    @Test
    void aLinkedDataDirectoryStaysALink() throws IOException {
        Path link = Files.createSymbolicLink(base.resolve("link"), dataDir);
        dataDir = link;

        KeptData old = KeptData.begin(link, true, () -> {});
        assertThat(link).isEmptyDirectory();
        old.putBack();

        assertThat(link).isSymbolicLink();
        isWhole("old");
    }

    @Test
    void withoutRoomForBothItGoesFirst() throws IOException {
        KeptData.begin(dataDir, false, () -> {}).putBack();

        assertThat(dataDir).doesNotExist();
        assertThat(tablespace).isEmptyDirectory();
        assertThat(UnfinishedMarker.read(dataDir)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCopyThatIsMovedInWhileTheMethodRunsStays(boolean room) throws Exception {
        Path late = LateCopy.in(base);
        KeptData old = KeptData.begin(dataDir, room, () -> {});
        Files.move(late, dataDir);

        assertThatThrownBy(old::putBack).hasMessageContaining("nothing in it is changed");

        staysUntilAnOperatorDecides();
        assertThat(dataDir.resolve(LateCopy.FILE)).exists();
    }

    @Test
    void aCopyThatIsMovedInAfterAFailedMethodIsNotItsWork() throws Exception {
        Path late = LateCopy.in(base);
        // the marker that a failed method with keep_data leaves
        UnfinishedMarker.beginForeignClone(dataDir, CopyLog.of(false, List.of()));
        KeptData.mustBeSettled(dataDir);
        Files.move(dataDir, base.resolve("half"));
        Files.move(late, dataDir);

        assertThatThrownBy(() -> UnfinishedMarker.read(dataDir))
                .hasMessageContaining("remove that file if the cluster is to be used");
        staysUntilAnOperatorDecides();
    }

    @Test
    void aCopyThatIsMovedInDuringTheTrialReadIsNotMarked() throws Exception {
        Path late = LateCopy.in(base);
        KeptData.RemovalCheck trialRead =
                () -> {
                    Files.move(dataDir, base.resolve("former"));
                    Files.move(late, dataDir);
                };

        assertThatThrownBy(() -> KeptData.begin(dataDir, false, trialRead))
                .hasMessageContaining("nothing in it is changed");

        assertThat(UnfinishedMarker.isWhole(dataDir)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"volumes/data.kumki-old", "ts/.kumki-old"})
    void oldDataThatNoMarkerListsStays(String name) throws IOException {
        Path kept = Files.createDirectories(base.resolve(name).resolve("kept"));

        assertThatThrownBy(() -> KeptData.begin(dataDir, true, () -> {}))
                .hasMessageContaining(name + " holds data from before an earlier copy");

        assertThat(UnfinishedMarker.isWhole(dataDir)).isTrue();
        Files.delete(kept);
        KeptData.begin(dataDir, true, () -> {}).putBack();
        isWhole("old");
    }
}
