package io.kumki.agent.postgres.rejoin.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.rejoin.Poll;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a stopped server hasn't archived, before pg_rewind may delete it. */
@Timeout(30)
class ReadySegmentsTest {

    private static final String FIRST = "000000010000000000000001";
    private static final String SECOND = "000000010000000000000002";

    @TempDir private Path data;
    @TempDir private Path archive;

    @BeforeEach
    void twoSegmentsAreDue() throws IOException {
        Files.createDirectories(status());
        for (String segment : List.of(SECOND, FIRST)) {
            Files.writeString(data.resolve("pg_wal").resolve(segment), segment);
            Files.createFile(status().resolve(segment + ".ready"));
        }
        Files.createFile(status().resolve("00000002.history.ready"));
    }

    @Test
    void goIntoTheArchiveOldestFirst() throws IOException {
        String command = "cp %p " + archive + "/%f && echo %f >> " + archive + "/order";
        assertThat(archive(command, Optional.empty())).isZero();
        assertThat(Files.readAllLines(archive.resolve("order"))).containsExactly(FIRST, SECOND);
        assertThat(archive.resolve(SECOND)).hasContent(SECOND);
        assertThat(names()).contains(FIRST + ".done", SECOND + ".done");
        assertThat(archive(command, Optional.empty())).isZero();
        assertThat(Files.readAllLines(archive.resolve("order"))).hasSize(2);
    }

    @Test
    void stayDueWhenTheArchiveIsDown() throws IOException {
        assertThat(archive("false", Optional.empty())).isEqualTo(2);
        assertThat(names()).contains(FIRST + ".ready", SECOND + ".ready");
    }

    /** It was archived, and the server crashed before it had noted that. */
    @Test
    void oneThatIsThereAlreadyStopsNoOther() throws IOException {
        Files.writeString(archive.resolve(FIRST), FIRST);
        String careful = "test ! -f " + archive + "/%f && cp %p " + archive + "/%f";

        assertThat(archive(careful, Optional.empty())).isEqualTo(1);
        assertThat(archive.resolve(SECOND)).hasContent(SECOND);
        assertThat(archive(careful, Optional.of("cp " + archive + "/%f %p"))).isZero();
        assertThat(names()).contains(FIRST + ".done", SECOND + ".done");
    }

    @Test
    void anotherFileOfThatNameIsNoProof() throws IOException {
        Files.writeString(archive.resolve(FIRST), "of a lost member");

        assertThat(archive("false", Optional.of("cp " + archive + "/%f %p"))).isEqualTo(2);
        assertThat(data.resolve("pg_wal").toFile().list())
                .containsOnly("archive_status", FIRST, SECOND);
    }

    @Test
    void aCancellationLeavesNoHalfFileInTheArchive() throws Exception {
        String slow = "printf 0000 > %1$s/%%f && sleep 2 && cp %%p %1$s/%%f".formatted(archive);
        Cancellation cancellation = new Cancellation();
        FutureTask<Integer> left =
                new FutureTask<>(
                        () -> ReadySegments.archive(data, slow, Optional.empty(), cancellation));
        Thread.ofVirtual().start(left);
        Poll.until("the upload has begun", () -> archive.resolve(FIRST), Files::exists);

        cancellation.cancel();

        assertThat(left.get()).isEqualTo(1);
        assertThat(archive.resolve(FIRST)).hasContent(FIRST);
        assertThat(names()).contains(FIRST + ".done", SECOND + ".ready");
    }

    private int archive(String command, Optional<String> restoreCommand) throws IOException {
        return ReadySegments.archive(data, command, restoreCommand, new Cancellation());
    }

    private Path status() {
        return data.resolve("pg_wal").resolve("archive_status");
    }

    private List<String> names() throws IOException {
        try (Stream<Path> files = Files.list(status())) {
            return files.map(file -> file.getFileName().toString()).toList();
        }
    }
}
