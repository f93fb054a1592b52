package io.kumki.agent.features.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.files.CoveredServerMarker;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.ha.restore.RestoreFacts.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A data directory behind a link, with separate WAL, and prepared data beside it. */
class DataShelfTest {

    private static final String SEGMENT = "000000010000000000000001";

    private final Path home;
    private final Path dataDir;
    private final Path wal;
    private final DataShelf shelf;

    DataShelfTest(@TempDir Path directory) throws IOException {
        home = directory.toRealPath();
        dataDir = Files.createSymbolicLink(home.resolve("data"), Path.of("disk"));
        wal = Files.createDirectory(home.resolve("wal"));
        shelf = DataShelf.of(dataDir);
        DataShelf.create(shelf.live());
        Files.createSymbolicLink(dataDir.resolve("pg_wal"), Path.of("../wal"));
        fill(dataDir, "old");
        DataShelf.create(shelf.prepared());
        SeparateWal.of(dataDir).orElseThrow().provideFor(shelf.prepared());
        fill(shelf.prepared(), "new");
        DataShelf.mark(shelf.prepared(), 7);
    }

    private static void fill(Path data, String text) throws IOException {
        Files.writeString(
                Files.createDirectory(data.resolve("global")).resolve("pg_control"), text);
        Files.writeString(
                Files.createDirectory(data.resolve("pg_wal/archive_status"))
                        .resolveSibling(SEGMENT),
                text);
    }

    private static void assertHolds(Path data, String text) {
        assertThat(data.resolve("global/pg_control")).hasContent(text);
        assertThat(data.resolve("pg_wal/" + SEGMENT)).hasContent(text);
    }

    private static Path relink(Path data, Path target) throws IOException {
        Files.delete(data.resolve("pg_wal"));
        return Files.createSymbolicLink(data.resolve("pg_wal"), target);
    }

    /** What an agent leaves if it is killed after this many steps of an installation. */
    private void interruptAfter(int count) throws Exception {
        Path aside = home.resolve("wal.kumki-restore/wal-old");
        List<Callable<Path>> steps =
                List.of(
                        () -> relink(dataDir, aside),
                        () -> Files.move(wal, aside),
                        () -> Files.move(shelf.live(), shelf.kept(0)),
                        () -> Files.move(shelf.prepared().resolve("pg_wal").toRealPath(), wal),
                        () -> relink(shelf.prepared(), wal));
        for (Callable<Path> step : steps.subList(0, count)) {
            step.call();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5})
    void anInterruptedInstallationIsFinished(int steps) throws Exception {
        interruptAfter(steps);

        DataShelf.of(dataDir).install(shelf.prepared());

        assertHolds(dataDir, "new");
        assertHolds(shelf.kept(0), "old");
        assertThat(wal.resolve(SEGMENT)).hasContent("new");
        assertThat(shelf.look().live()).hasValue(7);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4, 5})
    void anInterruptedInstallationIsUndone(int steps) throws Exception {
        interruptAfter(steps);
        assertThat(shelf.look().missing()).isTrue();

        shelf.install(shelf.kept(0));
        shelf.delete(Disk.PREPARED);

        assertHolds(dataDir, "old");
        assertThat(ClusterLinks.entries(home)).containsExactly(dataDir, shelf.live(), wal);
    }

    @Test
    void walThatTheLiveDataUsesIsNotDeleted() throws IOException {
        relink(dataDir, shelf.prepared().resolve("pg_wal").toRealPath()); // as after "cp -a"

        shelf.delete(String.valueOf(shelf.prepared().getFileName()));

        assertThat(shelf.prepared()).doesNotExist();
        assertThat(dataDir.resolve("pg_wal/" + SEGMENT)).hasContent("new");
    }

    @Test
    void keptDataIsIncompleteWithoutItsWalVolume(@TempDir Path kept, @TempDir Path volume)
            throws IOException {
        Files.createFile(Files.createDirectory(kept.resolve("global")).resolve("pg_control"));
        Path wal = volume.resolve("wal");
        Files.createSymbolicLink(kept.resolve("pg_wal"), wal);
        assertThat(DataShelf.complete(kept)).isFalse();

        Files.createFile(Files.createDirectory(wal).resolve("000000010000000000000003"));

        assertThat(DataShelf.complete(kept)).isTrue();
        CoveredServerMarker.write(kept);
        assertThat(DataShelf.complete(kept)).isFalse();
    }

    @Test
    void configurationIsCarriedOverAndDataIsNot() throws IOException {
        Files.createDirectory(dataDir.resolve("tls"));
        List<String> carried = List.of("pg_hba.conf", "tls/server.key");
        List<String> left =
                List.of("postmaster.pid", "standby.signal", "kumki.generation.9", "tls/old.log");
        for (String name : Stream.concat(carried.stream(), left.stream()).toList()) {
            Files.writeString(dataDir.resolve(name), "now");
        }

        Path outdated = Files.createFile(shelf.prepared().resolve("kumki.single"));

        CarriedFiles.copyConfiguration(dataDir, shelf.prepared());

        assertThat(outdated).doesNotExist();
        assertThat(DataShelf.generation(shelf.prepared())).hasValue(7);

        carried.forEach(name -> assertThat(shelf.prepared().resolve(name)).hasContent("now"));
        left.forEach(name -> assertThat(shelf.prepared().resolve(name)).doesNotExist());
        assertHolds(shelf.prepared(), "new");
    }

    @Test
    void whatTheConfigurationIncludesIsCarriedOverAsItIs() throws IOException {
        Files.writeString(
                dataDir.resolve("postgresql.base.conf"),
                "include_dir 'empty'\nINCLUDE_IF_EXISTS = 'a/b/site.cfg' # ours\ninclude_dir 'conf.d'\n");
        Files.createDirectories(dataDir.resolve("empty"));
        Files.createDirectories(dataDir.resolve("conf.d"));
        Path deep = Files.createDirectories(dataDir.resolve("a/b"));
        Files.writeString(deep.resolve("site.cfg"), "include 'next'\n");
        Files.writeString(deep.resolve("next"), "include 'site.cfg'\n");
        Path removed =
                Files.createDirectory(shelf.prepared().resolve("conf.d")).resolve("old.conf");
        Files.createFile(removed);

        CarriedFiles.copyConfiguration(dataDir, shelf.prepared());

        assertThat(shelf.prepared().resolve("empty")).isEmptyDirectory();
        assertThat(shelf.prepared().resolve("a/b/next"))
                .hasSameTextualContentAs(deep.resolve("next"));
        assertThat(removed).doesNotExist();
    }

    @Test
    void nothingMovesWhileTheWalVolumeIsMissing() throws IOException {
        Path unmounted = Files.move(wal, home.resolve("unmounted"));

        assertThatThrownBy(shelf::setAside).hasMessageContaining("is its volume mounted?");

        Files.move(unmounted, wal);
        assertHolds(dataDir, "old");
    }

    @Test
    void otherFilesAmongTheWalAreRefused() throws IOException {
        Files.createDirectory(wal.resolve("archive"));

        assertThatThrownBy(shelf::setAside).hasMessageContaining("archive isn't WAL");
        assertHolds(dataDir, "old");
    }

    @Test
    void tablespacesAreRefused() throws IOException {
        Files.createSymbolicLink(
                Files.createDirectory(dataDir.resolve("pg_tblspc")).resolve("16384"), home);

        assertThatThrownBy(shelf::setAside).hasMessageContaining("tablespaces");
        assertHolds(dataDir, "old");
    }

    @Test
    void keptDataIsNeverOverwritten() throws IOException {
        shelf.setAside();
        Files.createDirectory(dataDir.resolve("pg_wal"));
        fill(dataDir, "later");

        shelf.setAside();

        assertHolds(shelf.kept(0), "later");
        assertHolds(ClusterLinks.entries(shelf.shelf()).get(1), "old");
    }

    @Test
    void aFailedMethodsCopyIsNeverKeptAsCompleteData() throws IOException {
        shelf.setAside();
        Files.createDirectory(dataDir.resolve("pg_wal"));
        fill(dataDir, "half");
        Files.writeString(home.resolve("data.kumki-unfinished"), "clone\n");
        assertThat(shelf.holds(0)).isFalse();

        shelf.setAside();

        assertHolds(shelf.kept(0), "old");
        Path half = shelf.shelf().resolve("generation-incomplete");
        assertHolds(half, "half");
        assertThat(DataShelf.complete(half)).isFalse();
    }

    @Test
    void aFailedMethodsMarkerDoesNotApplyToInstalledData() throws IOException {
        shelf.setAside();
        Files.writeString(home.resolve("data.kumki-unfinished"), "clone\n");

        shelf.install(shelf.kept(0));

        assertThat(UnfinishedMarker.read(dataDir)).isEmpty();
    }

    @Test
    void nothingMovesWhileAMethodsOldDataIsBesideTheDirectory() throws IOException {
        Files.writeString(
                home.resolve("data.kumki-unfinished"),
                "whole\nfrom=" + shelf.live() + "\nto=" + shelf.live() + ".kumki-old\n");

        assertThatThrownBy(shelf::setAside).hasMessageContaining("must be restored first");
        assertHolds(dataDir, "old");
    }
}
