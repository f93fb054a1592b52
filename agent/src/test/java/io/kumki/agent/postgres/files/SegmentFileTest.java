package io.kumki.agent.postgres.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SegmentFileTest {

    private static final int SIZE = 1 << 20;
    private static final int PAGE = 8192;

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 37, 127, 128})
    void theRestOfASwitchedSegmentIsNotUsed(int pages, @TempDir Path wal) throws IOException {
        ByteBuffer content = ByteBuffer.allocate(SIZE).order(ByteOrder.nativeOrder());
        for (int page = 0; page < pages; page++) {
            content.putLong(page * PAGE + 8, 3L * SIZE + (long) page * PAGE);
        }
        Path file = Files.write(wal.resolve("000000010000000000000003"), content.array());

        assertThat(SegmentFile.usedBytes(file)).hasValue((long) pages * PAGE);
        assertThat(SegmentFile.usedBytes(wal.resolve("000000010000000000000004"))).isEmpty();
    }
}
