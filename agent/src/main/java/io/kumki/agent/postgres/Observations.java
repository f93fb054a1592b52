package io.kumki.agent.postgres;

import io.kumki.common.background.Background;
import io.kumki.ha.model.LocalServer;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Observes the server within the loop's time, even if its disk hangs. There are three depths of
 * observation: with a query, with files alone, and with {@code /proc} alone. A depth whose calls
 * hang is skipped, so that threads don't pile up. Thread-safe.
 */
final class Observations {

    /** The call keeps running after this time, but its result then shows only a sign of life. */
    private static final Duration LIMIT = Duration.ofSeconds(2);

    /** Longer than a query and a new login take together. */
    private static final Duration HANGS_AFTER = Duration.ofSeconds(8);

    /** A late answer counts for this long. The next observation of a slow server ends earlier. */
    private static final Duration LATE_ANSWER_COUNTS = Duration.ofSeconds(4);

    private final LongSupplier clock;
    private volatile OptionalLong lateAnswerNanos = OptionalLong.empty();
    private final Depth withQuery;
    private final Depth withoutQuery;
    private final BooleanSupplier noProcessCanRun;
    private final Executor threads;
    private volatile Optional<LocalServer> last = Optional.empty();
    private final Set<Runnable> awaited = ConcurrentHashMap.newKeySet();
    private volatile boolean held;

    Observations(
            Callable<LocalServer> withQuery,
            Callable<LocalServer> withoutQuery,
            BooleanSupplier noProcessCanRun,
            Executor threads,
            LongSupplier clock) {
        this.clock = clock;
        this.withQuery = new Depth(() -> notingLateAnswer(withQuery), HANGS_AFTER, clock);
        this.withoutQuery = new Depth(withoutQuery, LIMIT, clock);
        this.noProcessCanRun = noProcessCanRun;
        this.threads = threads;
    }

    /** May never complete, if it is the first to find that the disk hangs. */
    CompletableFuture<LocalServer> next() {
        CompletableFuture<LocalServer> seen = held || withQuery.hangs() ? fallBack() : query();
        return seen.thenApply(server -> {
            last = Optional.of(server);
            return server;
        });
    }

    private CompletableFuture<LocalServer> query() {
        CompletableFuture<LocalServer> answer =
                withQuery.call().orTimeout(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        Runnable giveUp = () -> answer.completeExceptionally(new TimeoutException());
        awaited.add(giveUp);
        return answer.whenComplete((_, _) -> awaited.remove(giveUp))
                .exceptionallyCompose(failure ->
                        failure.getCause() instanceof TimeoutException
                                ? fallBack()
                                : CompletableFuture.failedFuture(failure));
    }

    /** A suspended server answers no query, so those under way count as timed out. */
    void isHeld(boolean now) {
        held = now;
        if (now) {
            awaited.forEach(Runnable::run);
        }
    }

    private LocalServer notingLateAnswer(Callable<LocalServer> look) throws Exception {
        long began = clock.getAsLong();
        LocalServer seen = look.call();
        long now = clock.getAsLong();
        if (now - began >= LIMIT.toNanos() && seen.running() && !seen.silent()) {
            lateAnswerNanos = OptionalLong.of(now);
        }
        return seen;
    }

    private CompletableFuture<LocalServer> fallBack() {
        return withoutQuery.hangs()
                ? start(this::withoutDisk)
                : withoutQuery
                        .call()
                        .thenApply(seen ->
                                seen.silent() && (held || answersLate()) ? seen.refusing() : seen);
    }

    private boolean answersLate() {
        return lateAnswerNanos.stream()
                .anyMatch(then -> clock.getAsLong() - then < LATE_ANSWER_COUNTS.toNanos());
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

    private final class Depth {
        private final Callable<LocalServer> look;
        private final HangingCalls calls;

        Depth(Callable<LocalServer> look, Duration patience, LongSupplier clock) {
            this.look = look;
            this.calls = new HangingCalls(patience, clock);
        }

        /** Sometimes tries this depth again beside the loop, only to find out whether it ends. */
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
