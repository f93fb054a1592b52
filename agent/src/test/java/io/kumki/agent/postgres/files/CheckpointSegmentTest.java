package io.kumki.agent.postgres.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.model.LocalServer.ClusterState;
import io.kumki.ha.model.LocalServer.ControlData;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With segments of 1 MB, and the last checkpoint at 1/500060. */
class CheckpointSegmentTest {

    private static final int SEGMENT_BYTES = 1 << 20;

    @TempDir Path data;

    @Test
    void theSegmentMayBeOnAnEarlierTimeline() throws IOException {
        segment("000000010000000100000005", "1/500000");

        assertThat(CheckpointSegment.missing(data, control(ClusterState.IN_ARCHIVE_RECOVERY)))
                .isEmpty();
    }

    @Test
    void aRecycledSegmentHasOnlyTheName() throws IOException {
        segment("000000020000000100000005", "1/200000");

        assertThat(CheckpointSegment.missing(data, control(ClusterState.SHUT_DOWN_IN_RECOVERY)))
                .get()
                .asString()
                .startsWith("pg_wal lacks the last checkpoint (1/500060)");
    }

    @Test
    void aPrimaryIsLeftToPostgresWhichRefusesToStart() throws IOException {
        segment("000000020000000100000002", "1/200000");

        assertThat(CheckpointSegment.missing(data, control(ClusterState.IN_PRODUCTION))).isEmpty();
    }

    private void segment(String name, String pageAddress) throws IOException {
        ByteBuffer content = ByteBuffer.allocate(SEGMENT_BYTES).order(ByteOrder.nativeOrder());
        content.putLong(8, Lsn.parse(pageAddress).bytes());
        Files.write(Files.createDirectories(data.resolve("pg_wal")).resolve(name), content.array());
    }

    private static ControlData control(ClusterState state) {
        Lsn checkpoint = Lsn.parse("1/500060");
        return new ControlData(
                "1",
                state,
                2,
                checkpoint,
                checkpoint,
                2,
                true,
                false,
                false,
                true,
                false,
                false,
                false);
    }
}
