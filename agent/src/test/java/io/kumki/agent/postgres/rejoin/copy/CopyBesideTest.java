package io.kumki.agent.postgres.rejoin.copy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.agent.postgres.rejoin.TestServer;
import io.kumki.agent.postgres.rejoin.data.CopyLog;
import io.kumki.agent.postgres.rejoin.data.OutsidePlaces;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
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

/** A data directory with its log and a tablespace elsewhere, and the copy that replaces it. */
class CopyBesideTest {

    private static final long CLUSTER = 7_500_000_000_000_000_001L;
    private static final String SEGMENT = "00000001000000000000000";

    @TempDir Path base;
    private PostgresConfig config = TestServer.at(Path.of(""), "none").config();
    private Path dataDir = Path.of("");
    private Path wal = Path.of("");
    private Path tablespace = Path.of("");

    @BeforeEach
    void makeOldData() throws IOException {
        TestServer server = TestServer.at(base, "data");
        config = server.config();
        dataDir = server.dataDir;
        wal = Files.createDirectories(base.resolve("wal/log"));
        tablespace = Files.createDirectories(base.resolve("ts"));
        Files.createDirectories(tablespace.resolve("lost+found"));
        Files.createDirectories(tablespace.resolve("PG_14_1/1"));
        fill(dataDir, wal, tablespace, "old");
        Files.writeString(dataDir.resolve("only-old"), "old");
    }

    private static void fill(Path to, Path wal, Path tablespace, String text) throws IOException {
        byte[] control =
                ByteBuffer.allocate(8192).order(ByteOrder.nativeOrder()).putLong(CLUSTER).array();
        Files.createDirectories(to.resolve("global"));
        Files.write(to.resolve("global/pg_control"), control);
        Files.writeString(to.resolve("global/1"), text);
        Files.writeString(to.resolve("PG_VERSION"), "15\n");
        Files.createDirectories(wal.resolve("archive_status"));
        Files.writeString(wal.resolve(SEGMENT + (text.equals("old") ? "1" : "2")), text);
        Files.createSymbolicLink(to.resolve("pg_wal"), wal);
        Files.createDirectories(tablespace.resolve("PG_15_1"));
        Files.writeString(tablespace.resolve("PG_15_1/table"), text);
        Files.createDirectories(to.resolve("pg_tblspc"));
        Files.createSymbolicLink(to.resolve("pg_tblspc/16384"), tablespace);
    }

    private CopyBeside begin(boolean oldGoesFirst) throws IOException {
        CopyTargets targets =
                CopyTargets.of(
                        ClusterLinks.of(dataDir),
                        Optional.of(List.of("/there")),
                        List.of("--tablespace-mapping=/there=" + tablespace, "--max-rate=100M"));
        assertThat(targets.others()).containsExactly("--max-rate=100M");
        return CopyBeside.begin(config, targets, oldGoesFirst, 15);
    }

    /** What pg_basebackup would do with the arguments. */
    private static void copy(CopyBeside copy) throws IOException {
        fill(
                argument(copy, "--pgdata="),
                argument(copy, "--waldir="),
                argument(copy, "--tablespace-mapping=/there="),
                "new");
    }

    private static Path argument(CopyBeside copy, String start) {
        return copy.arguments().stream()
                .filter(argument -> argument.startsWith(start))
                .map(argument -> Path.of(argument.substring(start.length())))
                .findFirst()
                .orElseThrow();
    }

    private static List<String> entries(Path place) throws IOException {
        return ClusterLinks.entries(place).stream()
                .map(ClusterLinks::name)
                .filter(name -> !name.equals(OutsidePlaces.NOTE))
                .toList();
    }

    private void isWhole(String text) throws IOException {
        String segment = SEGMENT + (text.equals("old") ? "1" : "2");
        assertThat(UnfinishedMarker.read(dataDir)).isEmpty();
        assertThat(dataDir.resolve("global/1")).hasContent(text);
        assertThat(dataDir.resolve("global/pg_control")).exists();
        assertThat(dataDir.resolve("only-old").toFile().exists()).isEqualTo(text.equals("old"));
        assertThat(dataDir.resolve("standby.signal").toFile().exists())
                .isEqualTo(text.equals("new"));
        assertThat(dataDir.resolve("pg_wal").toRealPath()).isEqualTo(wal.toRealPath());
        assertThat(dataDir.resolve("pg_wal").resolve(segment)).hasContent(text);
        assertThat(entries(wal)).containsOnly("archive_status", segment);
        assertThat(dataDir.resolve("pg_tblspc/16384/PG_15_1/table")).hasContent(text);
        assertThat(entries(tablespace)).containsOnly("lost+found", "PG_14_1", "PG_15_1");
        assertThat(dataDir.toFile().list()).doesNotContain(CopyLog.STAGING, CopyLog.OLD);
    }

    @Test
    void theCopyTakesThePlaceOfTheOldDataWhenItIsComplete() throws IOException {
        CopyBeside copy = begin(false);
        copy(copy);
        assertThat(UnfinishedMarker.read(dataDir)).as("the old data is whole").isEmpty();

        copy.takePlace(Optional.of(Long.toString(CLUSTER)));

        isWhole("new");
    }

    @Test
    void aCopyThatIsNotMadeLeavesTheOldData() throws IOException {
        CopyBeside copy = begin(false);
        copy(copy);

        copy.abandon();

        isWhole("old");
    }

    @Test
    void aCopyOfAnotherClusterIsNotUsed() throws IOException {
        CopyBeside copy = begin(false);
        copy(copy);

        assertThatThrownBy(() -> copy.takePlace(Optional.of("1")))
                .hasMessageContaining("belongs to another cluster");

        copy.abandon();
        isWhole("old");
    }

    @Test
    void anAgentThatIsKilledWhileItCopiesLeavesTheOldData() throws IOException {
        copy(begin(false));

        assertThat(CopyBeside.finishLeftOver(config)).isTrue();

        isWhole("old");
        assertThat(CopyBeside.finishLeftOver(config)).isFalse();
    }

    /** An operator may have started a server on the old data while no agent was running. */
    @Test
    void theOldDataStaysIfTheAgentIsKilledBeforeTheFirstRename() throws IOException {
        CopyBeside copy = begin(false);
        copy(copy);
        copy.renaming();
        Path written = Files.writeString(dataDir.resolve("global/2"), "written since");

        assertThat(CopyBeside.finishLeftOver(config)).isTrue();

        isWhole("old");
        assertThat(written).hasContent("written since");
    }

    @Test
    void halfMadeDataIsReplacedIfTheAgentIsKilledBeforeTheFirstRename() throws IOException {
        UnfinishedMarker.beginRewind(dataDir);
        CopyBeside copy = begin(false);
        copy(copy);
        copy.renaming();

        assertThat(CopyBeside.finishLeftOver(config)).isTrue();

        isWhole("new");
    }

    /** The agent is killed after each of the renames. */
    @Test
    void aCompleteCopyIsPutInPlaceByTheNextAgent() throws IOException {
        for (int done = 1; ; done++) {
            CopyBeside copy = begin(false);
            copy(copy);
            CopyLog log = copy.renaming();
            int all = log.renames().size();
            new CopyLog(true, List.of(), log.renames().subList(0, done), List.of()).forward();
            assertThat(UnfinishedMarker.read(dataDir)).contains(UnfinishedWork.CLONE);

            assertThat(CopyBeside.finishLeftOver(config)).isTrue();

            isWhole("new");
            if (done == all) {
                assertThat(done).isGreaterThan(10);
                return;
            }
            DataRemoval.remove(dataDir);
            makeOldData();
        }
    }

    @Test
    void whatCannotBeRenamedBringsTheOldDataBack() throws IOException {
        CopyBeside copy = begin(false);
        copy(copy);
        CopyLog log = copy.renaming();
        // a name that no file system takes
        List<CopyLog.Rename> renames = new java.util.ArrayList<>(log.renames());
        renames.add(
                new CopyLog.Rename(dataDir.resolve("PG_VERSION"), base.resolve("n".repeat(300))));
        log = new CopyLog(true, log.leftovers(), renames, List.of());
        log.write(dataDir);
        new CopyLog(true, List.of(), renames.subList(0, 1), List.of()).forward();

        assertThatThrownBy(() -> CopyBeside.finishLeftOver(config))
                .hasMessageContaining("can't take the place of the old data");

        assertThat(CopyBeside.finishLeftOver(config)).isTrue();
        isWhole("old");
    }

    @Test
    void aVolumeThatIsMissingWhileTheCopyTakesItsPlaceCostsNoData() throws IOException {
        CopyBeside copy = begin(false);
        copy(copy);
        CopyLog log = copy.renaming();
        new CopyLog(true, List.of(), log.renames().subList(0, 5), List.of()).forward();
        Files.move(tablespace, base.resolve("later"));
        Files.createDirectory(tablespace); // its mount point

        assertThatThrownBy(() -> CopyBeside.finishLeftOver(config))
                .hasMessageContaining("is its volume mounted?");
        assertThatThrownBy(copy::abandon).hasMessageContaining("mount the missing volume");
        assertThatThrownBy(() -> CopyBeside.mustBeSettled(dataDir)).isInstanceOf(IOException.class);

        Files.delete(tablespace);
        Files.move(base.resolve("later"), tablespace);
        assertThat(CopyBeside.finishLeftOver(config)).isTrue();
        isWhole("new");
    }

    @Test
    void withoutRoomForBothTheOldDataGoesFirst() throws IOException {
        CopyBeside copy = begin(true);
        assertThat(UnfinishedMarker.read(dataDir)).contains(UnfinishedWork.CLONE);
        assertThat(dataDir.resolve("global")).doesNotExist();
        assertThat(tablespace.resolve("PG_15_1")).doesNotExist();
        assertThat(tablespace.resolve("PG_14_1")).exists();

        copy(copy);
        copy.takePlace(Optional.empty());

        isWhole("new");
    }

    @Test
    void aHalfMadeDirectoryStaysMarkedUntilACopyIsComplete() throws IOException {
        UnfinishedMarker.beginRewind(dataDir);

        CopyBeside copy = begin(false);
        copy(copy);
        assertThat(UnfinishedMarker.read(dataDir)).contains(UnfinishedWork.CLONE);
        copy.abandon();
        assertThat(UnfinishedMarker.read(dataDir)).contains(UnfinishedWork.CLONE);
        assertThat(dataDir.resolve("only-old")).exists();

        copy = begin(false);
        copy(copy);
        copy.takePlace(Optional.empty());
        isWhole("new");
    }

    /** As version 0.1 wrote it: the tablespace and the log were filled in their final places. */
    @Test
    void aCopyOfAnEarlierVersionThatBrokeOffIsMadeAgain() throws IOException {
        DataRemoval.clear(dataDir);
        Files.writeString(dataDir.resolve("kumki.unfinished"), "clone\ntablespace=" + tablespace);
        fill(dataDir.resolve(CopyLog.STAGING), wal, tablespace, "old");
        assertThat(UnfinishedMarker.read(dataDir)).contains(UnfinishedWork.CLONE);
        assertThat(CopyBeside.finishLeftOver(config)).isFalse();

        CopyTargets targets =
                CopyTargets.of(
                        ClusterLinks.of(dataDir),
                        Optional.of(List.of("/there")),
                        List.of("--tablespace-mapping=/there=" + tablespace, "--waldir=" + wal));
        CopyBeside copy = CopyBeside.begin(config, targets, false, 15);
        copy(copy);
        copy.takePlace(Optional.empty());

        assertThat(dataDir.resolve("pg_wal").toRealPath()).isEqualTo(wal.toRealPath());
        assertThat(entries(wal)).containsOnly("archive_status", SEGMENT + "2");
        assertThat(tablespace.resolve("PG_15_1/table")).hasContent("new");
    }

    @Test
    void whatNothingLeadsToIsReplacedOnlyIfItIsThisMembers() throws IOException {
        CopyTargets targets =
                CopyTargets.of(
                        ClusterLinks.of(dataDir),
                        Optional.of(List.of("/there")),
                        List.of("--tablespace-mapping=/there=" + tablespace, "--waldir=" + wal));
        for (Path entry : ClusterLinks.entries(dataDir)) { // rm -rf DATADIR/*
            DataRemoval.deleteTree(entry);
        }

        assertThatThrownBy(() -> CopyBeside.begin(config, targets, false, 15))
                .hasMessageContaining("isn't known to be this member's");
        assertThat(dataDir).isEmptyDirectory();

        Files.createSymbolicLink(dataDir.resolve("pg_wal"), wal);
        Files.writeString(dataDir.resolve("PG_VERSION"), "15\n");
        Files.createDirectory(dataDir.resolve("pg_tblspc"));
        Files.createSymbolicLink(dataDir.resolve("pg_tblspc/16384"), tablespace);
        OutsidePlaces.note(config);
        for (Path entry : ClusterLinks.entries(dataDir)) {
            DataRemoval.deleteTree(entry);
        }
        CopyBeside copy = CopyBeside.begin(config, targets, false, 15);
        copy(copy);
        copy.takePlace(Optional.empty());

        assertThat(wal.resolve(SEGMENT + "1")).doesNotExist();
        assertThat(dataDir.resolve("pg_wal").resolve(SEGMENT + "2")).exists();
        assertThat(dataDir.resolve("pg_tblspc/16384/PG_15_1/table")).hasContent("new");
    }

    @Test
    void aDataDirectoryThatWasMovedAwayKeepsItsTablespace() throws IOException {
        OutsidePlaces.note(config);
        Path moved = Files.move(dataDir, base.resolve("moved"));

        assertThatThrownBy(() -> begin(false)).hasMessageContaining("was moved or isn't mounted");

        assertThat(moved.resolve("pg_tblspc/16384/PG_15_1/table")).hasContent("old");
    }

    @Test
    void aVolumeThatIsNotThereYetIsMissed() throws IOException {
        assertThat(OutsidePlaces.missing(dataDir)).isEmpty();

        Files.move(wal, base.resolve("later"));
        assertThat(OutsidePlaces.missing(dataDir).orElseThrow())
                .startsWith("the WAL isn't in " + wal)
                .endsWith("is its volume mounted?");
        assertThatThrownBy(() -> begin(false)).hasMessageContaining("mount its volume");
        Files.createDirectory(wal); // its mount point
        assertThat(OutsidePlaces.missing(dataDir)).isPresent();
        Files.delete(wal);
        Files.move(base.resolve("later"), wal);

        Files.move(tablespace.resolve("PG_15_1"), base.resolve("later"));
        assertThat(OutsidePlaces.missing(dataDir).orElseThrow())
                .startsWith("a tablespace isn't in " + tablespace);
    }

    @Test
    void aDataDirectoryThatIsALinkStaysWhereItLeads() throws IOException {
        Path volume = Files.createDirectory(base.resolve("volume"));
        Files.move(dataDir, volume.resolve("data"));
        Files.createSymbolicLink(dataDir, volume.resolve("data"));

        CopyBeside copy = begin(false);
        copy(copy);
        copy.takePlace(Optional.empty());

        isWhole("new");
        assertThat(dataDir).isSymbolicLink();
        assertThat(volume.resolve("data/global/1")).hasContent("new");

        DataRemoval.deleteTree(volume.resolve("data"));
        assertThatThrownBy(() -> begin(false)).hasMessageContaining("mount its volume");
    }

    @Test
    void anEmptyWalDirectoryIsAMountPointWithoutItsVolume() throws IOException {
        Files.delete(dataDir.resolve("pg_wal"));
        Files.createDirectory(dataDir.resolve("pg_wal"));

        assertThat(OutsidePlaces.missing(dataDir))
                .contains(
                        "the WAL isn't in "
                                + dataDir.resolve("pg_wal")
                                + ": is its volume mounted?");

        Files.createFile(dataDir.resolve("backup_label"));
        assertThat(OutsidePlaces.missing(dataDir)).as("a restored backup has no WAL").isEmpty();
    }

    @Test
    void oldDataThatNoMarkerListsStays() throws IOException {
        Path kept = Files.createDirectories(tablespace.resolve(CopyLog.OLD).resolve("PG_15_1"));

        assertThatThrownBy(() -> begin(true))
                .hasMessageContaining(".kumki-old holds data from before an earlier copy");

        assertThat(kept).exists();
        DataRemoval.deleteTree(tablespace.resolve(CopyLog.OLD));
        isWhole("old");
    }
}
