package io.kumki.agent.postgres.programs;

import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Repeats a step on another thread until it is closed, or until the step fails. */
public final class RepeatedStep implements AutoCloseable {
    private static final long PAUSE_MILLIS = 100;

    private final CountDownLatch closed = new CountDownLatch(1);
    private final CompletableFuture<Optional<Exception>> ended = new CompletableFuture<>();

    @FunctionalInterface
    public interface Step {
        void run() throws IOException, SQLException;
    }

    public RepeatedStep(Step step, Consumer<Exception> onFailure) {
        Thread.ofPlatform()
                .daemon()
                .name("meanwhile")
                .start(() -> {
                    try {
                        while (!closed.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS)) {
                            step.run();
                        }
                        ended.complete(Optional.empty());
                    } catch (Exception e) {
                        ended.complete(Optional.of(e));
                        onFailure.accept(e);
                    }
                });
    }

    public Optional<Exception> failure() {
        return ended.getNow(Optional.empty());
    }

    @Override
    public void close() {
        closed.countDown();
        ended.join();
    }
}
