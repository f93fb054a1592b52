package io.kumki.agent.postgres.rejoin.rewind;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RewindSpaceTest {

    private static final long SEGMENT = 16L << 20;

    @Test
    void onlyTheSegmentsThatAreNewHereNeedRoom(@TempDir Path wal) throws IOException {
        String common = "000000010000000000000001";
        Files.createFile(wal.resolve(common));
        Map<String, Long> ofSource =
                Map.of(
                        common,
                        SEGMENT,
                        "000000020000000000000002",
                        SEGMENT,
                        "000000020000000000000003",
                        SEGMENT,
                        "archive_status",
                        4096L);

        assertThat(RewindSpace.lacking(wal, ofSource, 2 * SEGMENT)).isEmpty();
        assertThat(RewindSpace.lacking(wal, ofSource, SEGMENT).orElseThrow())
                .contains("needs 32.0 MB", "16.0 MB are free", "nothing was changed");
    }
}
