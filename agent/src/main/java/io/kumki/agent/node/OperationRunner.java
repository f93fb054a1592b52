package io.kumki.agent.node;

import io.kumki.agent.postgres.PostgresServer;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.time.LoopClock;
import io.kumki.ha.model.CleanShutdown;
import io.kumki.ha.model.ClonePurpose;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.OperationOutcome;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.events.NodeEvent;
import io.vertx.core.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs one operation at a time on the local server; only a fence may take the place of another. */
final class OperationRunner {

    private static final Logger LOG = LoggerFactory.getLogger(OperationRunner.class);

    /** A standby that recovers longer than this is reported as starting, not as failed. */
    private static final Duration STANDBY_START_LIMIT = Duration.ofSeconds(60);

    /** A promotion fails if it neither ends nor replays any WAL for this long. */
    private static final Duration PROMOTE_LIMIT = Duration.ofSeconds(60);

    /** An immediate shutdown needs milliseconds; a server that misses this is killed. */
    private static final Duration FENCE_LIMIT = Duration.ofSeconds(1);

    private final PostgresServer server;
    private final ConfigurationSource config;
    private final LoopClock clock;
    private final CallbackChoice callbacks;
    private final Runnable onProgress;
    private final BiConsumer<Instant, NodeEvent> events;
    private @Nullable Run current;

    /** An operation that is over. */
    record Ended(Situation.Ongoing operation, OperationOutcome outcome) {}

    private static final class Run {
        final Operation operation;
        final long startedNanos;
        final Cancellation cancellation;
        Optional<CleanShutdown> shutdown = Optional.empty();
        Future<OperationOutcome> work = Future.succeededFuture(new OperationOutcome.Cancelled());
        @Nullable OperationOutcome outcome;

        Run(Operation operation, long startedNanos, Cancellation cancellation) {
            this.operation = operation;
            this.startedNanos = startedNanos;
            this.cancellation = cancellation;
        }

        Situation.Ongoing facts() {
            return new Situation.Ongoing(operation, startedNanos, shutdown);
        }
    }

    /**
     * @param onProgress called on the loop's context when the operation has ended or advanced
     * @param events receives each operation's start and end
     */
    OperationRunner(
            PostgresServer server,
            ConfigurationSource config,
            LoopClock clock,
            Runnable onProgress,
            BiConsumer<Instant, NodeEvent> events) {
        this.server = server;
        this.config = config;
        this.clock = clock;
        this.callbacks = new CallbackChoice(server);
        this.onProgress = onProgress;
        this.events = events;
    }

    /** What runs, or has ended and wasn't taken yet. */
    Optional<Situation.Ongoing> ongoing() {
        return Optional.ofNullable(current).map(Run::facts);
    }

    /**
     * Takes the operation that ended, if one did. Until it is taken it counts as running, so that
     * no turn sees its effects before its result.
     */
    Optional<Ended> takeEnded() {
        Run run = current;
        if (run == null || run.outcome == null) {
            return Optional.empty();
        }
        current = null;
        return Optional.of(new Ended(run.facts(), run.outcome));
    }

    /**
     * Starts an operation.
     *
     * @param barred why the irreversible step must not run; called on any thread, right before that
     *     step
     * @return false if another one runs
     */
    boolean start(Operation operation, Supplier<Optional<String>> barred) {
        if (current != null) {
            return false;
        }
        run(operation, new Cancellation(barred), this::execute);
        return true;
    }

    /**
     * Stops the server hard; what runs is cancelled and its result dropped. What was cancelled may
     * still be about to start the server: the stop counts only after that has ended too, and is
     * then done once more.
     */
    void fence() {
        Run before = current;
        if (before == null || before.outcome != null) {
            run(new Operation.FenceStop(), new Cancellation(), this::execute);
            return;
        }
        if (before.operation instanceof Operation.FenceStop) {
            return;
        }
        before.cancellation.cancel();
        run(
                new Operation.FenceStop(),
                new Cancellation(),
                _ -> stopped().transform(_ -> before.work).transform(_ -> result(stopped())));
    }

    /** The server was seen running while no operation runs. */
    void adopted(boolean primary) {
        callbacks.adopted(primary);
    }

    /** This member doesn't lead any more, and its server is down. */
    void leadershipEnded() {
        callbacks.leadershipEnded();
    }

    void cancel() {
        if (current != null) {
            current.cancellation.cancel();
        }
    }

    private void run(
            Operation operation,
            Cancellation cancellation,
            Function<Run, Future<OperationOutcome>> work) {
        Run run = new Run(operation, clock.nanos(), cancellation);
        if (current != null) { // a fence replaces it, perhaps before a turn has seen this position
            run.shutdown = current.shutdown;
        }
        current = run;
        LOG.atInfo()
                .addKeyValue("operation", operation.title())
                .log("{} started", operation.title());
        events.accept(clock.wall(), new NodeEvent.OperationBegan(operation.title()));
        run.work = work.apply(run);
        run.work
                .otherwise(failure ->
                        new OperationOutcome.Failed(
                                operation.title() + ": " + failure.getMessage()))
                .onSuccess(outcome -> clock.execute(() -> end(run, outcome)));
    }

    private void end(Run run, OperationOutcome outcome) {
        if (current != run) {
            return;
        }
        run.outcome = outcome;
        Duration took = Duration.ofNanos(clock.nanos() - run.startedNanos);
        LOG.atLevel(
                        outcome instanceof OperationOutcome.Failed
                                ? org.slf4j.event.Level.WARN
                                : org.slf4j.event.Level.INFO)
                .addKeyValue("operation", run.operation.title())
                .addKeyValue("tookMs", took.toMillis())
                .log(() -> sentence(run.operation, outcome, took));
        events.accept(
                clock.wall(),
                new NodeEvent.OperationEnded(run.operation.title(), outcome.text(), took));
        callbacks.after(run.operation, outcome);
        onProgress.run();
    }

    private static String sentence(Operation operation, OperationOutcome outcome, Duration took) {
        String time = String.format(Locale.ROOT, "%.1f s", took.toMillis() / 1000.0);
        return operation.title()
                + switch (outcome) {
                    case OperationOutcome.Done(String detail) ->
                            " finished in " + time + (detail.isEmpty() ? "" : ": " + detail);
                    case OperationOutcome.Weighed(boolean _, String reason) ->
                            " finished in " + time + ": " + reason;
                    case OperationOutcome.Assessed(var divergence) ->
                            " finished in " + time + ": " + divergence.text();
                    case OperationOutcome.Failed(String reason) ->
                            " failed after " + time + ": " + reason;
                    case OperationOutcome.Cancelled() -> " was cancelled after " + time;
                    case OperationOutcome.Postponed(String reason) -> " was postponed: " + reason;
                    case OperationOutcome.StillStarting() ->
                            " is still waiting for the server after " + time;
                };
    }

    private Future<OperationOutcome> execute(Run run) {
        return switch (run.operation) {
            case Operation.Bootstrap() ->
                    result(server.bootstrap(config.bootstrap(), run.cancellation));
            case Operation.FinishBootstrap() ->
                    result(server.afterBootstrap(config.bootstrap(), run.cancellation));
            case Operation.DiscardBootstrap() -> result(server.discardFailedBootstrap());
            case Operation.Clone clone ->
                    result(
                            server.prepareClone(clone.source(), clone.follows(), clone.purpose())
                                    .compose(ready ->
                                            ready.done()
                                                    ? copy(clone, run.cancellation)
                                                    : Future.succeededFuture(ready)));
            case Operation.CloneRemote(var target) ->
                    // the remote manages the slot itself
                    server.prepareClone(target.upstream(), Optional.empty(), ClonePurpose.CREATE)
                            .compose(ready ->
                                    ready.done()
                                            ? server.cloneFrom(
                                                    target.upstream(), false, run.cancellation)
                                            : Future.succeededFuture(ready))
                            .compose(cloned ->
                                    result(
                                            cloned.done()
                                                    ? server.startAsStandby(
                                                            target,
                                                            STANDBY_START_LIMIT,
                                                            run.cancellation)
                                                    : Future.succeededFuture(cloned)));
            case Operation.StartPrimary start -> result(startAsPrimary(start, run.cancellation));
            case Operation.RecoverBackup() -> result(server.recoverBackup(run.cancellation));
            case Operation.StartStandby(var target, var last) ->
                    result(
                            last.isPresent()
                                    ? server.startOnTimeline(
                                            last.getAsInt(),
                                            target,
                                            STANDBY_START_LIMIT,
                                            run.cancellation)
                                    : server.startAsStandby(
                                            target, STANDBY_START_LIMIT, run.cancellation));
            case Operation.Restart(Duration limit) ->
                    result(server.restart(limit, run.cancellation));
            case Operation.KeepTimeline(int timeline, var patience) ->
                    result(
                            server.keepTimeline(
                                    timeline, patience, STANDBY_START_LIMIT, run.cancellation));
            case Operation.Promote() -> result(server.promote(PROMOTE_LIMIT, run.cancellation));
            case Operation.StepDown(var limit) ->
                    result(server.stop(StopMode.FAST, limit, shutdownOf(run)));
            case Operation.DemoteCluster() ->
                    server.stop(StopMode.FAST, Optional.empty(), ShutdownListener.NONE)
                            .compose(stopped ->
                                    result(
                                            stopped.done()
                                                    ? server.archiveEnd(run.cancellation)
                                                    : Future.succeededFuture(stopped)));
            case Operation.StopInTime(Duration limit) ->
                    result(
                            server.stop(
                                    StopMode.FAST_NO_CHECKPOINT,
                                    Optional.of(limit),
                                    ShutdownListener.NONE));
            case Operation.FenceStop() -> result(stopped());
            case Operation.Follow(var target) -> result(server.follow(target));
            case Operation.CopySlots(var primary, var slots, var target) ->
                    result(
                            server.copySlots(
                                    primary, slots, target, STANDBY_START_LIMIT, run.cancellation));
            case Operation.Assess(var leader, int _) ->
                    server.assess(leader).map(OperationOutcome.Assessed::new);
            case Operation.WeighCopy(var leader, int _) ->
                    server.weighCopy(leader).map(OperationOutcome.class::cast);
            case Operation.Rewind(var leader) -> result(server.rewind(leader, run.cancellation));
            case Operation.SingleUserRecovery() ->
                    result(server.recoverInSingleUserMode(run.cancellation));
        };
    }

    private Future<OperationResult> startAsPrimary(
            Operation.StartPrimary start, Cancellation cancellation) {
        if (!start.elected()) {
            return server.startAsPrimary(start.limit(), cancellation);
        }
        return server.prePromote(PROMOTE_LIMIT, cancellation)
                .compose(refusal ->
                        refusal.map(Future::succeededFuture)
                                .orElseGet(
                                        () -> server.startAsPrimary(start.limit(), cancellation)));
    }

    private Future<OperationResult> copy(Operation.Clone clone, Cancellation cancellation) {
        if (cancellation.cancelled()) {
            return Future.succeededFuture(new OperationResult.Cancelled());
        }
        return stopped()
                .compose(_ ->
                        server.cloneFrom(clone.source(), clone.basebackupOnly(), cancellation));
    }

    private Future<OperationResult> stopped() {
        return server.stop(StopMode.IMMEDIATE, Optional.of(FENCE_LIMIT), ShutdownListener.NONE);
    }

    private ShutdownListener shutdownOf(Run run) {
        return end ->
                clock.execute(() -> {
                    if (current == run) {
                        run.shutdown = Optional.of(end);
                        onProgress.run();
                    }
                });
    }

    private static Future<OperationOutcome> result(Future<OperationResult> work) {
        return work.map(result ->
                switch (result) {
                    case OperationResult.Done(String detail) -> new OperationOutcome.Done(detail);
                    case OperationResult.Failed(String reason) ->
                            new OperationOutcome.Failed(reason);
                    case OperationResult.Cancelled() -> new OperationOutcome.Cancelled();
                    case OperationResult.Postponed(String reason) ->
                            new OperationOutcome.Postponed(reason);
                    case OperationResult.StillStarting() -> new OperationOutcome.StillStarting();
                });
    }
}
