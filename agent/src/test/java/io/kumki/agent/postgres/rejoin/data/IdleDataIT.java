package io.kumki.agent.postgres.rejoin.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.rejoin.Poll;
import io.kumki.agent.postgres.rejoin.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An operator starts the server, or turns on maintenance mode, during a copy or a rewind. */
@Timeout(120)
class IdleDataIT {

    private static final String STARTED = "a server was started there";
    private static final String PAUSED = "maintenance mode is on";

    @TempDir Path base;

    private final AtomicBoolean paused = new AtomicBoolean();
    private final Cancellation cancellation =
            new Cancellation(() -> Optional.of(PAUSED).filter(_ -> paused.get()));

    @Test
    void theDataIsNeitherReplacedNorRewound() throws Exception {
        try (TestServer a = TestServer.at(base, "a").create();
                TestServer b = TestServer.at(base, "b")) {
            a.sql("CREATE TABLE public.t (n int)");
            Supplier<OperationResult> copy =
                    () -> b.cloning().run(Optional.of(a.asUpstream()), false, cancellation);
            assertThat(copy.get()).isInstanceOf(OperationResult.Done.class);
            b.follow(a).start();
            b.promote();
            a.sql("INSERT INTO public.t VALUES (1)");
            b.sql("CHECKPOINT");
            a.stop("fast");

            a.replaceProgram("pg_rewind", waiting("pg_rewind", "\"$@\""));
            keepsData(a, () -> a.rewind().run(b.asUpstream(), cancellation));

            Supplier<OperationResult> replace =
                    () -> a.cloning().run(Optional.of(b.asUpstream()), false, cancellation);
            a.replaceProgram("pg_basebackup", waiting("pg_basebackup", "\"$@\""));
            a.replicaMethod(
                    "next",
                    new TreeMap<>(
                            Map.of("command", "touch " + base.resolve("next"), "no_params", true)));
            a.replicaMethods(List.of("basebackup", "next"));
            keepsData(a, replace);

            Path method = waiting("cp", "-a " + a.dataDir + CopyLog.OLD + " " + a.dataDir);
            a.replicaMethod("own", new TreeMap<>(Map.of("command", method.toString())));
            a.replicaMethods(List.of("own", "next"));
            CompletableFuture<OperationResult> work = begin(replace);
            paused.set(true);
            assertKept(a, work, PAUSED);

            assertThat(base.resolve("next")).as("the next method's file").doesNotExist();
            a.start();
            assertThat(a.ask("SELECT count(*) FROM public.t")).isEqualTo("5");
        }
    }

    /** Adds two rows, and leaves the server stopped. */
    private void keepsData(TestServer server, Supplier<OperationResult> discarding)
            throws Exception {
        CompletableFuture<OperationResult> work = begin(discarding);
        server.start();
        server.sql("INSERT INTO public.t VALUES (1)");
        assertKept(server, work, STARTED);
        server.stop("fast");

        work = begin(discarding);
        server.start();
        server.sql("INSERT INTO public.t VALUES (1)");
        server.stop("fast");
        assertKept(server, work, STARTED);

        work = begin(discarding);
        paused.set(true);
        assertKept(server, work, PAUSED);
    }

    /** Runs the real program, and reports only when the test removes the file {@code waits}. */
    private Path waiting(String program, String arguments) throws IOException {
        String path = TestServer.binDir().map(bin -> bin + ":").orElse("") + "$PATH";
        String text =
                """
                #!/bin/sh
                output=$(PATH=%s %s %s 2>&1) || { echo "$output" >&2; exit 1; }
                touch %4$s
                while [ -e %4$s ]; do sleep 0.05; done
                echo "$output" >&2
                """
                        .formatted(path, program, arguments, base.resolve("waits"));
        Path script = Files.writeString(base.resolve("waiting-" + program), text);
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        return script;
    }

    private CompletableFuture<OperationResult> begin(Supplier<OperationResult> discarding)
            throws Exception {
        CompletableFuture<OperationResult> work = CompletableFuture.supplyAsync(discarding);
        Poll.until(
                "the program's end",
                () -> Files.exists(base.resolve("waits")) || work.isDone(),
                ended -> ended);
        assertThat(work).isNotDone();
        return work;
    }

    private void assertKept(TestServer server, CompletableFuture<OperationResult> work, String why)
            throws IOException {
        Files.delete(base.resolve("waits"));
        assertThat(work.join()).asString().contains("stays as it is, because " + why);
        assertThat(server.dataDir.resolve(CopyLog.STAGING)).doesNotExist();
        assertThat(UnfinishedMarker.read(server.dataDir)).isEmpty();
        paused.set(false);
    }
}
