package io.kumki.agent.features.pooler;

import io.kumki.agent.config.PoolerSettings;
import io.kumki.agent.time.Deadline;
import io.kumki.agent.time.LoopClock;
import io.kumki.common.background.Background;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.sql.Sql;
import io.kumki.config.HostPort;
import io.kumki.restapi.PoolerStatus;
import io.kumki.restapi.PoolerStatus.Counts;
import io.kumki.restapi.PoolerStatus.State;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Brings one PgBouncer to the newest {@link Goal}, on a thread of its own. Each pass starts the
 * process if needed, corrects its target, sets the timer, and only then pauses or resumes. Any step
 * may be repeated, also by the next agent.
 *
 * <p>Call it on the loop's context, where its futures complete too.
 */
final class PoolerDriver {

    private static final Duration RESTART_PAUSE = Duration.ofSeconds(1);
    private static final Duration DRAIN_STEP = Duration.ofMillis(3);

    private static final String TLS_MODE = "server_tls_sslmode";

    /** Between passes after a change, so that a refused login soon gets its pause. */
    private static final Duration CLOSE_WATCH = Duration.ofSeconds(1);

    /** No signal lifts the pause that KILL leaves, so the timer ends a pooler that stays in it. */
    private static final Duration KILL_LIMIT = Duration.ofSeconds(5);

    /**
     * Instants are on the loop's clock, and zero means never.
     *
     * @param endNanos when the timer ends the process, unless a later pass succeeds
     */
    record Goal(
            PoolerSettings settings,
            HostPort listen,
            Route route,
            String database,
            SharedFiles.Revision revision,
            long heldUntilNanos,
            long endNanos) {

        Optional<Target> target() {
            return route.target();
        }
    }

    /**
     * @param open the server connections that a hold still waits for
     * @param pools those with connections that would be used again
     */
    record Seen(State state, Counts counts, int open, Set<Privileges.Pool> pools) {
        static final Seen DOWN = new Seen(State.DOWN, Counts.NONE, 0, Set.of());
    }

    private record Loaded(
            Optional<Target> target, String database, SharedFiles.Revision revision) {}

    private final Path directory;
    private final String topic;
    private final LoopClock clock;
    private final Problems problems;
    private final PoolerProcess process;
    private final DumpWatch dumps;
    private final TargetLookup names;
    private final Background thread =
            new Background(
                    Executors.newSingleThreadExecutor(
                            Thread.ofPlatform().name("pooler").daemon().factory()));

    private volatile Optional<Goal> goal = Optional.empty();

    // on the loop's context
    private Seen seen = Seen.DOWN;
    private boolean looked;
    private boolean passing;
    private boolean watchDue;
    private @Nullable Promise<Seen> next;

    // on the thread
    private final WaitLimits limits = new WaitLimits();
    private String generation = "";
    private @Nullable AdminConsole console;
    private @Nullable Loaded loaded;
    private String started = "";
    private Deadline mayStart = Deadline.in(Duration.ZERO);
    private OptionalLong signalledNanos = OptionalLong.empty();
    private boolean moved;

    /**
     * @param topic the setting that has its address
     * @param processes takes the directory, and what to do when the process ends
     */
    PoolerDriver(
            Path directory,
            String topic,
            BiFunction<Path, Runnable, PoolerProcess> processes,
            LoopClock clock,
            Problems problems) {
        this.directory = directory;
        this.topic = topic;
        this.clock = clock;
        this.names =
                new TargetLookup(
                        clock,
                        () -> goal.flatMap(Goal::target),
                        () -> goal.flatMap(now -> now.settings().sidecar()),
                        this::pass);
        this.problems = problems;
        this.dumps = new DumpWatch(topic, problems);
        this.process = processes.apply(directory, () -> clock.execute(this::pass));
    }

    /**
     * @param wanted empty ends the process
     */
    Future<Seen> reach(Optional<Goal> wanted) {
        boolean staysOff = wanted.isEmpty() && goal.isEmpty() && looked;
        goal = wanted;
        looked = true;
        return staysOff ? Future.succeededFuture(Seen.DOWN) : pass();
    }

    Future<?> outliveAgent() {
        return thread.call(() -> problems.attempt(topic, process::outliveAgent), clock::execute);
    }

    Set<Privileges.Pool> pools() {
        return seen.pools();
    }

    Optional<PoolerStatus.Port> status() {
        return goal.map(now ->
                new PoolerStatus.Port(
                        now.listen().port(),
                        seen.state(),
                        now.target().map(target -> target.member().value()),
                        seen.counts()));
    }

    /** Empty unless clients should reach a server that serves. */
    Optional<PoolerLoginCheck.Way> way(PgBouncerProgram program) {
        return goal.filter(now ->
                        seen.state() == State.RUNNING
                                && now.heldUntilNanos() == 0
                                && now.revision().complete()
                                && now.route().state() == Route.State.SERVES)
                .map(now ->
                        new PoolerLoginCheck.Way(
                                now.settings().address(),
                                now.database(),
                                program.authQuery(),
                                now.route()));
    }

    /** Returns the transactions that are still open after {@code limit}. Never fails. */
    Future<Integer> drained(Duration limit) {
        if (goal.filter(now -> now.heldUntilNanos() != 0).isEmpty()) {
            return Future.succeededFuture(0);
        }
        Promise<Integer> open = Promise.promise();
        LoopClock.Timer timer = clock.schedule(limit, () -> open.tryComplete(seen.open()));
        awaitDrain(open);
        return open.future().onComplete(_ -> timer.cancel());
    }

    private void awaitDrain(Promise<Integer> open) {
        pass().onSuccess(now -> {
            if (now.open() == 0) {
                open.tryComplete(0);
            } else if (!open.future().isComplete()) {
                clock.schedule(DRAIN_STEP, () -> awaitDrain(open));
            }
        });
    }

    /**
     * A pass that begins after this call. Callers share it, so a pooler that hangs builds no queue.
     */
    private Future<Seen> pass() {
        if (passing) {
            next = next == null ? Promise.promise() : next;
            return next.future();
        }
        passing = true;
        Optional<Goal> wanted = goal.filter(now -> now.route().state() != Route.State.CUT_OFF);
        return thread.call(() -> attempt(wanted), clock::execute)
                .onFailure(failure -> problems.failed(topic, failure))
                .otherwise(Seen.DOWN)
                .map(this::passed);
    }

    private Seen passed(Seen result) {
        seen = result;
        passing = false;
        names.ensureWatching();
        if (limits.unsettled() && !watchDue) {
            watchDue = true;
            clock.schedule(
                    CLOSE_WATCH,
                    () -> {
                        watchDue = false;
                        pass();
                    });
        }
        Promise<Seen> waiting = next;
        next = null;
        if (waiting != null) {
            pass().onComplete(waiting);
        }
        return result;
    }

    private Seen attempt(Optional<Goal> wanted) {
        AtomicReference<Seen> result = new AtomicReference<>(Seen.DOWN);
        if (!problems.attempt(
                topic, () -> result.set(wanted.isPresent() ? apply(wanted.get()) : end()))) {
            forget();
        }
        return Objects.requireNonNull(result.get());
    }

    private Seen end() throws IOException, InterruptedException {
        process.stop();
        forget();
        return Seen.DOWN;
    }

    private void forget() {
        if (console != null) {
            problems.attempt("console", console::close);
        }
        console = null;
        loaded = null;
        started = "";
        signalledNanos = OptionalLong.empty();
    }

    private Seen apply(Goal wanted) throws IOException, InterruptedException {
        if (!ensureRunning(wanted)) {
            return Seen.DOWN;
        }
        Loaded files = new Loaded(reachable(wanted), wanted.database(), wanted.revision());
        boolean held = wanted.heldUntilNanos() != 0;
        boolean renew = !held && !generation.equals(wanted.route().generation());
        if (renew || !files.equals(loaded)) {
            reload(wanted, files.target());
            loaded = files;
        }
        AdminConsole admin = console(wanted);
        if (renew) {
            admin.run("RECONNECT");
            generation = wanted.route().generation();
        }
        boolean mayBePaused = !signalledNanos.equals(OptionalLong.of(0));
        if (held || mayBePaused || wanted.route().state() != Route.State.SERVES) {
            limits.changeUnderWay();
        }
        limits.apply(admin, wanted.settings().parameters().keySet());
        Counts counts = admin.counts();
        // the timer keeps a deadline until the pooler has certainly resumed
        long resumeNanos =
                Math.max(
                        wanted.heldUntilNanos(),
                        signalledNanos.orElse(clock.nanos() + KILL_LIMIT.toNanos()));
        boolean timed =
                problems.attempt("timer", () -> process.setTimer(resumeNanos, wanted.endNanos()));
        long until = timed && wanted.heldUntilNanos() > clock.nanos() ? wanted.heldUntilNanos() : 0;

        if (!signalledNanos.equals(OptionalLong.of(until))) {
            if (until == 0) {
                process.resume();
                problems.attempt("timer", () -> process.setTimer(0, wanted.endNanos()));
            } else {
                pause(wanted);
            }
            signalledNanos = OptionalLong.of(until);
            // PgBouncer handles the signal before the command after this one
            counts = admin.counts();
        }
        if (moved && until == 0) {
            if (timed) {
                new OldTransactions(admin, process)
                        .end(clock.nanos() + KILL_LIMIT.toNanos(), wanted.endNanos());
            }
            moved = false;
        }
        List<Map<String, String>> servers = admin.run("SHOW SERVERS");
        dumps.check(admin, wanted.settings().resetsSessions() ? servers : List.of());
        return until == 0
                ? new Seen(State.RUNNING, counts, 0, AdminConsole.pools(servers))
                : new Seen(State.HELD, counts, servers.size(), Set.of());
    }

    /** The first line of {@code pgbouncer.ini}. */
    static String heading(String program) {
        return "; Written by the Kumki agent for " + program + ".\n";
    }

    /** False until there are settings and a target. */
    private boolean ensureRunning(Goal wanted) throws IOException, InterruptedException {
        Path settings = directory.resolveSibling(SharedFiles.SETTINGS);
        String ini =
                """
                %s[pgbouncer]
                listen_addr = %s
                listen_port = %s
                unix_socket_dir = %4$s
                unix_socket_mode = 0700
                pidfile = %4$s/pgbouncer.pid
                %%include %5$s
                %%include %4$s/target.ini
                """
                        .formatted(
                                heading(wanted.settings().program()),
                                wanted.listen().host(),
                                wanted.listen().port(),
                                directory,
                                settings);
        if (process.runs()
                && (ini.equals(started) || ini.equals(Files.readString(process.ini())))) {
            started = ini;
            return true;
        }
        end();
        // the target that an earlier agent left may be long out of date
        if (wanted.target().isEmpty() || !wanted.revision().complete()) {
            return false;
        }
        mayStart.pause(RESTART_PAUSE);
        Files.createDirectories(directory);
        AtomicFiles.replace(process.ini(), ini, AtomicFiles.Access.OWNER);
        writeTarget(wanted, wanted.target().get());
        process.start(wanted.settings().program(), wanted.listen());
        mayStart = Deadline.in(RESTART_PAUSE);
        problems.attempt("timer", () -> process.setTimer(0, wanted.endNanos()));
        return true;
    }

    /** An operator who has chosen PgBouncer's {@code server_tls_sslmode} keeps the name. */
    private Optional<Target> reachable(Goal wanted) {
        return wanted.settings().parameters().containsKey(TLS_MODE)
                ? wanted.target()
                : wanted.target().map(names::reachable);
    }

    /**
     * PgBouncer can't verify a name while it connects to an address, so only the CA counts then.
     */
    private void writeTarget(Goal wanted, Target target) throws IOException {
        boolean withoutName =
                !wanted.target().equals(Optional.of(target))
                        && Files.readString(directory.resolveSibling(SharedFiles.SETTINGS))
                                .contains(TLS_MODE + " = verify-full");
        Path file = directory.resolve("target.ini");
        moved |= Files.exists(file) && !Files.readString(file).startsWith(target.heading());
        AtomicFiles.replace(
                file,
                target.heading()
                        + (withoutName ? TLS_MODE + " = verify-ca\n" : "")
                        + target.databases(wanted.database()),
                AtomicFiles.Access.OWNER);
    }

    private AdminConsole console(Goal wanted) throws IOException {
        if (console == null) {
            console = new AdminConsole(directory.resolve(".s.PGSQL." + wanted.listen().port()));
        }
        return console;
    }

    /**
     * A reload can abort a server login, and that pool then refuses clients until its retry. The
     * same pass ends this pause, which waits for no transaction.
     */
    private void pauseLogins(Goal wanted) throws IOException, InterruptedException {
        long resumeNanos = Math.max(wanted.heldUntilNanos(), clock.nanos() + KILL_LIMIT.toNanos());
        if (signalledNanos.orElse(0) == 0
                && problems.attempt(
                        "timer", () -> process.setTimer(resumeNanos, wanted.endNanos()))) {
            signalledNanos = OptionalLong.empty();
            pause(wanted);
        }
    }

    private void pause(Goal wanted) throws IOException, InterruptedException {
        SafePause.begin(
                process,
                console(wanted),
                wanted.settings(),
                () -> wanted.route().state() == Route.State.LOST || leadsElsewhereNow(wanted));
    }

    /** Logins to a dead machine hang, and must not delay the move to the next primary. */
    private boolean leadsElsewhereNow(Goal wanted) {
        return goal.filter(now -> now.route().state() != Route.State.CUT_OFF)
                .filter(now -> wanted.target().isEmpty() || now.target().equals(wanted.target()))
                .isEmpty();
    }

    private void reload(Goal wanted, Optional<Target> target)
            throws IOException, InterruptedException {
        if (target.isPresent()) {
            writeTarget(wanted, target.get());
        }
        if (!moved) {
            pauseLogins(wanted);
        }
        // from 1.25, it fails for an unreadable certificate, although the rest is loaded
        if (!problems.attempt("reload of " + topic, () -> console(wanted).run("RELOAD"))) {
            console = null;
        }
        limits.reloaded();
        AdminConsole admin = console(wanted);
        for (Map<String, String> database : admin.run("SHOW DATABASES")) {
            String name = database.getOrDefault("name", "");
            HostPort address =
                    new HostPort(
                            database.getOrDefault("host", ""),
                            Integer.parseInt(database.getOrDefault("port", "0")));
            if (!name.equals("pgbouncer")
                    && target.filter(one -> !one.address().equals(address)).isPresent()) {
                throw new IOException(
                        "PgBouncer still leads to "
                                + address
                                + " after a reload; see its log in "
                                + directory);
            }
            if ("1".equals(database.get("paused"))) {
                admin.run("RESUME " + Sql.identifier(name));
            }
        }
    }
}
