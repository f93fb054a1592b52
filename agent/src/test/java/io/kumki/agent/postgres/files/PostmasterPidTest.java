package io.kumki.agent.postgres.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class PostmasterPidTest {

    private static String file(long pid, long startSecond) {
        return pid + "\n/data\n" + startSecond + "\n5433\n/run\nlocalhost\n  123  456\nready   \n";
    }

    @Test
    void readsPortAndStatus() {
        PostmasterPid pid = PostmasterPid.parse(file(4711, 1_700_000_000)).orElseThrow();

        assertThat(pid.pid()).isEqualTo(4711);
        assertThat(pid.port()).isEqualTo(5433);
        assertThat(pid.accepting()).isTrue();
    }

    @Test
    void aFileThatIsJustBeingWrittenSaysNothing() {
        assertThat(PostmasterPid.parse("")).isEmpty();
        assertThat(PostmasterPid.parse("4711\n/da")).isEmpty();
    }

    @Test
    void aSingleUserServerIsNoPostmaster() {
        PostmasterPid pid = PostmasterPid.parse(file(-4711, 1_700_000_000)).orElseThrow();

        assertThat(pid.singleUser()).isTrue();
        assertThat(pid.postmaster(Path.of("/data"))).isEmpty();
    }

    @Test
    void aForeignProcessWithTheSameNumberIsNoPostmaster() {
        // process 1 lives, but it did not start in 2001
        assertThat(
                        PostmasterPid.parse(file(1, 1_000_000_000))
                                .orElseThrow()
                                .postmaster(Path.of("/data")))
                .isEmpty();
    }

    /** A signal to process 0 would reach the agent's own group. */
    @Test
    void nobodyIsNoPostmaster() {
        for (long none : new long[] {0, Integer.MIN_VALUE}) {
            assertThat(
                            PostmasterPid.parse(file(none, 1_700_000_000))
                                    .orElseThrow()
                                    .postmaster(Path.of("/data")))
                    .isEmpty();
            assertThat(ProcessIdentity.of(none)).isEmpty();
        }
    }

    /** It has ended, though its parent hasn't asked how: it neither serves nor reacts. */
    @Test
    @Timeout(10)
    void aZombieIsNoProcess() throws IOException {
        // the shell becomes a program that never asks for its child
        Process parent =
                new ProcessBuilder("sh", "-c", "sleep 0.2 & echo $!; exec sleep 60").start();
        try (var output = parent.inputReader()) {
            long child = Long.parseLong(output.readLine().strip());
            await().until(() -> status(child).contains("State:\tZ"));
            assertThat(ProcessIdentity.of(child)).isEmpty();
        } finally {
            parent.destroyForcibly();
        }
    }

    /** A killed PgBouncer is in this state for a moment, and its second thread keeps the port. */
    @Test
    @Timeout(60)
    void aProcessLivesUntilItsLastThreadEnds(@TempDir Path directory)
            throws IOException, InterruptedException {
        Path program = directory.resolve("threads");
        Files.writeString(
                directory.resolve("threads.c"),
                """
                #include <pthread.h>
                #include <stdio.h>
                #include <unistd.h>
                static void *idle(void *unused) { sleep(60); return unused; }
                int main(void) {
                    pthread_t second;
                    pthread_create(&second, NULL, idle, NULL);
                    getchar();
                    pthread_exit(NULL);
                }
                """);
        Process compiler =
                new ProcessBuilder("cc", "-pthread", "-o", program.toString(), program + ".c")
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start();
        assertThat(compiler.waitFor()).isZero();
        Process child = new ProcessBuilder(program.toString()).start();
        try {
            ProcessIdentity process = ProcessIdentity.of(child.pid()).orElseThrow();
            child.getOutputStream().close();
            await().until(() -> status(child.pid()).contains("State:\tZ"));
            assertThat(process.alive()).isTrue();
            assertThat(process.stuck()).isFalse();

            child.destroyForcibly();
            assertThat(process.endsWithin(Duration.ofSeconds(30))).isTrue();
        } finally {
            child.destroyForcibly();
        }
    }

    /** A copy of a running server's data names that server: to stop it would be an outage. */
    @Test
    void aCopyOfTheFileDoesNotNameTheServerOfTheOriginal(@TempDir Path directory)
            throws IOException {
        Path original = Files.createDirectory(directory.resolve("original"));
        Path copy = Files.createDirectory(directory.resolve("copy"));
        Path link = Files.createSymbolicLink(directory.resolve("link"), original);
        // the shell ends, so that the server isn't our child
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", "sleep 60 >&2 & echo $!");
        Process starter = shell.directory(original.toFile()).start();
        long server;
        try (var output = starter.inputReader()) {
            server = Long.parseLong(output.readLine().strip());
        }
        try {
            Instant start =
                    ProcessHandle.of(server).orElseThrow().info().startInstant().orElseThrow();
            PostmasterPid now =
                    PostmasterPid.parse(file(server, start.getEpochSecond())).orElseThrow();
            PostmasterPid byAnotherClock =
                    PostmasterPid.parse(file(server, 1_000_000_000)).orElseThrow();

            for (PostmasterPid pid : List.of(now, byAnotherClock)) {
                assertThat(pid.postmaster(original)).isPresent();
                assertThat(pid.postmaster(link)).isPresent();
                assertThat(pid.postmaster(copy)).isEmpty();
            }
        } finally {
            ProcessHandle.of(server).ifPresent(ProcessHandle::destroyForcibly);
        }
    }

    private static String status(long pid) throws IOException {
        return Files.readString(Path.of("/proc/" + pid + "/status"));
    }

    @Test
    void weAreNotThePostmaster() {
        long self = ProcessHandle.current().pid();
        long start = ProcessHandle.current().info().startInstant().orElseThrow().getEpochSecond();

        assertThat(
                        PostmasterPid.parse(file(self, start))
                                .orElseThrow()
                                .postmaster(Path.of("/data")))
                .isEmpty();
    }
}
