package io.kumki.agent.postgres.process;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.programs.ShellWords;
import io.kumki.common.background.Background;
import io.kumki.dcs.cluster.ServerRole;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls the configured callback scripts in the background, one at a time: a newer one ends the
 * running one with its children, and begins when that is gone. {@code on_reload} runs independently
 * of the others.
 *
 * <p>The code that decides roles calls callbacks by name. Stops and reloads are reported where they
 * happen, with the role of the last call. They aren't reported before the first call, while a
 * cluster is being created.
 */
public final class CallbackScripts implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(CallbackScripts.class);

    /** A callback that runs for a day is stuck. */
    private static final Duration LIMIT = Duration.ofDays(1);

    /** How long a callback may take to exit when the next one is due. Then it is killed. */
    private static final Duration GRACE = Duration.ofMillis(200);

    /** How long an exiting agent waits for a callback. */
    private static final Duration FAREWELL = Duration.ofSeconds(5);

    /**
     * How long a primary's {@code on_start} may delay the {@code on_role_change} of the same start.
     */
    private static final Duration START_LIMIT = Duration.ofSeconds(30);

    private static final String RELOAD = "on_reload";

    private static final String STOP = "on_stop";

    private final Supplier<PostgresConfig> config;
    private final AtomicReference<Call> running = new AtomicReference<>(Call.ended());
    private final AtomicReference<Call> reloading = new AtomicReference<>(Call.ended());

    /** The role of the last call. */
    private volatile ServerRole role = ServerRole.NONE;

    /** The last call was a configured {@code on_stop}. */
    private volatile boolean stopTold;

    private record Call(Cancellation cancellation, CompletableFuture<Void> end) {
        static Call begin() {
            return new Call(new Cancellation(), new CompletableFuture<>());
        }

        static Call ended() {
            Call call = begin();
            call.end.complete(null);
            return call;
        }
    }

    public CallbackScripts(Supplier<PostgresConfig> config) {
        this.config = config;
    }

    /** Returns at once; does nothing if no such callback is configured. */
    public void call(String name, ServerRole newRole) {
        boolean sameStart =
                name.equals("on_role_change")
                        && newRole.is(ServerRole.PRIMARY)
                        && role.equals(newRole);
        role = newRole;
        String command = config.get().scripts().callbacks().get(name);
        stopTold = name.equals(STOP) && command != null;
        if (command == null) {
            return;
        }
        List<String> words = new ArrayList<>(ShellWords.split(command));
        words.addAll(List.of(name, newRole.text(), config.get().clusterName()));
        Call mine = Call.begin();
        Call earlier = (name.equals(RELOAD) ? reloading : running).getAndSet(mine);
        Background.virtual("callback-" + name)
                .run(() -> {
                    if (sameStart) {
                        mine.cancellation().onCancel(earlier.cancellation()::cancel);
                        earlier.end()
                                .copy()
                                .completeOnTimeout(null, START_LIMIT.toSeconds(), TimeUnit.SECONDS)
                                .join();
                    }
                    earlier.cancellation().cancel();
                    earlier.end().join();
                    run(name, words, mine.cancellation());
                })
                .onFailure(failure ->
                        LOG.atError()
                                .addKeyValue("callback", name)
                                .setCause(failure)
                                .log("the callback didn't run"))
                .onComplete(_ -> {
                    // a call that didn't run still replaces the earlier one
                    earlier.cancellation().cancel();
                    var _ = earlier.end().thenRun(() -> mine.end().complete(null));
                });
    }

    /** A running server was stopped, and nothing starts it again at once. */
    public void stopped() {
        callInRole(STOP);
    }

    /** A leader is about to be stopped for good. */
    public void stepsDown() {
        if (role.is(ServerRole.PRIMARY, ServerRole.STANDBY_LEADER)) {
            role = ServerRole.DEMOTED;
        }
    }

    /** The leadership has ended and the server is down, possibly after a crash. */
    public void demoted() {
        if (!stopTold) {
            call("on_role_change", ServerRole.DEMOTED);
        }
    }

    /** A running server was told to reload. */
    public void reloaded() {
        callInRole(RELOAD);
    }

    /**
     * A standby got a new upstream. If that changes its role, only the role change is reported.
     *
     * @param leadsStandbyCluster whether it follows a remote as its cluster's leader now
     */
    public void unlessRoleChanges(String name, boolean leadsStandbyCluster) {
        if (role.equals(leadsStandbyCluster ? ServerRole.STANDBY_LEADER : ServerRole.REPLICA)) {
            callInRole(name);
        }
    }

    private void callInRole(String name) {
        ServerRole known = role;
        if (!known.is(ServerRole.NONE)) {
            call(name, known);
        }
    }

    private void run(String name, List<String> words, Cancellation mine) {
        ProgramRun run =
                Programs.run(
                        ProgramCall.of(words)
                                .with(
                                        "PGDATA",
                                        config.get().files().dataDir().toAbsolutePath().toString())
                                .within(LIMIT)
                                .withGrace(GRACE)
                                .cancelledBy(mine));
        if (mine.cancelled()) {
            LOG.atInfo()
                    .addKeyValue("action", name)
                    .log("callback terminated because the next one is due");
        } else if (!run.succeeded()) {
            LOG.atWarn()
                    .addKeyValue("action", name)
                    .addKeyValue("error", run.summary())
                    .log("callback failed");
        }
    }

    /**
     * Called when the agent exits. Waits briefly for a running callback, such as an {@code on_stop}
     * that removes an address, and then leaves it running.
     */
    @Override
    public void close() {
        try {
            CompletableFuture.allOf(running.get().end(), reloading.get().end())
                    .get(FAREWELL.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
            LOG.atWarn().log("a callback is still running; leaving it alone");
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            throw new IllegalStateException("the end of a callback never fails", e);
        }
    }
}
