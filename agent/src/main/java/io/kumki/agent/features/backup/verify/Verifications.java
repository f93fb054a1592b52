package io.kumki.agent.features.backup.verify;

import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.backup.BackupRequests;
import io.kumki.agent.time.LoopClock;
import io.kumki.agent.time.Within;
import io.kumki.common.background.Background;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.BackupControl.Refused;
import io.kumki.restapi.VerificationControl;
import io.kumki.restapi.VerificationStatus;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the scheduled and the requested verifications, one at a time. The loop never waits for
 * one.
 */
public final class Verifications implements VerificationControl {

    private static final Logger LOG = LoggerFactory.getLogger(Verifications.class);

    /**
     * This wait keeps a short absence of the usual member from starting a verification on the next
     * one.
     */
    private static final Duration SETTLING = Duration.ofMinutes(10);

    /** Between two reads of the repository, while the schedule waits for a backup. */
    private static final Duration PAUSE = Duration.ofMinutes(5);

    /** The next agent removes what is left after this time. */
    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(10);

    /** A request is refused if a cleanup takes longer. */
    private static final Duration CLEANUP_WAIT = Duration.ofSeconds(3);

    private final Supplier<Optional<BackupSettings>> settings;
    private final Supplier<PostgresConfig> postgres;
    private final LoopClock clock;
    private final BackupRequests requests;
    private final Results results = new Results();
    private volatile Optional<Duration> interval = Optional.empty();
    private volatile Optional<VerifyRun> running = Optional.empty();

    // the loop's context only
    private final Set<Optional<Path>> recovered = new HashSet<>();
    private Future<Void> work = Future.succeededFuture();
    private @Nullable Situation latest;
    private Optional<String> id = Optional.empty();
    private OptionalLong settledNanos = OptionalLong.empty();
    private OptionalLong nextNanos = OptionalLong.empty();

    /** The suppliers are called on the loop's context. */
    public Verifications(
            Supplier<Optional<BackupSettings>> settings,
            Supplier<PostgresConfig> postgres,
            LoopClock clock) {
        this.settings = settings;
        this.postgres = postgres;
        this.clock = clock;
        this.requests = new BackupRequests(settings, clock);
    }

    /** Doesn't block. */
    public void afterTurn(Situation s) {
        latest = s;
        Optional<BackupSettings> wanted = settings.get();
        interval = wanted.flatMap(present -> present.verify().interval());
        running.ifPresent(run -> {
            if (wanted.isEmpty()) {
                run.stop("a restore began, or backups were turned off");
            } else if (run.leaderChanged(s)) {
                run.stop("the leader changed");
            } else {
                VerifyPlan.obstacle(s).ifPresent(run::stop);
            }
        });
        if (!work.isComplete()) {
            return;
        }
        Optional<Path> directory = wanted.flatMap(present -> present.verify().directory());
        if (recovered.add(directory)) {
            PostgresConfig config = postgres.get();
            offLoop(() -> results.recover(config, directory, s.wallClock()));
        } else if (wanted.isPresent() && interval.isPresent()) {
            schedule(s, wanted.get());
        }
    }

    private void schedule(Situation s, BackupSettings wanted) {
        if (refusal(s).isPresent() || !preferred(s, wanted).equals(Optional.of(s.me()))) {
            settledNanos = OptionalLong.empty();
            return;
        }
        settledNanos = OptionalLong.of(settledNanos.orElse(s.nowNanos() + SETTLING.toNanos()));
        boolean named = wanted.verify().member().equals(Optional.of(s.me().value()));
        if ((named || s.reached(settledNanos))
                && s.reached(nextNanos)
                && VerifyPlan.due(status(), s.wallClock())) {
            nextNanos = OptionalLong.of(s.nowNanos() + PAUSE.toNanos());
            begin(s, wanted, VerifyRun.Cause.SCHEDULE);
        }
    }

    private static Optional<MemberName> preferred(Situation s, BackupSettings wanted) {
        return s.cluster()
                .leader()
                .map(leader ->
                        VerifyPlan.preferred(
                                s.cluster().members().values(), leader, wanted.verify().member()));
    }

    private static Optional<String> refusal(Situation s) {
        return s.cluster().leader().isEmpty()
                ? Optional.of("the cluster has no known leader")
                : VerifyPlan.obstacle(s);
    }

    private void begin(Situation s, BackupSettings wanted, VerifyRun.Cause cause) {
        PostgresConfig config = postgres.get();
        VerifyRun run = new VerifyRun(s, wanted, config, clock::wall);
        running = Optional.of(run);
        id = Optional.of(UUID.randomUUID().toString());
        offLoop(() ->
                run.run(cause)
                        .ifPresent(result ->
                                results.add(result, config, wanted.verify().directory())));
    }

    private void offLoop(Background.Work task) {
        Promise<Void> ended = Promise.promise();
        work = ended.future();
        Background.platform("verify")
                .run(task, clock::execute)
                .onComplete(result -> {
                    if (result.failed()) {
                        LOG.atError()
                                .setCause(result.cause())
                                .log(
                                        "a verification, or the removal of its data, ended without a result");
                    }
                    running = Optional.empty();
                    ended.complete();
                });
    }

    /**
     * Stops a running verification, and waits a short time for its removal. On the loop's context.
     */
    public Future<Void> close() {
        running.ifPresent(run -> run.stop("the agent is stopping"));
        return Within.limit(work, CLOSE_LIMIT, clock, TimeoutException::new);
    }

    @Override
    public VerificationStatus status() {
        return results.status(interval, running.map(VerifyRun::step));
    }

    @Override
    public Future<VerificationControl.Report> report() {
        return requests.onLoop(wanted ->
                new VerificationControl.Report(
                        Optional.ofNullable(latest).flatMap(s -> preferred(s, wanted)),
                        id,
                        status()));
    }

    @Override
    public Future<String> start() {
        return requests.onLoop(_ -> afterCleanup())
                .compose(cleanup -> cleanup)
                .compose(_ -> startNow());
    }

    /** A new agent shows an interrupted verification's result just before its cleanup ends. */
    private Future<Void> afterCleanup() {
        return running.isPresent()
                ? Future.succeededFuture()
                : Within.limit(work, CLEANUP_WAIT, clock, TimeoutException::new).otherwiseEmpty();
    }

    private Future<String> startNow() {
        return requests.onLoop(wanted -> {
            Situation s = latest;
            if (running.isPresent()) {
                throw new Refused(
                        "a verification is running; wait for its end, or use kumkictl backup verify --cancel");
            }
            if (s == null || !work.isComplete()) {
                throw new Refused(
                        "the agent is starting, or removing an earlier verification's data; try again");
            }
            Optional<String> refusal = refusal(s);
            if (refusal.isPresent()) {
                throw new Refused("no verification can begin now: " + refusal.get());
            }
            begin(s, wanted, VerifyRun.Cause.REQUEST);
            return id.orElseThrow();
        });
    }

    @Override
    public Future<Boolean> cancel() {
        return requests.onLoop(_ -> {
            running.ifPresent(run -> run.stop("an operator cancelled it"));
            return running.isPresent();
        });
    }
}
