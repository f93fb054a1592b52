package io.kumki.agent.postgres.rejoin.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.rejoin.archive.InheritedSegments.Archive;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InheritedSegmentsTest {

    private static final String NAME = "000000010000000000000003";
    private static final int SIZE = 1 << 20;

    @Test
    void replacesAHalfWrittenSegmentAlthoughTheServerHasReusedItsFile(@TempDir Path data)
            throws IOException {
        Path wal = Files.createDirectory(data.resolve("pg_wal"));
        byte[] content =
                ByteBuffer.allocate(SIZE)
                        .order(ByteOrder.nativeOrder())
                        .putLong(8, 3L * SIZE)
                        .array();
        Files.write(wal.resolve(NAME), content);
        Files.writeString(
                wal.resolve("00000002.history"), "1\t0/400100\tno recovery target specified\n");
        Path archived =
                Files.write(
                        Files.createDirectory(data.resolve("archive")).resolve(NAME),
                        new byte[SIZE / 2]);
        Archive archive = new Archive("cp %p archive/%f", "cp archive/%f %p", new Cancellation());

        try (InheritedSegments segments = new InheritedSegments(data)) {
            segments.open(2);
            segments.dropArchived(archive);
            assertThat(segments.names()).containsExactly(NAME);
            segments.keepCopies();
            Files.write(wal.resolve(NAME), new byte[SIZE]);

            assertThat(segments.push(NAME, archive)).isTrue();
        }

        assertThat(archived).hasBinaryContent(content);
    }
}
