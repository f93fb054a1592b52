package io.kumki.agent.postgres;

import io.kumki.agent.ha.model.LocalServer;
import io.kumki.common.background.Background;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Observes the server within the loop's time, even if its disk hangs. Each of three ways needs less
 * than the one before: a query and files, only files, and only {@code /proc}. A way whose calls
 * hang is skipped, so that threads don't pile up. Thread-safe.
 */
final class Observations {

    /** The call keeps running after this time, but its result isn't used. */
    private static final Duration LIMIT = Duration.ofSeconds(2);

    /** Longer than a query and a new login take together. */
    private static final Duration HANGS_AFTER = Duration.ofSeconds(8);

    private final Way whole;
    private final Way withoutQuery;
    private final BooleanSupplier noProcessCanRun;
    private final Executor threads;
    private volatile Optional<LocalServer> last = Optional.empty();

    Observations(
            Callable<LocalServer> whole,
            Callable<LocalServer> withoutQuery,
            BooleanSupplier noProcessCanRun,
            Executor threads,
            LongSupplier clock) {
        this.whole = new Way(whole, HANGS_AFTER, clock);
        this.withoutQuery = new Way(withoutQuery, LIMIT, clock);
        this.noProcessCanRun = noProcessCanRun;
        this.threads = threads;
    }

    /** May never complete, if it is the first to find that the disk hangs. */
    CompletableFuture<LocalServer> next() {
        CompletableFuture<LocalServer> seen =
                whole.hangs()
                        ? lesser()
                        : whole.call()
                                .orTimeout(LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                                .exceptionallyCompose(failure ->
                                        failure instanceof TimeoutException
                                                ? lesser()
                                                : CompletableFuture.failedFuture(failure));
        return seen.thenApply(server -> {
            last = Optional.of(server);
            return server;
        });
    }

    private CompletableFuture<LocalServer> lesser() {
        return withoutQuery.hangs() ? start(this::withoutDisk) : withoutQuery.call();
    }

    private LocalServer withoutDisk() throws IOException {
        LocalServer before =
                last.filter(_ -> noProcessCanRun.getAsBoolean())
                        .orElseThrow(() -> new IOException("the data directory doesn't respond"));
        return before.withPostmaster(LocalServer.Postmaster.KILLED)
                .withAnswer(Optional.empty())
                .withRefuses(false)
                .withPromotionAsked(false);
    }

    private CompletableFuture<LocalServer> start(Callable<LocalServer> look) {
        return new Background(threads).call(look).toCompletionStage().toCompletableFuture();
    }

    private final class Way {
        private final Callable<LocalServer> look;
        private final HangingCalls calls;

        Way(Callable<LocalServer> look, Duration patience, LongSupplier clock) {
            this.look = look;
            this.calls = new HangingCalls(patience, clock);
        }

        /** Sometimes tries the way again beside the loop, only to find out whether it ends. */
        boolean hangs() {
            boolean hangs = calls.hang();
            if (hangs && calls.takeTry()) {
                var _ = call();
            }
            return hangs;
        }

        CompletableFuture<LocalServer> call() {
            return start(() -> calls.run(look));
        }
    }
}
