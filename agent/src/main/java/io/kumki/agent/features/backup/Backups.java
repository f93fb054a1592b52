package io.kumki.agent.features.backup;

import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.features.backup.Attempt.Order;
import io.kumki.agent.features.backup.Attempt.Outcome;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.time.LoopClock;
import io.kumki.common.background.Background;
import io.kumki.ha.model.Situation;
import io.kumki.ha.sync.PromotionCheckpoint;
import io.kumki.health.Finding;
import io.kumki.restapi.BackupControl;
import io.kumki.restapi.BackupStatus;
import io.kumki.restapi.VerificationControl;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the scheduled and the requested backups while this member has a {@link Duty}.
 *
 * <p>The schedule has no state but the repository. A new leader reads it and takes what is due,
 * including a backup that a failover interrupted. pgBackRest lists only complete backups. Its lock
 * on the primary's host keeps the leader and the chosen standby from taking one at the same time.
 */
public final class Backups implements BackupControl {

    private static final Logger LOG = LoggerFactory.getLogger(Backups.class);

    /** Lists and checks at the same time. Each runs a process. */
    private static final int MAX_QUERIES = 4;

    private final Supplier<Optional<BackupSettings>> settings;
    private final Supplier<PostgresConfig> postgres;
    private final LoopClock clock;
    private final BackupRequests requests;
    private final VerificationControl verifications;
    private final ArchiveCompletion completion;
    private final RepositoryMemory memory;
    private final Semaphore queries = new Semaphore(MAX_QUERIES);
    private volatile Optional<BackupStatus> published = Optional.empty();

    // the loop's context only
    private final Timetable timetable = new Timetable();
    private @Nullable Duty duty;
    private @Nullable Attempt attempt;
    private Waits waits = new Waits(false, ArchiveCompletion.State.SETTLED);
    private Optional<Request> request = Optional.empty();
    private Repository requested = Repository.AS_BEFORE;
    private Optional<Stored> newest = Optional.empty();

    /** The suppliers are called on the loop's context. */
    public Backups(
            Supplier<Optional<BackupSettings>> settings,
            Supplier<PostgresConfig> postgres,
            LoopClock clock,
            VerificationControl verifications,
            ArchiveCompletion completion,
            RepositoryMemory memory) {
        this.memory = memory;
        this.completion = completion;
        this.verifications = verifications;
        this.settings = settings;
        this.postgres = postgres;
        this.clock = clock;
        this.requests = new BackupRequests(settings, clock);
    }

    /** As of the last turn or attempt; empty while backups are off. Any thread may call it. */
    public Optional<BackupStatus> status() {
        return published.map(status -> status.with(verifications.status()));
    }

    /** Doesn't block. */
    public void afterTurn(Situation s) {
        Optional<BackupSettings> wanted = settings.get();
        Optional<Duty> now = wanted.flatMap(present -> Duty.of(present, s));
        if (duty != null) {
            boolean idleStandby = !duty.leads() && attempt == null;
            if (wanted.isEmpty() || duty.isOver(s) || (idleStandby && now.isEmpty())) {
                endDuty();
            }
        }
        if (now.isPresent()) {
            adopt(now.get());
            boolean early = now.get().leads() && PromotionCheckpoint.isDue(s);
            if (attempt == null) {
                Waits present = new Waits(early, completion.state());
                if (!present.equals(waits)) {
                    timetable.hurry();
                }
                waits = present;
                timetable
                        .next(now.get(), s.nowNanos())
                        .ifPresent(order -> begin(now.get(), early ? new Order.OnlyRead() : order));
            }
        }
        published = wanted.map(_ -> currentStatus());
    }

    /** What holds a backup back. After a change, the next attempt begins at once. */
    private record Waits(boolean forCheckpoint, ArchiveCompletion.State completion) {}

    private void endDuty() {
        duty = null;
        timetable.reset();
        if (attempt != null) {
            attempt.cancel();
        }
    }

    private void adopt(Duty now) {
        if (now.equals(duty)) {
            return;
        }
        if (duty == null || !duty.settings().equals(now.settings())) {
            timetable.reset();
        }
        if (duty != null && !duty.settings().program().equals(now.settings().program())) {
            newest = Optional.empty();
        }
        if (duty == null || !duty.takenBy().equals(now.takenBy())) {
            LOG.atInfo()
                    .addKeyValue("member", now.takenBy())
                    .log(
                            now.takenBy().equals(now.leader())
                                    ? "the leader takes the backups"
                                    : "the chosen standby takes the backups");
        }
        duty = now;
        timetable.hurry();
    }

    private void begin(Duty current, Order order) {
        Attempt next = new Attempt(tool(current.settings()), current, memory, clock::wall, newest);
        attempt = next;
        boolean createsStanza = current.leads() && !timetable.stanzaExists();
        ArchiveCompletion.State archive = completion.state();
        Background.virtual("backup")
                .call(() -> next.run(order, createsStanza, archive), clock::execute)
                .otherwise(failure -> new Outcome.Failed(failure.toString()))
                .onSuccess(outcome -> {
                    attempt = null;
                    newest = next.newest();
                    if (archive == ArchiveCompletion.State.NEEDS_BACKUP
                            && outcome instanceof Outcome.Complete) {
                        completion.backupTaken();
                    }
                    log(outcome);
                    timetable.ended(outcome, clock.nanos());
                    if (duty == null || !duty.settings().equals(current.settings())) {
                        timetable.reset();
                    } else if (!duty.equals(current)) {
                        timetable.hurry();
                    }
                    serveRequest(order, outcome);
                    published = published.map(_ -> currentStatus());
                });
    }

    private static void log(Outcome outcome) {
        switch (outcome) {
            case Outcome.Complete(Stored backup) when backup.damaged() ->
                    LOG.atError()
                            .addKeyValue("label", backup.label())
                            .log(
                                    "the backup is complete, but it has pages with wrong checksums; pgbackrest info --set=LABEL lists the files");
            case Outcome.Complete(Stored backup) ->
                    LOG.atInfo()
                            .addKeyValue("type", backup.type())
                            .addKeyValue("label", backup.label())
                            .log("the backup is complete");
            case Outcome.Failed(String reason) ->
                    LOG.atError()
                            .addKeyValue("error", reason)
                            .log(
                                    "the backup failed, and a scheduled one will be retried; check the repository and WAL archiving");
            case Outcome.Cancelled() ->
                    LOG.atInfo().log(
                            "the backup was cancelled, because the leader changed or this member no longer takes backups");
            case Outcome.NothingDue(), Outcome.Elsewhere() -> {}
        }
    }

    /** Answers the open request, or begins its backup if it had to wait for another attempt. */
    private void serveRequest(Order ended, Outcome outcome) {
        request.filter(Request::open)
                .ifPresent(open -> {
                    if (ended instanceof Order.Take) {
                        request = Optional.of(answered(open, outcome));
                    } else if (duty == null) {
                        request = Optional.of(answered(open, new Outcome.Cancelled()));
                    } else {
                        begin(duty, new Order.Take(open.type(), requested));
                    }
                });
    }

    private static Request answered(Request open, Outcome outcome) {
        return switch (outcome) {
            case Outcome.Complete(Stored backup) ->
                    new Request(open.id(), open.type(), Optional.of(backup), Optional.empty());
            case Outcome.Failed(String reason) -> failed(open, reason);
            case Outcome.Elsewhere() ->
                    failed(open, "another backup is running; try again after it has ended");
            case Outcome.Cancelled() ->
                    failed(
                            open,
                            "the leader changed, or this member no longer takes backups; try again");
            case Outcome.NothingDue() ->
                    throw new IllegalStateException("a requested backup is always due");
        };
    }

    private static Request failed(Request open, String reason) {
        return new Request(open.id(), open.type(), Optional.empty(), Optional.of(reason));
    }

    private BackupStatus currentStatus() {
        Optional<Stored> last = attempt == null ? newest : attempt.newest();
        Optional<String> damage =
                last.filter(backup -> duty != null && backup.damaged())
                        .map(backup ->
                                "the backup has pages with wrong checksums, so no older one expires; see pgbackrest info --set="
                                        + backup.label());
        return new BackupStatus(
                clock.wall(),
                last.map(Stored::ended),
                Optional.ofNullable(attempt).flatMap(Attempt::running),
                timetable
                        .error()
                        .or(() -> damage)
                        .or(() ->
                                Optional.ofNullable(attempt)
                                        .flatMap(Attempt::gap)
                                        .map(segment ->
                                                "the archive lacks the WAL segment " + segment)),
                duty != null,
                settings.get()
                        .map(wanted ->
                                Duration.ofDays(
                                        Math.min(
                                                wanted.full().days(),
                                                wanted.differential().days()))),
                verifications.status());
    }

    @Override
    public VerificationControl verifications() {
        return verifications;
    }

    @Override
    public Future<Overview> overview() {
        return requests.onLoop(_ ->
                new Overview(
                        Optional.ofNullable(duty).map(Duty::takenBy), currentStatus(), request));
    }

    @Override
    public Future<String> run(BackupType type, Repository repository) {
        return requests.onLoop(_ -> {
            if (duty == null) {
                throw new Refused(
                        "only the primary, or the member named by backup.standby while it streams, can take a backup");
            }
            if (request.filter(Request::open).isPresent()
                    || currentStatus().running().isPresent()) {
                throw new Refused("a backup is running; try again after it has ended");
            }
            if (repository == Repository.MAY_BE_NEW && !duty.leads()) {
                throw new Refused("only the leader can begin a new repository");
            }
            requested = repository;
            String id = UUID.randomUUID().toString();
            request = Optional.of(new Request(id, type, Optional.empty(), Optional.empty()));
            if (attempt == null) {
                begin(duty, new Order.Take(type, repository));
            }
            return id;
        });
    }

    @Override
    public Future<List<Stored>> list() {
        return requests.onLoop(this::tool).compose(tool -> offLoop(tool::list));
    }

    @Override
    public Future<List<Finding>> check() {
        return requests.onLoop(present ->
                        new Checkup(tool(present), Optional.ofNullable(duty), currentStatus()))
                .compose(checkup -> offLoop(checkup::run));
    }

    private PgBackRest tool(BackupSettings present) {
        return new PgBackRest(present, postgres.get(), new Cancellation());
    }

    private <T> Future<T> offLoop(Callable<T> work) {
        if (!queries.tryAcquire()) {
            throw new Refused(
                    "earlier requests are still waiting for the repository; try again later");
        }
        return Background.virtual("backup-query").call(work).andThen(_ -> queries.release());
    }
}
