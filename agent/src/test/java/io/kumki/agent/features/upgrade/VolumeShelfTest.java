package io.kumki.agent.features.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.DataRemoval;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MajorUpgrade;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The exchange of the data stops at each entry, and continues. */
class VolumeShelfTest {

    private static final List<String> FILES =
            List.of(
                    "PG_VERSION",
                    "global/pg_control",
                    "base/1",
                    "pg_xact/0000",
                    "pg_wal/000000010000000000000001");
    private static final MajorUpgrade UPGRADE =
            new MajorUpgrade(
                    15, 17, "1", "2", Optional.empty(), Lsn.ZERO, MajorUpgrade.Stage.UNCONFIRMED);

    @ParameterizedTest
    @ValueSource(
            strings = {
                "old/pg_wal/000000010000000000000001",
                "old/base",
                "old/pg_xact",
                "../PG_VERSION"
            })
    void anInterruptedExchangeMixesNothing(String blocked, @TempDir Path data) throws Exception {
        VolumeShelf shelf = VolumeShelf.of(data);
        fill(data, "15");
        fill(shelf.files().next(), "17");
        shelf.commit(UPGRADE);
        Path obstacle = shelf.files().shelf().resolve(blocked);
        Files.deleteIfExists(obstacle);
        Files.createDirectories(obstacle.resolve("obstacle"));
        assertThatIOException().isThrownBy(shelf::exchange);
        assertThat(ControlFile.exists(data)).isFalse();
        DataRemoval.deleteTree(obstacle);

        shelf.exchange();

        shelf.advance(VolumeShelf.Step.FINISH, VolumeShelf.Step.CONFIRM);
        assertThat(shelf.discardIfConfirmed(UPGRADE)).isFalse();
        for (String file : FILES) {
            assertThat(data.resolve(file)).hasContent("17");
            assertThat(shelf.keptCopy().orElseThrow().resolve(file)).hasContent("15");
        }
    }

    private static void fill(Path data, String version) throws IOException {
        for (String file : FILES) {
            Files.createDirectories(data.resolve(file).resolveSibling(".").normalize());
            Files.writeString(data.resolve(file), version);
        }
    }
}
