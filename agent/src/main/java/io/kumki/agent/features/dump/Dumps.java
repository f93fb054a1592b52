package io.kumki.agent.features.dump;

import io.kumki.agent.config.DumpSettings;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.time.LoopClock;
import io.kumki.common.background.Background;
import io.kumki.dcs.cluster.Member;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.BackupControl.Refused;
import io.kumki.restapi.DumpControl;
import io.kumki.restapi.DumpStatus;
import io.vertx.core.Future;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs this member's dumps and loads, one at a time. A request interrupts the scheduled dumps,
 * which continue afterwards.
 *
 * <p>The directory is the only state. A member leaves the schedule to a {@linkplain
 * DumpPlan#candidates preferred one} only if that one reports working dumps. So members without the
 * section, or with Patroni, cause no gap.
 */
public final class Dumps implements DumpControl {
    private static final Logger LOG = LoggerFactory.getLogger(Dumps.class);

    private final Supplier<NodeConfig> node;
    private final Supplier<PostgresConfig> postgres;
    private final Function<Member, Future<Boolean>> takesDumps;
    private final LoopClock clock;
    private volatile Optional<DumpStatus> published = Optional.empty();

    // the loop's context only
    private @Nullable Current current;
    private @Nullable Job job;
    private Future<?> idle = Future.succeededFuture();
    private Future<List<Stored>> listing = Future.succeededFuture(List.of());
    private Optional<Request> request = Optional.empty();

    private record Current(DumpSettings settings, DumpSchedule schedule, Situation situation) {}

    private enum Kind {
        DUMP,
        LOAD
    }

    private static final class Job {
        final Kind kind;
        final Member leader;
        final Cancellation cancellation = new Cancellation();
        String whyCancelled = "";

        Job(Kind kind, Member leader) {
            this.kind = kind;
            this.leader = leader;
        }

        void cancel(String why) {
            if (whyCancelled.isEmpty()) {
                whyCancelled = why + ": ";
                cancellation.cancel();
            }
        }
    }

    /**
     * @param takesDumps asks another member whether its dumps work; never fails
     */
    public Dumps(
            Supplier<NodeConfig> node,
            Supplier<PostgresConfig> postgres,
            Function<Member, Future<Boolean>> takesDumps,
            LoopClock clock) {
        this.node = node;
        this.postgres = postgres;
        this.takesDumps = takesDumps;
        this.clock = clock;
    }

    @Override
    public Optional<DumpStatus> status() {
        return published;
    }

    /** Doesn't block. */
    public void afterTurn(Situation s) {
        if (job != null) {
            reasonToCancel(job, s).ifPresent(job::cancel);
        }
        DumpSettings settings = node.get().dumps().orElse(null);
        if (settings == null) {
            current = null;
            published = Optional.empty();
            return;
        }
        DumpSchedule schedule =
                current != null && current.settings().equals(settings)
                        ? current.schedule()
                        : new DumpSchedule(settings.interval());
        Current now = new Current(settings, schedule, s);
        current = now;
        if (idle.isComplete()
                && schedule.due(s.wallClock(), s.nowNanos())
                && obstacle(s).isEmpty()) {
            idle = takeDue(now);
        }
        published = Optional.of(schedule.status(s.wallClock()));
    }

    /** A dump on a standby could delay its promotion, so it ends when the leader key is free. */
    private static Optional<String> reasonToCancel(Job running, Situation s) {
        if (s.endingAsked()) {
            return Optional.of("the agent is stopping");
        }
        if (!s.etcdSilent() && !s.cluster().leader().equals(Optional.of(running.leader.name()))) {
            return Optional.of("the leader changed");
        }
        boolean fills =
                running.kind == Kind.LOAD
                        && s.cluster().members().values().stream()
                                .flatMap(member ->
                                        Stream.concat(
                                                member.volumes().data().stream(),
                                                member.volumes().wal().stream()))
                                .anyMatch(volume ->
                                        DumpPlan.nearlyFull(
                                                volume.freeBytes(), volume.totalBytes()));
        return fills ? Optional.of("a member's volume is nearly full") : Optional.empty();
    }

    private static Optional<String> obstacle(Situation s) {
        if (s.cluster().procedure().isPresent()) {
            return s.cluster().procedureNotice();
        }
        if (s.cluster().leader().isEmpty() || s.cluster().systemIdentifier().isEmpty()) {
            return Optional.of("the cluster has no leader; see kumkictl why");
        }
        return s.endingAsked() || s.ongoing().isPresent()
                ? Optional.of("this member is starting or stopping; try again later")
                : Optional.empty();
    }

    private Future<?> takeDue(Current now) {
        Situation s = now.situation();
        List<Member> candidates =
                DumpPlan.candidates(
                        s.cluster().members().values(), s.cluster().leader().orElseThrow());
        int place = candidates.stream().map(Member::name).toList().indexOf(s.me());
        if (place < 0) {
            if (now.schedule().status(s.wallClock()).responsible()) {
                now.schedule().leftToAnother(s.nowNanos());
            }
            return Future.succeededFuture();
        }
        List<Future<Boolean>> preferred =
                candidates.subList(0, place).stream().map(takesDumps).toList();
        return Future.join(preferred)
                .compose(_ ->
                        onLoop(later -> {
                            if (preferred.stream().anyMatch(Future::result)) {
                                later.schedule().leftToAnother(clock.nanos());
                            } else if (obstacle(later.situation()).isEmpty()
                                    && request.filter(Request::open).isEmpty()) {
                                return takeScheduled(later);
                            }
                            return Future.<Void>succeededFuture();
                        }));
    }

    private Future<Void> takeScheduled(Current now) {
        Job next = begin(Kind.DUMP, now);
        DumpRun run = dumpRun(now, next);
        now.schedule().began(clock.wall());
        return offLoop(() -> run.due(clock.wall()))
                .transform(result -> {
                    job = null;
                    if (result.succeeded()) {
                        now.schedule().succeeded(result.result());
                        if (now.schedule().status(clock.wall()).nothingMatches()) {
                            LOG.atWarn()
                                    .addKeyValue("filter", now.settings().filter())
                                    .log(
                                            "dumps.filter matches no database, so only the roles were dumped");
                        } else {
                            LOG.atInfo().log("the scheduled dumps are complete");
                        }
                    } else if (next.cancellation.cancelled()) {
                        LOG.atInfo()
                                .addKeyValue("reason", next.whyCancelled + describe(result.cause()))
                                .log("the scheduled dumps were interrupted");
                    } else {
                        now.schedule().failed(describe(result.cause()), clock.nanos());
                        LOG.atError()
                                .addKeyValue("error", describe(result.cause()))
                                .log("a scheduled dump failed, and will be retried");
                    }
                    return Future.succeededFuture();
                });
    }

    private Job begin(Kind kind, Current now) {
        refuseObstacle(now);
        Job next = new Job(kind, now.situation().cluster().leaderMember().orElseThrow());
        job = next;
        return next;
    }

    private static void refuseObstacle(Current now) {
        obstacle(now.situation())
                .ifPresent(reason -> {
                    throw new Refused(reason);
                });
    }

    private DumpRun dumpRun(Current now, Job next) {
        return new DumpRun(
                now.settings(),
                DumpServer.local(postgres.get()),
                next.leader,
                DumpFile.originOf(now.situation().cluster().systemIdentifier().orElseThrow()),
                next.cancellation);
    }

    @Override
    public Future<String> run(Optional<String> database) {
        return onLoop(now ->
                accept(
                        Kind.DUMP,
                        now,
                        (later, next) -> {
                            DumpRun run = dumpRun(later, next);
                            return offLoop(() -> run.requested(database, clock.wall()))
                                    .map(files -> {
                                        if (database.isEmpty()) {
                                            later.schedule().succeeded(files);
                                        }
                                        return files.stream()
                                                .map(file -> "Wrote " + file.name())
                                                .collect(Collectors.joining("\n"));
                                    });
                        }));
    }

    @Override
    public Future<String> load(String file, String database, OnError onError) {
        return onLoop(now -> {
            PostgresConfig config = postgres.get();
            if (List.of(config.listen().database(), "template0", "template1", DumpLoad.UNFINISHED)
                            .contains(database)
                    || node.get()
                            .citus()
                            .filter(citus -> citus.database().equals(database))
                            .isPresent()) {
                throw new Refused(
                        "the cluster itself uses the database "
                                + database
                                + "; load the dump under another name");
            }
            Path path = now.settings().directory().resolve(file);
            return accept(
                    Kind.LOAD,
                    now,
                    (_, next) ->
                            offLoop(() ->
                                    new DumpLoad(
                                                    DumpServer.of(config, next.leader),
                                                    path,
                                                    database,
                                                    onError,
                                                    next.cancellation)
                                            .run(clock.wall())));
        });
    }

    private Future<String> accept(
            Kind kind, Current now, BiFunction<Current, Job, Future<String>> work) {
        refuseObstacle(now);
        if (request.filter(Request::open).isPresent()) {
            throw new Refused("a requested dump or load is running; try again after it has ended");
        }
        if (job != null) {
            job.cancel("a request goes first");
        }
        String id = UUID.randomUUID().toString();
        request = Optional.of(new Request(id, Optional.empty(), Optional.empty()));
        idle =
                idle.transform(_ -> onLoop(later -> work.apply(later, begin(kind, later))))
                        .andThen(result -> {
                            if (result.succeeded()) {
                                request =
                                        Optional.of(
                                                new Request(
                                                        id,
                                                        Optional.of(result.result()),
                                                        Optional.empty()));
                                LOG.atInfo()
                                        .addKeyValue("result", result.result())
                                        .log("the requested dump or load is complete");
                            } else {
                                String error =
                                        (job == null ? "" : job.whyCancelled)
                                                + describe(result.cause());
                                request =
                                        Optional.of(
                                                new Request(
                                                        id, Optional.empty(), Optional.of(error)));
                                LOG.atWarn()
                                        .addKeyValue("error", error)
                                        .log("the requested dump or load failed");
                            }
                            job = null;
                        });
        return Future.succeededFuture(id);
    }

    @Override
    public Future<Optional<Request>> request() {
        return onLoop(_ -> Future.succeededFuture(request));
    }

    /** Requests share a listing, so that a volume that hangs blocks only one thread. */
    @Override
    public Future<List<Stored>> list() {
        return onLoop(now -> {
            Path directory = now.settings().directory();
            if (listing.isComplete()) {
                listing =
                        offLoop(() ->
                                DumpRun.stored(directory).stream()
                                        .map(file ->
                                                new Stored(
                                                        file.name(),
                                                        file.database(),
                                                        file.time(),
                                                        directory
                                                                .resolve(file.name())
                                                                .toFile()
                                                                .length()))
                                        .toList());
            }
            return listing;
        });
    }

    /** The message of a file's error is often only its path. */
    static String describe(Throwable failure) {
        return failure instanceof FileSystemException || failure.getMessage() == null
                ? failure.toString()
                : String.valueOf(failure.getMessage());
    }

    private <T> Future<T> onLoop(Function<Current, Future<T>> step) {
        return clock.onLoop(() ->
                current == null ? Future.failedFuture(DumpControl.off()) : step.apply(current));
    }

    /** Completes on the loop's context. */
    private <T> Future<T> offLoop(Callable<T> work) {
        return Background.platform("dump").call(work, clock::execute);
    }
}
