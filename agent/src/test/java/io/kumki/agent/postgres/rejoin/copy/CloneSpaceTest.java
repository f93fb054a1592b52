package io.kumki.agent.postgres.rejoin.copy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.postgres.rejoin.Source;
import io.kumki.agent.postgres.rejoin.TestServer;
import io.kumki.ha.model.ClonePurpose;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CloneSpaceTest {

    private static final long EXABYTE = 1L << 60;

    @TempDir Path base;

    private Source.Sizes sizes(Map<String, Long> bytes) {
        return new Source.Sizes(new TreeMap<>(bytes));
    }

    @Test
    void aSmallCopyHasRoom() throws IOException {
        TestServer server = TestServer.at(base, "missing/data");

        assertThat(CloneSpace.room(server.config(), sizes(Map.of("", 1000L)), List.of()))
                .isEqualTo(new CloneSpace.Room(true, Optional.empty()));
    }

    @Test
    void aCopyWithoutRoomIsRefusedWithNumbersAndRemedy() throws IOException {
        TestServer server = TestServer.at(base, "data");
        Files.createDirectories(server.dataDir);

        assertThat(
                        CloneSpace.room(server.config(), sizes(Map.of("", EXABYTE)), List.of())
                                .lacking())
                .get()
                .asString()
                .contains("1048576.0 TB")
                .contains(server.dataDir.toString())
                .contains("nothing was removed")
                .contains("postgresql.data_dir");
    }

    @Test
    void whatWouldFitOnlyWithoutTheOldDataIsNoRoomBeside() throws IOException {
        TestServer server = TestServer.at(base, "data");
        Files.createDirectories(server.dataDir);
        long free = Files.getFileStore(base).getUsableSpace();
        long old = 10 * free;
        try (RandomAccessFile sparse =
                new RandomAccessFile(server.dataDir.resolve("old").toFile(), "rw")) {
            sparse.setLength(Math.min(old, 1L << 43));
        }

        CloneSpace.Room room =
                CloneSpace.room(server.config(), CloneSpace.estimate(server.dataDir), List.of());

        assertThat(room).isEqualTo(new CloneSpace.Room(false, Optional.empty()));
        onlyTheLastStandbyIsRefused(server);
    }

    private static void onlyTheLastStandbyIsRefused(TestServer server) throws IOException {
        Path global = Files.createDirectory(server.dataDir.resolve("global"));
        Files.write(global.resolve("pg_control"), new byte[8192]);
        ClonePreparation preparation = new ClonePreparation(server.config(), Optional.empty());

        for (ClonePurpose last :
                List.of(
                        ClonePurpose.REPLACE_LAST_STANDBY,
                        ClonePurpose.REINITIALIZE_LAST_STANDBY)) {
            assertThatThrownBy(() -> preparation.prepare(Optional.empty(), last))
                    .hasMessageContaining("no room for a copy beside the old data");
        }
        assertThat(preparation.prepare(Optional.empty(), ClonePurpose.REPLACE).beside()).isFalse();
    }

    @Test
    void tablespacesCountWhereTheyAreMappedTo() throws IOException {
        TestServer server = TestServer.at(base, "data");

        assertThat(
                        CloneSpace.room(
                                        server.config(),
                                        sizes(Map.of("", 1L, "/far/away", EXABYTE)),
                                        List.of(
                                                "--tablespace-mapping=/far/away="
                                                        + base.resolve("near")))
                                .lacking())
                .get()
                .asString()
                .contains("1048576.0 TB");
    }

    @Test
    void measuresWhatLiesInADirectory() throws IOException {
        Path tree = Files.createDirectories(base.resolve("tree/deep"));
        Files.writeString(tree.resolve("file"), "12345");
        Files.createSymbolicLink(base.resolve("tree/link"), base);

        assertThat(CloneSpace.bytes(base.resolve("tree"))).isEqualTo(5);
        assertThat(CloneSpace.bytes(base.resolve("nowhere"))).isZero();
        assertThat(CloneSpace.text(1536)).isEqualTo("1.5 kB");
    }
}
