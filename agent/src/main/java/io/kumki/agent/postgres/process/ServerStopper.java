package io.kumki.agent.postgres.process;

import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.FullVolume;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.process.ServerProcess.Signal;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.programs.ShellWords;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.time.Deadline;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.CleanShutdown;
import io.kumki.ha.model.LocalServer.ClusterState;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops the server.
 *
 * <ol>
 *   <li>CHECKPOINT while it still serves, so that the shutdown's own one is short; {@code
 *       before_stop}.
 *   <li>The signal of the mode, if a {@link StopPermit} allows it. {@link Consumers} that delay the
 *       shutdown are disconnected.
 *   <li>As soon as the control file says "shut down", the listener learns the last position: the
 *       postmaster may still wait for its WAL senders. It waits for its archiver too, unless it
 *       will run again ({@link ArchiverStop}).
 *   <li>Past the limit, or without {@link StopProgress progress}: immediate shutdown for as long
 *       again; then kill with all descendants. A postmaster that doesn't react keeps its sessions
 *       committing, so an immediate shutdown that misses its limit goes straight to the kill.
 * </ol>
 *
 * A postmaster that died alone left its sessions committing: they are killed, and the server isn't
 * stopped before the last one has ended.
 *
 * <p>The limit starts after the checkpoint. {@code before_stop} may use half of it.
 */
public final class ServerStopper {

    private static final Logger LOG = LoggerFactory.getLogger(ServerStopper.class);

    /** Nothing had to be done. */
    public static final OperationResult.Done NOT_RUNNING = new OperationResult.Done("not running");

    private static final Duration STEP = Duration.ofMillis(5);

    /** After a longer one, a second checkpoint is worth its time. */
    private static final Duration QUICK_CHECKPOINT = Duration.ofMillis(250);

    /** A script that runs longer than this before a stop delays every failover. */
    private static final Duration SCRIPT_LIMIT = Duration.ofMinutes(5);

    /** An immediate shutdown needs milliseconds; a second time-out this short only ends hangs. */
    private static final Duration IMMEDIATE_LIMIT = Duration.ofSeconds(10);

    /** A checkpoint or a shutdown that does no work for this long hangs. */
    private static final Duration WITHOUT_PROGRESS = Duration.ofSeconds(30);

    /** A server that hangs rarely reacts to an immediate shutdown. */
    private static final Duration AFTER_HANG = Duration.ofSeconds(2);

    /** Commits that are under way end in milliseconds, unless something is broken. */
    private static final Duration PERMIT_LIMIT = Duration.ofSeconds(5);

    private final ServerSetup installation;
    private final ServerProcess process;
    private final Orphans orphans;
    private final CoveredServer covered;
    private final LastRecord lastRecord;
    private final ServerHooks hooks;
    private final Heartbeat heartbeat;
    private volatile List<MemberName> members = List.of();
    private volatile Optional<ProcessIdentity> leavesBacklog = Optional.empty();

    public ServerStopper(
            ServerSetup installation,
            ServerProcess process,
            Orphans orphans,
            CoveredServer covered,
            Heartbeat heartbeat,
            ServerHooks hooks) {
        this.installation = installation;
        this.process = process;
        this.orphans = orphans;
        this.covered = covered;
        this.hooks = hooks;
        this.heartbeat = heartbeat;
        this.lastRecord = new LastRecord(installation);
    }

    /** A stop waits longer for members than for other consumers. */
    public void membersAre(List<MemberName> names) {
        members = names;
    }

    /** The stop of the present server doesn't wait for the archive's backlog. Doesn't block. */
    public void leaveBacklog() {
        leavesBacklog = process.lastSeen();
    }

    public OperationResult stop(StopMode mode, Optional<Duration> limit, ShutdownListener shutDown)
            throws InterruptedException {
        return stop(mode, limit, shutDown, hooks::beforePlannedStop);
    }

    public OperationResult stopForPlannedRestart(Duration limit) throws InterruptedException {
        leavesBacklog = process.postmaster();
        return stop(
                StopMode.FAST,
                Optional.of(limit),
                ShutdownListener.NONE,
                hooks::beforePlannedRestart);
    }

    private interface Hook {
        void run(Duration limit) throws InterruptedException;
    }

    private OperationResult stop(
            StopMode mode, Optional<Duration> limit, ShutdownListener shutDown, Hook beforeSignal)
            throws InterruptedException {
        // the other modes are urgent, so their signal mustn't wait for a disk
        if (mode == StopMode.FAST) {
            covered.kill();
        }
        Duration forDisk =
                limit.filter(_ -> mode == StopMode.IMMEDIATE)
                        .map(time -> Durations.shorter(time.dividedBy(2), IMMEDIATE_LIMIT))
                        .orElse(IMMEDIATE_LIMIT);
        Optional<ProcessIdentity> running = process.postmaster();
        if (running.isEmpty()) {
            return withoutOrphans(NOT_RUNNING, forDisk);
        }
        ProcessIdentity server = running.get();
        orphans.follow(server);
        Deadline whole = Deadline.in(Duration.ofDays(365));
        if (mode == StopMode.FAST && process.accepting() && hasRoomForCheckpoint()) {
            awaitCheckpoint(server, limit.orElse(Duration.ZERO));
        }
        Deadline deadline = Deadline.in(limit.orElse(Duration.ofDays(365)));
        beforeStop(mode, deadline.left());
        if (mode == StopMode.FAST) {
            beforeSignal.run(deadline.left().dividedBy(2));
        }
        Map<Long, Consumers.Sender> senders =
                mode == StopMode.FAST && process.accepting()
                        ? Consumers.list(heartbeat, server, members)
                        : Map.of();
        try (StopPermit permit = permit(mode, deadline)) {
            Stop stop = new Stop(server, limit, deadline, whole, forDisk);
            if (permit instanceof StopPermit.OnlyImmediate(String reason)) {
                LOG.atWarn()
                        .addKeyValue("reason", reason)
                        .log("a clean stop isn't safe; ending the server at once");
                return signalAndWait(stop, StopMode.IMMEDIATE, senders, shutDown);
            }
            return signalAndWait(stop, mode, senders, shutDown);
        }
    }

    private StopPermit permit(StopMode mode, Deadline deadline) throws InterruptedException {
        return mode == StopMode.IMMEDIATE || !process.accepting()
                ? StopPermit.free()
                : hooks.permitCleanStop(
                        Durations.shorter(deadline.left().dividedBy(4), PERMIT_LIMIT));
    }

    /** One stop and its time limits. */
    private record Stop(
            ProcessIdentity server,
            Optional<Duration> limit,
            Deadline deadline,
            Deadline whole,
            Duration forDisk) {}

    private OperationResult signalAndWait(
            Stop stop,
            StopMode mode,
            Map<Long, Consumers.Sender> senders,
            ShutdownListener shutDown)
            throws InterruptedException {
        ProcessIdentity server = stop.server();
        Deadline deadline = stop.deadline();
        Signal signal = mode == StopMode.IMMEDIATE ? Signal.QUIT : Signal.INT;
        if (!process.signal(server, signal) && server.alive()) {
            return new OperationResult.Failed(
                    "cannot signal the server (process " + server.pid() + "): not its owner?");
        }
        boolean told = mode == StopMode.IMMEDIATE;
        Deadline reaction = Deadline.in(WITHOUT_PROGRESS);
        StopProgress progress = StopProgress.ofShutdown(server.pid(), WITHOUT_PROGRESS);
        Consumers consumers = new Consumers(process, server.pid(), senders);
        Optional<ArchiverStop> archiver = Optional.empty();
        while (server.alive()
                && !deadline.passed()
                && !progress.hangs()
                && !ignoresSignal(reaction)) {
            told = told || tell(shutDown);
            consumers.endOverdue();
            if (archiver.isEmpty()
                    && leavesBacklog.equals(Optional.of(server))
                    && !process.accepting()) {
                archiver = Optional.of(new ArchiverStop(process, server));
            }
            archiver.ifPresent(ArchiverStop::endSlowCommand);
            deadline.pause(STEP);
        }
        if (!server.alive()) {
            if (!told) {
                tell(shutDown);
            }
            return afterEnd(
                    mode,
                    new OperationResult.Done(
                            "stopped after " + stop.whole().elapsed().toMillis() + " ms"),
                    stop.forDisk());
        }
        LOG.atWarn()
                .addKeyValue("operation", "stop")
                .addKeyValue("pid", server.pid())
                .log(
                        deadline.passed()
                                ? "server did not stop within its limit; ending it at once"
                                : "the server's shutdown makes no progress; ending it at once");
        Duration again =
                mode == StopMode.IMMEDIATE ? Duration.ZERO : stop.limit().orElse(AFTER_HANG);
        return end(server, again, stop.forDisk())
                ? afterEnd(
                        mode,
                        new OperationResult.Done("stopped by force after its limit"),
                        stop.forDisk())
                : new OperationResult.Failed(
                        "process "
                                + server.pid()
                                + " cannot be killed: check that its disk responds");
    }

    /** The sessions of a frozen postmaster keep working, which isn't progress. */
    private boolean ignoresSignal(Deadline reaction) {
        return reaction.passed() && process.accepting();
    }

    /** An immediate stop must end even if the data directory can't be read. */
    private OperationResult afterEnd(StopMode mode, OperationResult.Done stopped, Duration forDisk)
            throws InterruptedException {
        if (mode != StopMode.IMMEDIATE || !orphans.noneCanRun()) {
            return withoutOrphans(stopped, forDisk);
        }
        return orphans.doomedEndWithin(IMMEDIATE_LIMIT, forDisk)
                ? stopped
                : new OperationResult.Failed(
                        "the server was killed, but its processes still wait for the disk");
    }

    /** The same result if no process of the server is left, or none after they were killed. */
    private OperationResult withoutOrphans(OperationResult.Done stopped, Duration forDisk)
            throws InterruptedException {
        try {
            int killed = orphans.kill(IMMEDIATE_LIMIT, forDisk);
            return killed == 0
                    ? stopped
                    : new OperationResult.Done(
                            stopped.detail() + "; leftover processes killed: " + killed);
        } catch (IllegalStateException e) {
            return new OperationResult.Failed(String.valueOf(e.getMessage()));
        }
    }

    /** Immediate shutdown, and if that doesn't help, kill. */
    boolean end(ProcessIdentity server) throws InterruptedException {
        return end(server, IMMEDIATE_LIMIT, IMMEDIATE_LIMIT)
                && withoutOrphans(NOT_RUNNING, IMMEDIATE_LIMIT) instanceof OperationResult.Done;
    }

    /**
     * @param forDisk how long to wait for a killed postmaster that waits for its disk
     */
    private boolean end(ProcessIdentity server, Duration limit, Duration forDisk)
            throws InterruptedException {
        if (!limit.isZero()) {
            process.signal(server, Signal.QUIT);
        }
        if (!server.endsWithin(Durations.shorter(limit, IMMEDIATE_LIMIT))) {
            process.kill(server);
        }
        return server.endsWithin(forDisk)
                || !server.stuck() && server.endsWithin(IMMEDIATE_LIMIT.minus(forDisk));
    }

    /**
     * @return whether the listener was called, or no longer needs to be
     */
    private boolean tell(ShutdownListener shutDown) {
        if (shutDown.equals(ShutdownListener.NONE)) {
            return true;
        }
        try {
            ControlFile control = ControlFile.read(installation.programs(), installation.dataDir());
            if (control.state() == ClusterState.SHUT_DOWN_IN_RECOVERY) {
                return true;
            }
            if (control.state() != ClusterState.SHUT_DOWN) {
                return false;
            }
            shutDown.shutDown(
                    new CleanShutdown(lastRecord.before(control), control.checkpointLsn()));
            return true;
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("control file can't be read during shutdown");
            return false;
        }
    }

    /** Without room, a checkpoint crashes the server, and so disconnects its standbys. */
    private boolean hasRoomForCheckpoint() {
        return !FullVolume.holds(installation.dataDir());
    }

    /** The thread of a checkpoint that hangs ends with the server. */
    private void awaitCheckpoint(ProcessIdentity server, Duration limit)
            throws InterruptedException {
        StopProgress progress = StopProgress.ofCheckpoint(server.pid(), WITHOUT_PROGRESS);
        Thread checkpoint = Thread.startVirtualThread(() -> checkpoint(limit));
        while (!checkpoint.join(STEP)) {
            if (progress.hangs()) {
                LOG.warn("checkpoint before stop makes no progress; stopping anyway");
                return;
            }
        }
    }

    /** A failure only makes the shutdown longer. */
    private void checkpoint(Duration limit) {
        try (Connection connection =
                PgConnections.open(
                        PgConnections.Target.local(installation.config(), "checkpoint"), limit)) {
            Deadline quick = Deadline.in(QUICK_CHECKPOINT);
            Sql.execute(connection, "CHECKPOINT");
            // clients would wait while the shutdown writes what they have changed meanwhile
            if (quick.passed()
                    && (limit.isZero() || quick.elapsed().compareTo(limit.dividedBy(2)) < 0)) {
                if (!limit.isZero()) {
                    long leftMillis = limit.minus(quick.elapsed()).toMillis();
                    connection.setNetworkTimeout(
                            Runnable::run, Math.clamp(leftMillis, 1, Integer.MAX_VALUE));
                }
                Sql.execute(connection, "CHECKPOINT");
            }
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("checkpoint before stop failed; stopping anyway");
        }
    }

    private void beforeStop(StopMode mode, Duration left) {
        Optional<String> script = installation.config().scripts().beforeStop();
        if (script.isEmpty() || mode == StopMode.IMMEDIATE) {
            return;
        }
        Duration half = left.dividedBy(2);
        ProgramRun run =
                Programs.run(
                        ProgramCall.of(ShellWords.split(script.get()))
                                .within(Durations.shorter(half, SCRIPT_LIMIT))
                                .withoutGrace());
        if (!run.succeeded()) {
            LOG.atWarn()
                    .addKeyValue("error", run.summary())
                    .log("before_stop failed; stopping anyway");
        }
    }
}
