package io.kumki.agent.postgres.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArchiveBacklogTest {

    private static final String SEGMENT = "000000010000000000000001";

    @Test
    void aRecycledSegmentReturnsToTheServersArchiver(@TempDir Path data) throws IOException {
        Path ready =
                Files.createFile(
                        Files.createDirectories(data.resolve("pg_wal/archive_status"))
                                .resolve(SEGMENT + ".ready"));
        Path segment = Files.writeString(data.resolve("pg_wal").resolve(SEGMENT), "commits");
        ArchiveBacklog backlog = new ArchiveBacklog(data);
        backlog.takeOver();
        backlog.protect(SEGMENT);
        Files.writeString(Files.move(segment, segment.resolveSibling("recycled")), "later WAL");
        Files.delete(ready);

        backlog.putBack();
        backlog.delete();

        assertThat(segment).hasContent("commits");
        assertThat(backlog.ofServer()).containsExactly(SEGMENT);
        assertThat(backlog.exists()).isFalse();
    }
}
