package io.kumki.agent.postgres.programs;

import io.kumki.common.background.Background;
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
        Background.platform("repeated-step")
                .run(() -> {
                    while (!closed.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS)) {
                        step.run();
                    }
                })
                .onComplete(result -> {
                    Optional<Exception> failure =
                            Optional.ofNullable(result.cause())
                                    .map(cause ->
                                            cause instanceof Exception known
                                                    ? known
                                                    : new IOException(cause));
                    ended.complete(failure);
                    failure.ifPresent(onFailure);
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
