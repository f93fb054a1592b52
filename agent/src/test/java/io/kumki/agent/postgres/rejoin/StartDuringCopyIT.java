package io.kumki.agent.postgres.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An operator starts a server while a new base backup is made for its data directory. */
@Timeout(120)
class StartDuringCopyIT {

    @TempDir Path base;

    @Test
    void theDataIsNotReplaced() throws Exception {
        try (TestServer a = TestServer.at(base, "a").create();
                TestServer b = TestServer.at(base, "b").create()) {
            b.sql("CREATE TABLE public.t (n int)");
            b.replaceProgram("pg_basebackup", waitingBasebackup());
            b.replicaMethod(
                    "other",
                    new TreeMap<>(
                            Map.of(
                                    "command",
                                    "touch " + base.resolve("other"),
                                    "no_params",
                                    true)));
            b.replicaMethods(List.of("basebackup", "other"));

            b.stop("fast");
            CompletableFuture<OperationResult> runs = completeCopy(a, b);
            b.start();
            b.sql("INSERT INTO public.t VALUES (1)");
            assertRefused(runs, b);

            b.stop("fast");
            CompletableFuture<OperationResult> ran = completeCopy(a, b);
            b.start();
            b.sql("INSERT INTO public.t VALUES (2)");
            b.stop("fast");
            assertRefused(ran, b);

            b.start();
            assertThat(b.ask("SELECT sum(n) FROM public.t")).isEqualTo("3");
        }
    }

    /** Makes the copy, and exits only when the test removes the file {@code copied}. */
    private Path waitingBasebackup() throws IOException {
        String real = TestServer.binDir().map(bin -> bin + "/").orElse("") + "pg_basebackup";
        Path script =
                Files.writeString(
                        base.resolve("basebackup"),
                        """
                        #!/bin/sh
                        %s "$@" || exit
                        touch %2$s
                        while [ -e %2$s ]; do sleep 0.05; done
                        """
                                .formatted(real, base.resolve("copied")));
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        return script;
    }

    private CompletableFuture<OperationResult> completeCopy(TestServer from, TestServer to)
            throws Exception {
        CompletableFuture<OperationResult> result =
                CompletableFuture.supplyAsync(() ->
                        to.cloning()
                                .run(Optional.of(from.asUpstream()), false, new Cancellation()));
        Await.until(
                "a complete copy", () -> Files.exists(base.resolve("copied")), exists -> exists);
        return result;
    }

    private void assertRefused(CompletableFuture<OperationResult> copy, TestServer server)
            throws IOException {
        Files.delete(base.resolve("copied"));
        assertThat(copy.join())
                .isInstanceOfSatisfying(
                        OperationResult.Failed.class,
                        failed -> assertThat(failed.reason()).contains("a server was started in"));
        assertThat(base.resolve("other")).as("the next method's file").doesNotExist();
        assertThat(server.dataDir.resolve(CopyLog.STAGING)).doesNotExist();
        assertThat(UnfinishedMarker.read(server.dataDir)).isEmpty();
    }
}
