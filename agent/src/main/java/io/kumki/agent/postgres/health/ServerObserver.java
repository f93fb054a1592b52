package io.kumki.agent.postgres.health;

import io.kumki.agent.postgres.files.CheckpointSegment;
import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.CoveredServerMarker;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.EarlierCopyMarker;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.files.PromotionMarker;
import io.kumki.agent.postgres.files.StandbySignal;
import io.kumki.agent.postgres.process.CoveredServer;
import io.kumki.agent.postgres.process.Heartbeat;
import io.kumki.agent.postgres.process.Orphans;
import io.kumki.agent.postgres.process.ServerProcess;
import io.kumki.agent.postgres.rejoin.data.OutsidePlaces;
import io.kumki.agent.postgres.settings.ConfigFiles;
import io.kumki.agent.postgres.settings.RecoverySettings;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.ParameterChange;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.ControlData;
import io.kumki.ha.model.LocalServer.DataDirectory;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.LocalServer.UnfinishedWork;
import java.io.IOException;
import java.net.SocketException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks at data directory, process and server. Starts no program and keeps its connection, so that
 * a loop iteration costs little.
 *
 * <p>An unknown state stays unknown. A server that doesn't answer in time is reported as running,
 * without an answer.
 */
public final class ServerObserver {

    private static final Logger LOG = LoggerFactory.getLogger(ServerObserver.class);

    /** Sessions that wait for something end at once when their postmaster dies. */
    private static final Duration ORPHANS_END = Duration.ofMillis(100);

    /** How long to wait for another caller's query on the connection. */
    private static final Duration WAIT = Duration.ofSeconds(1);

    private final ServerSetup installation;
    private final ServerProcess process;
    private final Orphans orphans;
    private final CoveredServer covered;
    private final ConfigFiles files;
    private final Heartbeat heartbeat;
    private final Marker marker;
    private final Supplier<SortedMap<String, ParameterChange>> pendingRestart;
    private final AtomicReference<MonitoringQuery.@Nullable Reading> lastReading =
            new AtomicReference<>();
    private final AtomicReference<VersionedQuery> query =
            new AtomicReference<>(new VersionedQuery(0, new MonitoringQuery(15)));
    private final AtomicReference<@Nullable Received> received = new AtomicReference<>();
    private final AtomicReference<String> lastError = new AtomicReference<>("");
    private final AtomicBoolean shutOut = new AtomicBoolean();
    private final WalProgress wal = new WalProgress(System::nanoTime);
    private final RunQueue load =
            new RunQueue(
                    Path.of("/proc/loadavg"),
                    Runtime.getRuntime().availableProcessors(),
                    System::nanoTime);
    private final ClockWatch clocks = new ClockWatch();
    private final ReplayedTimeline replayed;
    private final AcceptWatch accepts;
    private final ReloadEvidence reloads;

    public ServerObserver(
            ServerSetup installation,
            ServerProcess process,
            Orphans orphans,
            CoveredServer covered,
            ConfigFiles files,
            Heartbeat heartbeat,
            Marker marker,
            Supplier<SortedMap<String, ParameterChange>> pendingRestart) {
        this.installation = installation;
        this.process = process;
        this.orphans = orphans;
        this.covered = covered;
        this.files = files;
        this.heartbeat = heartbeat;
        this.marker = marker;
        this.pendingRestart = pendingRestart;
        this.accepts = new AcceptWatch(installation);
        this.reloads = new ReloadEvidence(installation, heartbeat, accepts);
        this.replayed = new ReplayedTimeline(installation);
    }

    /** Finds interrupted work in a data directory. */
    @FunctionalInterface
    public interface Marker {
        Optional<UnfinishedWork> read(Path dataDir) throws IOException;
    }

    private record Received(ProcessIdentity server, int timeline) {}

    private record VersionedQuery(int major, MonitoringQuery query) {}

    /** A killed postmaster that waits for the disk counts as one of the leftover processes. */
    private Optional<ProcessIdentity> postmaster() {
        Optional<ProcessIdentity> running = process.postmaster().filter(server -> !server.stuck());
        running.ifPresent(orphans::follow);
        return running;
    }

    public LocalServer observe() {
        load.look();
        Optional<ProcessIdentity> postmaster = postmaster();
        DataDirectory data = data(postmaster.isPresent());
        if (postmaster.isEmpty()) {
            lastReading.set(null);
            return new LocalServer(
                    data, withoutPostmaster(), Optional.empty(), pendingRestart.get());
        }
        Postmaster state = process.file().map(ServerObserver::state).orElse(Postmaster.STARTING);
        Optional<Answer> answer = Optional.empty();
        shutOut.set(false);
        boolean refuses = false;
        if (state == Postmaster.RUNNING) {
            try {
                MonitoringQuery.Reading reading = ask(postmaster.get(), data);
                lastReading.set(reading);
                compareClocks(reading);
                answer = Optional.of(reading.answer());
                lastError.set("");
            } catch (SQLException e) {
                shutOut.set(String.valueOf(e.getSQLState()).startsWith("28"));
                refuses = isRefusal(e) || isOnlySlow(postmaster.get());
                state = process.postmaster().isPresent() ? stateBy(e) : withoutPostmaster();
                logOnce(e);
            }
        }
        LocalServer seen = new LocalServer(data, state, answer, pendingRestart.get());
        return withPromotion(refuses ? seen.refusing() : seen, postmaster.get());
    }

    private LocalServer withPromotion(LocalServer seen, ProcessIdentity postmaster) {
        // PostgreSQL removes standby.signal at the end of a promotion
        boolean inRecovery =
                seen.answer().isPresent()
                        ? seen.standby()
                        : seen.control().filter(ControlData::standbySignal).isPresent();
        try {
            return inRecovery && PromotionMarker.names(installation.dataDir(), postmaster)
                    ? seen.askedForPromotion()
                    : seen;
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log(
                            "can't read "
                                    + PromotionMarker.NAME
                                    + ", so the server counts as being promoted; make the file readable or delete it");
            return seen.askedForPromotion();
        }
    }

    /** An error from the server, or a refused connection. A hung server causes neither. */
    static boolean isRefusal(SQLException e) {
        return e instanceof PSQLException own && own.getServerErrorMessage() != null
                || "08001".equals(e.getSQLState()) && e.getCause() instanceof SocketException;
    }

    /** The sessions' commits don't excuse a postmaster that hangs, because no client can log in. */
    private boolean isOnlySlow(ProcessIdentity postmaster) {
        return !accepts.hangs(postmaster)
                && (load.isLong()
                        || heartbeat.onlyAwaitsLogin(postmaster)
                        || wal.advances(installation.walDirectory()));
    }

    private Postmaster withoutPostmaster() {
        try {
            return orphans.remains(ORPHANS_END);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Postmaster.ORPHANED;
        }
    }

    private void compareClocks(MonitoringQuery.Reading reading) {
        if (reading.clockAhead().isPresent()
                && reading.answer() instanceof Answer.Standby standby
                && standby.receiver().isPresent()) {
            LocalServer.Receiver receiver = standby.receiver().get();
            clocks.seen(
                    reading.clockAhead().get(),
                    receiver.senderHost() + ":" + receiver.senderPort());
        }
    }

    /** The observation of a server that runs but doesn't answer in time. */
    public LocalServer observeWithoutQuery() {
        load.look();
        Optional<ProcessIdentity> postmaster = postmaster();
        Postmaster state =
                postmaster.isEmpty()
                        ? withoutPostmaster()
                        : process.file().map(ServerObserver::state).orElse(Postmaster.STARTING);
        LocalServer seen =
                new LocalServer(
                        data(state != Postmaster.STOPPED),
                        state,
                        Optional.empty(),
                        pendingRestart.get());
        return postmaster
                .map(running ->
                        withPromotion(
                                seen.withRefuses(seen.running() && isOnlySlow(running)), running))
                .orElse(seen);
    }

    /** See {@link RunQueue}. Doesn't block. */
    public boolean isOverloaded() {
        return load.isLong();
    }

    /** Whether the server refused the agent's last connection. */
    public boolean shutOut() {
        return shutOut.get();
    }

    /** What the last observation of the running server said; empty if it gave no answer yet. */
    public Optional<MonitoringQuery.Reading> lastReading() {
        return Optional.ofNullable(lastReading.get());
    }

    private MonitoringQuery.Reading ask(ProcessIdentity postmaster, DataDirectory data)
            throws SQLException {
        if (accepts.hangs(postmaster)) {
            throw new SQLException("the postmaster doesn't react to new connections", "08001");
        }
        int major = DataDirectories.major(installation.dataDir());
        VersionedQuery current = query.get();
        if (major != current.major && major > 0) {
            current = new VersionedQuery(major, new MonitoringQuery(major));
            query.set(current);
        }
        MonitoringQuery monitoring = current.query;
        int timeline = Math.max(replayedTimeline(data), received(postmaster));
        MonitoringQuery.Reading reading =
                heartbeat.ask(
                        postmaster, WAIT, connection -> monitoring.read(connection, timeline));
        return switch (reading.answer()) {
            case Answer.Primary(var info, int line, var flushed, var slots) ->
                    reading.with(
                            new Answer.Primary(
                                    info.withSync(reloads.examine(postmaster, reading)),
                                    line,
                                    flushed,
                                    slots));
            case Answer.Standby standby -> {
                Answer.Standby corrected = replayed.corrected(postmaster, standby);
                received.set(new Received(postmaster, corrected.timeline()));
                yield reading.with(corrected);
            }
        };
    }

    /**
     * The control file records a timeline at the next restartpoint only: a standby whose stream
     * ended is still on the one that it last received.
     */
    private int received(ProcessIdentity postmaster) {
        Received last = received.get();
        return last != null && last.server().equals(postmaster) ? last.timeline() : 0;
    }

    private static int replayedTimeline(DataDirectory data) {
        return data instanceof DataDirectory.Initialized(LocalServer.ControlData control)
                ? Math.max(control.timeline(), control.minRecoveryEndTimeline())
                : 0;
    }

    private static Postmaster state(PostmasterPid file) {
        if (file.accepting() && !file.ofUpgrade()) {
            return Postmaster.RUNNING;
        }
        return file.stopping() ? Postmaster.STOPPING : Postmaster.STARTING;
    }

    /**
     * 57P03: the server refuses because it starts, recovers from a backend's crash, or stops. Its
     * words depend on {@code lc_messages}, so the file tells which it is.
     */
    private Postmaster stateBy(SQLException e) {
        if (!"57P03".equals(e.getSQLState())) {
            return Postmaster.RUNNING;
        }
        return process.file().filter(PostmasterPid::stopping).isPresent()
                ? Postmaster.STOPPING
                : Postmaster.STARTING;
    }

    private void logOnce(SQLException e) {
        String error = e.getSQLState() + " " + Sql.message(e);
        if (!lastError.getAndSet(error).equals(error)) {
            LOG.atWarn().addKeyValue("error", error).log("local server gave no answer");
        }
    }

    private Optional<String> whyNotStartable(Path dataDir) throws IOException {
        return covered.refusesData()
                ? Optional.of(CoveredServerMarker.REFUSAL)
                : OutsidePlaces.missing(dataDir);
    }

    private DataDirectory data(boolean serverRuns) {
        Path dataDir = installation.dataDir();
        try {
            Optional<UnfinishedWork> unfinished = marker.read(dataDir);
            if (unfinished.isPresent()) {
                return new DataDirectory.Unfinished(unfinished.get());
            }
            if (DataDirectories.isEmpty(dataDir)) {
                return new DataDirectory.Empty();
            }
            if (!ControlFile.exists(dataDir)) {
                return new DataDirectory.Unreadable(
                        dataDir + " isn't empty, but has no global/pg_control");
            }
            Optional<String> refusal = serverRuns ? Optional.empty() : whyNotStartable(dataDir);
            if (refusal.isPresent()) {
                return new DataDirectory.Unreadable(dataDir + ": " + refusal.get());
            }
            boolean standby = DataDirectories.standbySignal(dataDir);
            ControlData control =
                    ControlFile.read(installation.programs(), dataDir)
                            .toControlData(
                                    standby,
                                    standby && !showsUpstream(),
                                    DataDirectories.backupLabel(dataDir));
            Optional<String> mismatch =
                    serverRuns ? Optional.empty() : CheckpointSegment.missing(dataDir, control);
            if (mismatch.isPresent()) {
                return new DataDirectory.Unreadable(dataDir + ": " + mismatch.get());
            }
            if (EarlierCopyMarker.exists(dataDir)) {
                control = control.asEarlierCopy();
            }
            if (control.alone() && StandbySignal.marksDemotion(dataDir)) {
                control = control.asDemoted();
            }
            return new DataDirectory.Initialized(
                    DataDirectories.restoredByHand(dataDir) ? control.asRestored() : control);
        } catch (IOException e) {
            return new DataDirectory.Unreadable(dataDir + ": " + e);
        }
    }

    /**
     * Settings that can't be read mustn't hide intact data, or an election wouldn't wait for it.
     */
    private boolean showsUpstream() {
        try {
            return files.recoverySettings().containsKey(RecoverySettings.CONNINFO);
        } catch (IOException e) {
            LOG.atDebug().addKeyValue("error", e.toString()).log("can't read the settings");
            return false;
        }
    }
}
