package io.kumki.agent.postgres.process;

import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.files.PromotionMarker;
import io.kumki.agent.postgres.process.ServerProcess.Signal;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.programs.ShellWords;
import io.kumki.agent.postgres.settings.LimitedFetch;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.time.Deadline;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.model.LocalServer.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Promotes the standby and waits until it takes writes.
 *
 * <p>Like {@code pg_ctl promote}, it uses a file and a signal, so it needs no free connection. The
 * control file shows when recovery ends, and a query confirms it.
 */
public final class ServerPromoter {

    private static final Logger LOG = LoggerFactory.getLogger(ServerPromoter.class);

    private static final Duration STEP = Duration.ofMillis(5);

    /** How often the replay position is read. Most promotions end before the first time. */
    private static final Duration REPLAY_CHECK = Duration.ofMillis(500);

    /**
     * A signal that arrives while the standby tries to connect doesn't end its next sleep, which
     * lasts {@code wal_retrieve_retry_interval}.
     */
    private static final Duration SIGNAL_AGAIN = Duration.ofMillis(100);

    /** Only the first repetition is this early, because a long replay needs none. */
    private static final Duration SECOND_SIGNAL = Duration.ofMillis(15);

    /** After this time even short transactions are ended, because their delays add up. */
    private static final Duration READERS_LIMIT = Duration.ofSeconds(3);

    private final ServerSetup installation;
    private final ServerProcess process;
    private final Heartbeat heartbeat;
    private final ServerStopper stopper;
    private final ReplayCheck replay;
    private final ServerHooks hooks;

    public ServerPromoter(
            ServerSetup installation,
            ServerProcess process,
            Heartbeat heartbeat,
            ServerStopper stopper,
            ReplayCheck replay,
            ServerHooks hooks) {
        this.hooks = hooks;
        this.replay = replay;
        this.installation = installation;
        this.process = process;
        this.heartbeat = heartbeat;
        this.stopper = stopper;
    }

    /**
     * @param limit for {@code pre_promote}, and then for each period in which replay doesn't
     *     advance
     */
    public OperationResult promote(Duration limit, Cancellation cancellation)
            throws IOException, InterruptedException {
        boolean acceptsLoss = replay.takeAcceptance();
        Optional<ProcessIdentity> running = process.postmaster();
        if (running.isEmpty()) {
            return new OperationResult.Failed("cannot promote: the server doesn't run");
        }
        ProcessIdentity server = running.get();
        if (!DataDirectories.standbySignal(installation.dataDir()) && takesWrites(server)) {
            return new OperationResult.Done("is primary already");
        }
        if (!process.accepting()) {
            return new OperationResult.Failed(
                    "cannot promote: the standby doesn't accept connections yet (not consistent)");
        }
        Readers readers = new Readers(server);
        Optional<OperationResult> damage =
                acceptsLoss
                        ? Optional.empty()
                        : replay.await(server, limit, cancellation, readers::endIfDue);
        if (damage.isPresent()) {
            return damage.get();
        }
        PromotionGuard guard =
                subscribes(server) ? hooks.guardSubscriptions() : PromotionGuard.NONE;
        boolean promoted = false;
        try {
            OperationResult result = request(readers, limit, cancellation);
            promoted = result.done();
            return result;
        } finally {
            guard.end(promoted);
        }
    }

    /** Over the kept connection, so that a cluster without subscriptions waits for no login. */
    private boolean subscribes(ProcessIdentity server) {
        try {
            return heartbeat.ask(
                    server,
                    Duration.ofSeconds(2),
                    connection ->
                            Sql.exists(connection, "SELECT FROM pg_replication_origin LIMIT 1"));
        } catch (SQLException e) {
            LOG.atDebug().addKeyValue("error", e.getMessage()).log("can't look for subscriptions");
            return true;
        }
    }

    private OperationResult request(Readers readers, Duration limit, Cancellation cancellation)
            throws IOException, InterruptedException {
        ProcessIdentity server = readers.server;
        Optional<OperationResult> refusal = runPrePromote(Deadline.in(limit), cancellation);
        if (refusal.isPresent()) {
            return refusal.get();
        }

        Path request = installation.dataDir().resolve("promote");
        mark(server);
        Files.writeString(request, "");
        if (!process.signal(server, Signal.USR1)) {
            Files.deleteIfExists(request);
            return new OperationResult.Failed("cannot promote: the server can't be signalled");
        }
        OperationResult result = await(readers, request, limit, cancellation);
        // an unread request would promote a standby unexpectedly later
        Files.deleteIfExists(request);
        if (result.done()) {
            PromotionMarker.remove(installation.dataDir());
            finishFetching();
        }
        return result;
    }

    private void finishFetching() {
        try {
            List<String> skipped = LimitedFetch.finish(installation.dataDir());
            if (!skipped.isEmpty()) {
                LOG.atWarn()
                        .addKeyValue("file", skipped.getFirst())
                        .log(
                                "promoted without the archive, because restore_command gave no answer in time. Fix the archive, check pg_stat_archiver and take a new backup");
            }
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.toString())
                    .log("can't remove the unused files pg_wal/KUMKI_FETCH.*; delete them by hand");
        }
    }

    /** A full data volume must not prevent a failover. */
    private void mark(ProcessIdentity server) {
        try {
            PromotionMarker.write(installation.dataDir(), server);
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log(
                            "can't write "
                                    + PromotionMarker.NAME
                                    + "; don't restart the agent until the promotion has ended");
        }
    }

    /** Empty if the server may become the primary. */
    public Optional<OperationResult> runPrePromote(Deadline deadline, Cancellation cancellation) {
        Optional<String> script = installation.config().scripts().prePromote();
        if (script.isPresent()) {
            ProgramRun run =
                    Programs.run(
                            ProgramCall.of(ShellWords.split(script.get()))
                                    .within(deadline.left())
                                    .cancelledBy(cancellation));
            if (!run.succeeded() && !cancellation.cancelled()) {
                return Optional.of(
                        new OperationResult.Failed("pre_promote failed: " + run.summary()));
            }
        }
        return cancellation.cancelled()
                ? Optional.of(new OperationResult.Cancelled())
                : cancellation
                        .lostGround()
                        .map(lost -> new OperationResult.Postponed("not promoted: " + lost));
    }

    /** The sessions that delay the replay of one promotion. */
    private final class Readers {
        private final ProcessIdentity server;
        private final Deadline spared = Deadline.in(READERS_LIMIT);
        private Deadline next = Deadline.in(REPLAY_CHECK);

        Readers(ProcessIdentity server) {
            this.server = server;
        }

        boolean due() {
            return next.passed();
        }

        void later() {
            next = Deadline.in(spared.passed() ? SIGNAL_AGAIN : REPLAY_CHECK);
        }

        void endIfDue() {
            if (due()) {
                new ReplayBlockers(heartbeat)
                        .end(
                                server,
                                spared.passed() ? Duration.ZERO : ReplayBlockers.SHORT_TRANSACTION);
                later();
            }
        }
    }

    private OperationResult await(
            Readers readers, Path request, Duration limit, Cancellation cancellation)
            throws InterruptedException {
        ProcessIdentity server = readers.server;
        Deadline begun = Deadline.in(limit);
        Deadline deadline = begun;

        Deadline nextSignal = Deadline.in(SECOND_SIGNAL);
        long replayed = 0;
        while (!deadline.passed()) {
            if (inProduction() && takesWrites(server)) {
                return new OperationResult.Done(
                        "takes writes after " + begun.elapsed().toMillis() + " ms");
            }
            if (!server.alive()) {
                return new OperationResult.Failed("the server ended while being promoted");
            }
            if (nextSignal.passed()) {
                if (!cancellation.cancelled() && cancellation.lostGround().isEmpty()) {
                    requestAgain(server, request);
                }
                nextSignal = Deadline.in(SIGNAL_AGAIN);
            }
            if (readers.due() && !cancellation.cancelled()) {
                long now = replayedBytes(server);
                if (now > replayed) {
                    replayed = now;
                    deadline = Deadline.in(limit);
                }
                if (now > 0) {
                    readers.endIfDue();
                } else {
                    readers.later();
                }
            }
            deadline.pause(STEP);
        }
        // the request can't be withdrawn, so the server could become a primary while another member
        // leads
        boolean ended = stopper.end(server);
        return new OperationResult.Failed(
                "the server is still in recovery, and "
                        + (cancellation.cancelled()
                                ? "the promotion was cancelled"
                                : "its replay hasn't advanced for " + limit.toSeconds() + " s")
                        + "; it "
                        + (ended ? "was stopped" : "can't be stopped"));
    }

    /**
     * The standby may read the request and then sleep. The postmaster wakes it only while the file
     * exists.
     */
    private void requestAgain(ProcessIdentity server, Path request) {
        try {
            Files.writeString(request, "");
        } catch (IOException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.getMessage())
                    .log("can't repeat the request for promotion");
        }
        process.signal(server, Signal.USR1);
    }

    /** 0 if the server doesn't answer. */
    private long replayedBytes(ProcessIdentity server) {
        try {
            return heartbeat.ask(server, Duration.ofSeconds(2), ServerPromoter::replayPosition);
        } catch (SQLException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.getMessage())
                    .log("can't read the replay position");
            return 0;
        }
    }

    private static long replayPosition(Connection connection) throws SQLException {
        return Sql.value(connection, "SELECT pg_last_wal_replay_lsn()")
                .map(Lsn::parse)
                .orElse(Lsn.ZERO)
                .bytes();
    }

    private boolean inProduction() {
        try {
            return ControlFile.read(installation.programs(), installation.dataDir()).state()
                    == ClusterState.IN_PRODUCTION;
        } catch (IOException e) {
            // not readable now: the server's own answer decides
            return true;
        }
    }

    /** Over the kept connection: a new one would cost more than the promotion's last step. */
    private boolean takesWrites(ProcessIdentity server) {
        try {
            return heartbeat.ask(server, Duration.ofSeconds(2), ServerPromoter::outOfRecovery);
        } catch (SQLException e) {
            LOG.atDebug().addKeyValue("error", e.getMessage()).log("server gave no answer");
            return false;
        }
    }

    private static boolean outOfRecovery(Connection connection) throws SQLException {
        return Sql.exists(connection, "SELECT WHERE NOT pg_is_in_recovery()");
    }
}
