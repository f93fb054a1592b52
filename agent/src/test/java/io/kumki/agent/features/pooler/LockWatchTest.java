package io.kumki.agent.features.pooler;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LockWatchTest {

    private static final String LOST = "WARNING:  you don't own a lock of type ExclusiveLock\n";

    @Test
    void onlyANewWarningInTheServersLogIsReported(@TempDir Path data) throws IOException {
        Problems problems = new Problems();
        LockWatch watch = new LockWatch(problems);
        watch.check(data);
        Files.writeString(data.resolve("current_logfiles"), "csvlog server.csv\n");
        Path log = Files.writeString(data.resolve("server.csv"), LOST);
        watch.check(data);
        Files.writeString(log, "LOG:  checkpoint starting\n", StandardOpenOption.APPEND);
        watch.check(data);
        assertThat(problems.all()).isEmpty();

        Files.writeString(log, LOST, StandardOpenOption.APPEND);
        watch.check(data);
        watch.check(data);

        assertThat(problems.all()).singleElement().asString().startsWith(LockWatch.SUMMARY);
    }
}
