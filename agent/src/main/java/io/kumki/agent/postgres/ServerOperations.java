package io.kumki.agent.postgres;

import io.kumki.agent.config.BootstrapConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.bootstrap.BackupRepository;
import io.kumki.agent.postgres.bootstrap.Bootstrapper;
import io.kumki.agent.postgres.bootstrap.CustomBootstrap;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.health.HealthWatch;
import io.kumki.agent.postgres.health.MonitoringQuery;
import io.kumki.agent.postgres.health.ServerObserver;
import io.kumki.agent.postgres.health.StallWatch;
import io.kumki.agent.postgres.health.WalPosition;
import io.kumki.agent.postgres.process.CallbackScripts;
import io.kumki.agent.postgres.process.ChildWatch;
import io.kumki.agent.postgres.process.CoveredServer;
import io.kumki.agent.postgres.process.Heartbeat;
import io.kumki.agent.postgres.process.Orphans;
import io.kumki.agent.postgres.process.ReplayBlockers;
import io.kumki.agent.postgres.process.ReplayCheck;
import io.kumki.agent.postgres.process.RowCheck;
import io.kumki.agent.postgres.process.ServerConfiguration;
import io.kumki.agent.postgres.process.ServerHooks;
import io.kumki.agent.postgres.process.ServerProcess;
import io.kumki.agent.postgres.process.ServerPromoter;
import io.kumki.agent.postgres.process.ServerStarter;
import io.kumki.agent.postgres.process.ServerStarter.Started;
import io.kumki.agent.postgres.process.ServerStopper;
import io.kumki.agent.postgres.process.ServerWatch;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.rejoin.compare.ArchiveWatch;
import io.kumki.agent.postgres.rejoin.compare.NewerTimeline;
import io.kumki.agent.postgres.rejoin.compare.SurvivorWatch;
import io.kumki.agent.postgres.rejoin.data.ConfigBackups;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.agent.postgres.settings.ConfigFiles;
import io.kumki.agent.postgres.settings.ConfigFiles.Role;
import io.kumki.agent.postgres.settings.LimitedFetch;
import io.kumki.agent.postgres.settings.RecoverySettings;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.slots.SlotCopy;
import io.kumki.agent.postgres.slots.SlotReconciler;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.time.Deadline;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.Durations;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.ha.model.ArchivePatience;
import io.kumki.ha.model.ClonePurpose;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.PermanentSlot;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Upstream;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The parts of the local server, put together; blocking calls. */
final class ServerOperations {

    private static final Logger LOG = LoggerFactory.getLogger(ServerOperations.class);

    /** A statement must not outlast its loop iteration. */
    private static final Duration STATEMENT_LIMIT = Duration.ofSeconds(2);

    /**
     * A restart's limit applies to the start only. This limit ends a stop that hangs. That is safe,
     * because the same server recovers and continues.
     */
    private static final Duration RESTART_STOP = Duration.ofMinutes(5);

    private final ServerSetup installation;
    private final ServerProcess process;
    private final ConfigFiles files;
    private final Heartbeat heartbeat;
    private final Heartbeat work;
    private final Heartbeat slotConnection;
    private final WalPosition walPosition;
    private final RowCheck rows;
    private final ServerObserver observer;
    private final HealthWatch health;
    private final ServerWatch watch;
    private final ChildWatch children = new ChildWatch();
    private final StallWatch stalls;
    private final ReplayCheck replay;
    private final ArchiveWatch archive;
    private final SurvivorWatch survivor;
    private final ServerHooks hooks;
    private final Orphans orphans;
    private final CoveredServer covered;
    private final ServerStopper stopper;
    private final ServerStarter starter;
    private final ServerPromoter promoter;
    private final UpstreamCheck following;
    private final ServerConfiguration configuration;
    private final Bootstrapper bootstrapper;
    private final SlotReconciler slots;
    private final CallbackScripts callbacks;
    private final RejoinOperations rejoin;
    private volatile Consumer<Path> alsoObserved = _ -> {};

    ServerOperations(
            PostgresConfig config, ServerHooks hooks, Optional<BackupRepository> repository) {
        installation = new ServerSetup(config);
        process = new ServerProcess(installation, hooks);
        files = new ConfigFiles(installation);
        heartbeat = new Heartbeat(installation, "heartbeat", STATEMENT_LIMIT);
        work = new Heartbeat(installation, "configuration", STATEMENT_LIMIT);
        slotConnection = new Heartbeat(installation, "slots", SlotReconciler.STATEMENT_LIMIT);
        walPosition =
                new WalPosition(
                        process,
                        new Heartbeat(installation, "position", WalPosition.STATEMENT_LIMIT));
        rows = new RowCheck(process, work);
        health = new HealthWatch(installation, System::nanoTime, InstantSource.system());
        watch = new ServerWatch(process);
        stalls = new StallWatch(installation, process, heartbeat, System::nanoTime);
        replay = new ReplayCheck(installation, heartbeat);
        archive = new ArchiveWatch(installation, files);
        survivor = new SurvivorWatch(installation);
        this.hooks = hooks;
        orphans = new Orphans(installation, process);
        covered = new CoveredServer(installation, process);
        stopper = new ServerStopper(installation, process, orphans, covered, heartbeat, hooks);
        starter = new ServerStarter(installation, process, files, stopper, covered);
        promoter = new ServerPromoter(installation, process, heartbeat, stopper, replay, hooks);
        following = new UpstreamCheck(installation, files);
        callbacks = new CallbackScripts(installation::config);
        configuration =
                new ServerConfiguration(installation, process, files, work, callbacks::reloaded);
        observer =
                new ServerObserver(
                        installation,
                        process,
                        orphans,
                        covered,
                        files,
                        heartbeat,
                        UnfinishedMarker::read,
                        configuration::pendingRestart);
        bootstrapper =
                new Bootstrapper(
                        installation,
                        starter,
                        new CustomBootstrap(installation, starter, stopper),
                        hooks,
                        repository);
        rejoin =
                new RejoinOperations(
                        installation,
                        this::stopToRejoin,
                        () -> observer.observeWithoutQuery().postmaster());
        slots = new SlotReconciler(installation, process, slotConnection);
    }

    LocalServer observe() throws IOException, InterruptedException {
        covered.kill();
        rejoin.look();
        LocalServer observed = observer.observe();
        boolean archives =
                observer.lastReading().map(MonitoringQuery.Reading::archives).orElse(true);
        LocalServer seen =
                health.examined(observed, archives)
                        .withClientsHeldOff(configuration.clientsHeldOff());
        if (seen.clientsHeldOff() && observer.shutOut()) {
            LOG.atError()
                    .addKeyValue(
                            "remedy",
                            "give the superuser a line of its own in pg_hba.conf, by name")
                    .log(
                            "the pg_hba.conf that blocks clients blocks this agent too, so it"
                                    + " could never admit them again: restoring the original pg_hba.conf");
            configuration.admitClients();
        }
        rejoin.backlog().look(seen);
        alsoObserved.accept(installation.dataDir());
        stalls.follow(seen);
        survivor.follow(seen);
        observer.lastReading()
                .filter(_ -> seen.answer().isPresent())
                .ifPresent(reading -> children.follow(reading.watchedPid()));
        return withFindings(seen);
    }

    private LocalServer withFindings(LocalServer seen) {
        return seen.withHealth(
                seen.health()
                        .withStall(stalls.current().filter(_ -> seen.running()))
                        .withDamagedWal(replay.after(seen))
                        .withSurvivor(survivor.known(seen))
                        .withDamaged(hooks.damaged())
                        .withUnfit(hooks.unfit()));
    }

    /** Accesses no disk, so it can only tell that a server has ended. */
    boolean noProcessCanRun() {
        return orphans.noneCanRun();
    }

    boolean isOverloaded() {
        return observer.isOverloaded();
    }

    ArchiveWatch archive() {
        return archive;
    }

    ReplayCheck replay() {
        return replay;
    }

    LocalServer observeWithoutQuery() {
        LocalServer seen = health.remembered(observer.observeWithoutQuery());
        alsoObserved.accept(installation.dataDir());
        return withFindings(seen.withClientsHeldOff(configuration.clientsHeldOff()));
    }

    synchronized void alsoObserve(Consumer<Path> look) {
        alsoObserved = alsoObserved.andThen(look);
    }

    void clusterIs(String systemIdentifier) {
        health.clusterIs(systemIdentifier);
        rejoin.clusterIs(systemIdentifier);
    }

    void membersAre(List<MemberName> names) {
        stopper.membersAre(names);
        following.membersAre(names);
    }

    void unblockReplay() {
        process.postmaster()
                .ifPresent(server ->
                        new ReplayBlockers(work).end(server, ReplayBlockers.SHORT_TRANSACTION));
    }

    void reconnect() {
        process.wakeReplay();
    }

    void stopArchiver() {
        stopper.leaveBacklog();
    }

    RowCheck rows() {
        return rows;
    }

    WalPosition walPosition() {
        return walPosition;
    }

    void onChange(Runnable listener) {
        watch.listen(listener);
        stalls.listen(listener);
        children.listen(listener);
    }

    RejoinOperations rejoin() {
        return rejoin;
    }

    SlotReconciler slots() {
        return slots;
    }

    CallbackScripts callbacks() {
        return callbacks;
    }

    Optional<String> failedStart() {
        return installation.failedStart();
    }

    List<String> parameterProblems() {
        return installation.parameterProblems();
    }

    List<String> rejectedParameters() {
        return installation.rejectedParameters();
    }

    ServerConfiguration configuration() {
        return configuration;
    }

    OperationResult bootstrap(BootstrapConfig bootstrap, Cancellation cancellation)
            throws IOException, InterruptedException {
        rejoin.forgetCopied();
        installation.enter(ServerRole.PRIMARY);
        return bootstrapper.bootstrap(bootstrap, cancellation);
    }

    OperationResult afterBootstrap(BootstrapConfig bootstrap, Cancellation cancellation)
            throws IOException, InterruptedException {
        OperationResult done = bootstrapper.afterBootstrap(bootstrap, cancellation);
        if (done.done()) {
            configuration.catchUp();
            // the copy from the first start has no archive_command
            ConfigBackups.save(installation.config());
        }
        return done;
    }

    OperationResult discardFailedBootstrap() throws IOException, InterruptedException {
        OperationResult stopped = stop(StopMode.IMMEDIATE, Optional.empty(), ShutdownListener.NONE);
        return stopped.done() ? bootstrapper.discard(rejoin.copied()) : stopped;
    }

    /** A covered server must be found before the stop that follows. */
    OperationResult prepareClone(
            Optional<Upstream> source, Optional<Upstream> follows, ClonePurpose purpose)
            throws IOException, InterruptedException {
        covered.kill();
        Optional<String> refusal =
                purpose == ClonePurpose.FILL ? hooks.refusesFirstCopy() : Optional.empty();
        if (refusal.isPresent()) {
            return new OperationResult.Failed(refusal.get());
        }
        bootstrapper.removeStagedBackup();
        return rejoin.prepareClone(source, follows, purpose);
    }

    OperationResult startAsPrimary(Duration limit, Cancellation cancellation)
            throws IOException, InterruptedException {
        Optional<String> ended = survivor.barsStart();
        return ended.isPresent()
                ? new OperationResult.Failed(ended.get())
                : start(new Role.Primary(), List.of(), limit, cancellation);
    }

    /**
     * Uses the backup's recovery settings, with the configuration as a fallback. By default the
     * server would pause at a recovery target, and no member could lead.
     */
    OperationResult recoverBackup(Cancellation cancellation)
            throws IOException, InterruptedException {
        if (DataDirectories.restoredByHand(installation.dataDir())) {
            OperationResult recovered =
                    start(
                            new Role.Restored(
                                    RecoverySettings.ofBackup(
                                            installation.config().recoveryConf(),
                                            installation.major())),
                            List.of("--recovery_target_action=promote"),
                            Bootstrapper.SCRIPT_LIMIT,
                            cancellation);
            if (!recovered.done()) {
                return recovered;
            }
            // it ran without hot_standby, and its recovery settings must be removed
            OperationResult stopped = stopToRestart(installation.config().pgCtlTimeout());
            if (!stopped.done()) {
                return stopped;
            }
        }
        return startAsPrimary(installation.config().pgCtlTimeout(), cancellation);
    }

    OperationResult startAsStandby(StandbyTarget target, Duration limit, Cancellation cancellation)
            throws IOException, InterruptedException {
        return startAsStandby(target, List.of(), limit, cancellation);
    }

    OperationResult startOnTimeline(
            int timeline, StandbyTarget target, Duration limit, Cancellation cancellation)
            throws IOException, InterruptedException {
        installation.enter(target.role());
        List<String> options =
                NewerTimeline.optionsForStart(
                        installation.dataDir(), following.settings(target).values(), timeline);
        return startAsStandby(target, options, limit, cancellation);
    }

    OperationResult keepTimeline(
            int timeline, ArchivePatience patience, Duration limit, Cancellation cancellation)
            throws IOException, InterruptedException {
        Path dataDir = installation.dataDir();
        LimitedFetch.useArchive(dataDir);
        boolean ignored = NewerTimeline.isIgnored(dataDir, timeline);
        List<String> options =
                ignored || patience == ArchivePatience.BRIEF && archive.clearsPromotion(timeline)
                        ? List.of()
                        : NewerTimeline.optionsForRestart(
                                dataDir, files.recoverySettings(), timeline);
        Optional<String> ended =
                ignored || !options.isEmpty() ? survivor.barsPromotion(timeline) : Optional.empty();
        if (ended.isPresent()) {
            return new OperationResult.Failed(ended.get());
        }
        return options.isEmpty()
                ? new OperationResult.Done("the standby stays on timeline " + timeline)
                : startAgain(stopToRestart(stopLimit(limit)), options, limit, cancellation);
    }

    private OperationResult startAsStandby(
            StandbyTarget target, List<String> arguments, Duration limit, Cancellation cancellation)
            throws IOException, InterruptedException {
        installation.enter(target.role());
        Role role = new Role.Standby(following.freshSettings(target));
        OperationResult result = start(role, arguments, limit, cancellation);
        following.wrote(target);
        return result;
    }

    private OperationResult start(
            Role role, List<String> arguments, Duration limit, Cancellation cancellation)
            throws IOException, InterruptedException {
        closeConnections();
        rejoin.endEarlyArchiving();
        if (role instanceof Role.Primary || role instanceof Role.Restored) {
            installation.enter(ServerRole.PRIMARY);
        }
        configuration.findRoleIfUnknown();
        LimitedFetch.useArchive(installation.dataDir());
        Started started = starter.start(role, arguments, limit, cancellation);
        health.startedAnew();
        configuration.setPendingRestart(started.pendingRestart());
        return started.result();
    }

    OperationResult stop(StopMode mode, Optional<Duration> limit, ShutdownListener shutDown)
            throws InterruptedException {
        health.stopsServer();
        OperationResult stopped = stopper.stop(mode, limit, shutDown);
        if (stopped.done() && !stopped.equals(ServerStopper.NOT_RUNNING)) {
            callbacks.stopped();
        }
        return stopped;
    }

    /** A rewind checks for the marker of a covered server after this stop. */
    private OperationResult stopToRejoin(
            StopMode mode, Optional<Duration> limit, ShutdownListener shutDown)
            throws InterruptedException {
        covered.kill();
        return stop(mode, limit, shutDown);
    }

    /** The stop within a restart isn't reported. */
    private OperationResult stopToRestart(Duration limit) throws InterruptedException {
        return stopper.stop(StopMode.FAST, Optional.of(limit), ShutdownListener.NONE);
    }

    OperationResult restart(Duration limit, Cancellation cancellation)
            throws IOException, InterruptedException {
        return startAgain(
                stopper.stopForPlannedRestart(stopLimit(limit)), List.of(), limit, cancellation);
    }

    private static Duration stopLimit(Duration startLimit) {
        return Durations.longer(startLimit, RESTART_STOP);
    }

    private OperationResult startAgain(
            OperationResult stopped,
            List<String> options,
            Duration limit,
            Cancellation cancellation)
            throws IOException, InterruptedException {
        if (!stopped.done()) {
            return stopped;
        }
        return cancellation.cancelled()
                ? new OperationResult.Cancelled()
                : start(new Role.Unchanged(), options, limit, cancellation);
    }

    /** Reads first: if there is nothing to copy the server isn't stopped. */
    OperationResult copySlots(
            Upstream primary,
            SortedMap<String, PermanentSlot.Logical> wanted,
            StandbyTarget target,
            Duration limit,
            Cancellation cancellation)
            throws IOException, InterruptedException {
        SlotCopy copy = new SlotCopy(installation);
        Optional<OperationResult> refusal = copy.prepare(primary, wanted);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        if (cancellation.cancelled()) {
            return new OperationResult.Cancelled();
        }
        OperationResult stopped = stopper.stopForPlannedRestart(limit);
        if (!stopped.done()) {
            return stopped;
        }
        String copied = copy.write();
        OperationResult started = startAsStandby(target, limit, cancellation);
        return started.done() ? new OperationResult.Done(copied) : started;
    }

    Optional<OperationResult> prePromote(Duration limit, Cancellation cancellation) {
        return promoter.runPrePromote(Deadline.in(limit), cancellation);
    }

    OperationResult promote(Duration limit, Cancellation cancellation)
            throws IOException, InterruptedException {
        SortedMap<String, Boolean> logicalSlots = slots.readiness().ready();
        OperationResult promoted;
        try {
            archive.beforePromotion();
            Optional<OperationResult> refusal = configuration.beforePromotion();
            promoted = refusal.isPresent() ? refusal.get() : promoter.promote(limit, cancellation);
        } finally {
            configuration.afterPromotion();
        }
        if (promoted.done()) {
            logicalSlots.forEach((slot, ready) -> {
                if (!ready) {
                    LOG.atError()
                            .addKeyValue("slot", slot)
                            .log(
                                    "promoted before this logical slot was ready: its consumer may miss changes from"
                                            + " shortly before the promotion; compare its data with the tables");
                }
            });
        } else if (!(promoted instanceof OperationResult.Postponed)) {
            LimitedFetch.useArchive(installation.dataDir());
            configuration.resumeWalRecycling();
        }
        return promoted;
    }

    OperationResult follow(StandbyTarget target) throws IOException, InterruptedException {
        installation.enter(target.role());
        RecoverySettings settings = following.freshSettings(target);
        Optional<ProcessIdentity> server = process.postmaster();
        Duration limit = installation.config().pgCtlTimeout();
        if (server.isEmpty()) {
            return startAsStandby(target, limit, new Cancellation());
        }
        if (following.needsRestart(settings, observer.lastReading())) {
            OperationResult stopped = stopToRestart(limit);
            if (!stopped.done()) {
                return stopped;
            }
            OperationResult started = startAsStandby(target, limit, new Cancellation());
            if (started.done()) {
                callbacks.unlessRoleChanges("on_restart", target.remote());
            }
            return started;
        }
        if (target.upstream().isPresent()) {
            LimitedFetch.useArchive(installation.dataDir());
        }
        if (target.upstream().flatMap(Upstream::member).isPresent()
                && !files.recoverySettings().getOrDefault("restore_command", "").isEmpty()) {
            archive.beforeNewLeader();
        }
        files.write(installation.parameters(), new Role.Standby(settings));
        following.wrote(target);
        if (!configuration.signalReload(server.get())) {
            return new OperationResult.Failed("the server can't be signalled to reload");
        }
        if (!target.equals(StandbyTarget.DETACHED)) {
            callbacks.unlessRoleChanges("on_reload", target.remote());
        }
        if (target.upstream().isPresent()) {
            archive.afterNewUpstream();
        }
        return new OperationResult.Done("told by reload");
    }

    boolean follows(StandbyTarget target) throws IOException {
        if (!installation.dependsOnRole()) {
            installation.enter(target.role()); // for the time when it does
        }
        return installation.role().equals(target.role())
                && following.follows(target, observer.lastReading());
    }

    OperationResult resumeReplay() {
        try (Connection connection =
                PgConnections.open(
                        PgConnections.Target.local(installation.config(), "replay"),
                        STATEMENT_LIMIT)) {
            Sql.execute(connection, "SELECT pg_catalog.pg_wal_replay_resume()");
            return new OperationResult.Done("replay resumed");
        } catch (SQLException e) {
            return new OperationResult.Failed("replay can't be resumed: " + e.getMessage());
        }
    }

    OperationResult checkpoint() {
        try (Connection connection =
                PgConnections.open(
                        PgConnections.Target.local(installation.config(), "checkpoint"),
                        Duration.ZERO)) {
            Sql.execute(connection, "CHECKPOINT");
            return new OperationResult.Done("checkpoint complete");
        } catch (SQLException e) {
            return new OperationResult.Failed("CHECKPOINT failed: " + e.getMessage());
        }
    }

    private void closeConnections() {
        heartbeat.close();
        work.close();
        slotConnection.close();
    }

    void close() {
        rejoin.backlog().close(process.postmaster().isPresent());
        watch.close();
        children.listen(() -> {});
        stalls.close();
        callbacks.close();
        closeConnections();
    }
}
