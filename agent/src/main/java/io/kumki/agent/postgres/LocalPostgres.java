package io.kumki.agent.postgres;

import io.kumki.agent.config.BootstrapConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.bootstrap.BackupRepository;
import io.kumki.agent.postgres.health.WalPosition;
import io.kumki.agent.postgres.process.RowCheck;
import io.kumki.agent.postgres.process.ServerHooks;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.rejoin.copy.CloneProgress;
import io.kumki.common.background.Background;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.TimelineHistory;
import io.kumki.ha.model.ArchivePatience;
import io.kumki.ha.model.ClonePurpose;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.OperationOutcome;
import io.kumki.ha.model.PermanentSlot;
import io.kumki.ha.model.RemoteFit;
import io.kumki.ha.model.SlotChange;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Upstream;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The real server: each call runs on another thread and comes back on the caller's Vert.x context
 * (without one, on that thread).
 *
 * <p>What runs is in {@link ServerOperations}; this class only carries calls across threads.
 */
public final class LocalPostgres implements PostgresServer {

    private static final Logger LOG = LoggerFactory.getLogger(LocalPostgres.class);

    /** For two observations and a stop. They stay, because a sick machine may start no more. */
    private static final int KEPT_THREADS = 3;

    /** For observations and stops. Virtual threads that wait for a disk can take all carriers. */
    private final Executor vital =
            new ThreadPoolExecutor(
                    KEPT_THREADS,
                    Integer.MAX_VALUE,
                    10,
                    TimeUnit.SECONDS,
                    new SynchronousQueue<>(),
                    Thread.ofPlatform().daemon().name("server").factory());

    private final Observations observations;

    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final Executor afterAWhile =
            CompletableFuture.delayedExecutor(
                    WalPosition.KEPT.toMillis(), TimeUnit.MILLISECONDS, threads);
    private final ServerOperations operations;

    /** Touches nothing yet: a running server is adopted by the first {@link #observe}. */
    public LocalPostgres(PostgresConfig config) {
        this(config, ServerHooks.NONE, Optional.empty());
    }

    public LocalPostgres(
            PostgresConfig config, ServerHooks hooks, Optional<BackupRepository> repository) {
        this.operations = new ServerOperations(config, hooks, repository);
        this.observations =
                new Observations(
                        this::observeWhole,
                        operations::observeWithoutQuery,
                        operations::noProcessCanRun,
                        vital,
                        System::nanoTime);
    }

    private <T> Future<T> call(Callable<T> work) {
        return onContext(new Background(threads).call(work).toCompletionStage());
    }

    private static <T> Future<T> onContext(CompletionStage<T> result) {
        Context context = Vertx.currentContext();
        return context == null
                ? Future.fromCompletionStage(result)
                : Future.fromCompletionStage(result, context);
    }

    private Future<Void> run(Background.Work work) {
        return onContext(new Background(threads).run(work).toCompletionStage());
    }

    @Override
    public Future<LocalServer> observe() {
        return onContext(observations.next());
    }

    @Override
    public void isHeld(boolean held) {
        observations.isHeld(held);
    }

    @Override
    public boolean isOverloaded() {
        return operations.isOverloaded();
    }

    private LocalServer observeWhole() throws IOException, InterruptedException {
        LocalServer seen = operations.observe();
        // runs outside the loop iteration, because it may start programs; the next observation has
        // the result
        new Background(threads)
                .run(operations.configuration()::lookIfReloaded)
                .onFailure(LocalPostgres::notLooked);
        return seen;
    }

    /** Ends each observation with a blocking call of {@code look} for the data directory. */
    public void alsoObserve(Consumer<Path> look) {
        operations.alsoObserve(look);
    }

    /** See {@link RowCheck#mayFindRows}. Unlike the other methods, it blocks. */
    public boolean mayFindRows(String query) {
        return operations.rows().mayFindRows(query);
    }

    private static void notLooked(Throwable failure) {
        LOG.atDebug()
                .addKeyValue("error", failure.toString())
                .log("can't check which parameters wait for a restart");
    }

    /**
     * The position up to which the server's data is readable; empty if it doesn't answer. May run
     * concurrently with other calls, many times a second while a client waits for a position.
     */
    public Future<Optional<Lsn>> walPosition() {
        return call(() -> operations.walPosition().now(afterAWhile));
    }

    @Override
    public void clusterIs(String systemIdentifier) {
        operations.clusterIs(systemIdentifier);
    }

    @Override
    public void membersAre(List<MemberName> names) {
        operations.membersAre(names);
    }

    @Override
    public void watchArchive(int timeline) {
        operations.archive().checkIfDue(timeline);
    }

    @Override
    public void doubtArchive() {
        operations.archive().leaderIsSilent();
    }

    @Override
    public void unblockReplay() {
        threads.execute(operations::unblockReplay);
    }

    @Override
    public void reconnect() {
        threads.execute(operations::reconnect);
    }

    @Override
    public void stopArchiver() {
        operations.stopArchiver();
    }

    @Override
    public void onProcessChange(Runnable listener) {
        operations.onChange(listener);
    }

    @Override
    public void acceptDamagedWal() {
        operations.replay().acceptLoss();
    }

    @Override
    public void pauseWalRecycling() {
        operations.configuration().pauseWalRecycling();
    }

    @Override
    public Future<Void> resumeWalRecycling() {
        return call(() -> operations.configuration().resumeWalRecycling()).mapEmpty();
    }

    @Override
    public Future<OperationOutcome.Weighed> weighCopy(Upstream leader) {
        return call(() -> operations.rejoin().weighCopy(leader));
    }

    @Override
    public Future<OperationResult> bootstrap(BootstrapConfig bootstrap, Cancellation cancellation) {
        return call(() -> operations.bootstrap(bootstrap, cancellation));
    }

    @Override
    public Future<OperationResult> afterBootstrap(
            BootstrapConfig bootstrap, Cancellation cancellation) {
        return call(() -> operations.afterBootstrap(bootstrap, cancellation));
    }

    @Override
    public Future<OperationResult> discardFailedBootstrap() {
        return call(operations::discardFailedBootstrap);
    }

    @Override
    public Future<OperationResult> prepareClone(
            Optional<Upstream> source, Optional<Upstream> follows, ClonePurpose purpose) {
        return call(() -> operations.prepareClone(source, follows, purpose));
    }

    @Override
    public Optional<CloneProgress> cloneProgress() {
        return operations.rejoin().cloneProgress();
    }

    @Override
    public Future<OperationResult> cloneFrom(
            Optional<Upstream> source, boolean basebackupOnly, Cancellation cancellation) {
        return call(() -> operations.rejoin().cloneFrom(source, basebackupOnly, cancellation));
    }

    @Override
    public Future<OperationResult> startAsPrimary(Duration limit, Cancellation cancellation) {
        return call(() -> operations.startAsPrimary(limit, cancellation));
    }

    @Override
    public Future<OperationResult> startAsStandby(
            StandbyTarget target, Duration limit, Cancellation cancellation) {
        return call(() -> operations.startAsStandby(target, limit, cancellation));
    }

    @Override
    public Future<OperationResult> startOnTimeline(
            int timeline, StandbyTarget target, Duration limit, Cancellation cancellation) {
        return call(() -> operations.startOnTimeline(timeline, target, limit, cancellation));
    }

    @Override
    public Future<OperationResult> keepTimeline(
            int timeline, ArchivePatience patience, Duration limit, Cancellation cancellation) {
        return call(() -> operations.keepTimeline(timeline, patience, limit, cancellation));
    }

    @Override
    public Future<OperationResult> stop(
            StopMode mode, Optional<Duration> limit, ShutdownListener shutDown) {
        return onContext(
                new Background(vital)
                        .call(() -> operations.stop(mode, limit, shutDown))
                        .toCompletionStage()
                        .toCompletableFuture());
    }

    @Override
    public Future<OperationResult> restart(Duration limit, Cancellation cancellation) {
        return call(() -> operations.restart(limit, cancellation));
    }

    @Override
    public Future<Optional<OperationResult>> prePromote(Duration limit, Cancellation cancellation) {
        return call(() -> operations.prePromote(limit, cancellation));
    }

    @Override
    public Future<OperationResult> promote(Duration limit, Cancellation cancellation) {
        return call(() -> operations.promote(limit, cancellation));
    }

    @Override
    public Future<OperationResult> follow(StandbyTarget target) {
        return call(() -> operations.follow(target));
    }

    @Override
    public Future<Boolean> follows(StandbyTarget target) {
        return call(() -> operations.follows(target));
    }

    @Override
    public Future<RemoteFit> foresee(Upstream remote) {
        return call(() -> operations.rejoin().foresee(remote));
    }

    @Override
    public Future<Divergence> assess(Upstream leader) {
        return call(() -> operations.rejoin().assess(leader));
    }

    @Override
    public Future<OperationResult> rewind(Upstream leader, Cancellation cancellation) {
        return call(() -> operations.rejoin().rewind(leader, cancellation));
    }

    @Override
    public Future<OperationResult> recoverInSingleUserMode(Cancellation cancellation) {
        return call(() -> operations.rejoin().recoverInSingleUserMode(cancellation));
    }

    @Override
    public boolean canRewind() {
        return operations.rejoin().canRewind();
    }

    @Override
    public Future<OperationResult> resumeReplay() {
        return call(operations::resumeReplay);
    }

    @Override
    public Future<OperationResult> checkpoint() {
        return call(operations::checkpoint);
    }

    @Override
    public Future<OperationResult> archiveEnd(Cancellation cancellation) {
        return call(() -> operations.rejoin().archiveEnd(cancellation));
    }

    @Override
    public Future<Boolean> checkpointedOn(int timeline) {
        return call(() -> operations.rejoin().checkpointedOn(timeline));
    }

    @Override
    public Future<OperationResult> copySlots(
            Upstream primary,
            SortedMap<String, PermanentSlot.Logical> wanted,
            StandbyTarget target,
            Duration limit,
            Cancellation cancellation) {
        return call(() -> operations.copySlots(primary, wanted, target, limit, cancellation));
    }

    @Override
    public SortedMap<String, Boolean> slotsReady() {
        return operations.slots().readiness().ready();
    }

    @Override
    public Future<Void> reconcileSlots(List<SlotChange> changes) {
        if (changes.isEmpty()) {
            operations.slots().readiness().forget();
            return Future.succeededFuture();
        }
        return run(() -> operations.slots().reconcile(changes));
    }

    @Override
    public Future<TimelineHistory> history(int timeline) {
        return call(() -> operations.rejoin().history(timeline));
    }

    @Override
    public Future<Void> applyConfiguration(PostgresConfig config) {
        return run(() -> operations.configuration().apply(config));
    }

    /** Says why, if the server didn't start with the present configuration. */
    public Optional<String> failedStart() {
        return operations.failedStart();
    }

    @Override
    public List<String> parameterProblems() {
        return operations.parameterProblems();
    }

    @Override
    public List<String> rejectedParameters() {
        return operations.rejectedParameters();
    }

    @Override
    public Future<Void> reload() {
        return run(() -> operations.configuration().reload());
    }

    /** Makes a running server read its TLS files again. It writes no file, and blocks. */
    public void renewCertificates() {
        operations.configuration().renewCertificates();
    }

    @Override
    public Future<OperationResult> setSynchronousStandbyNames(Optional<String> value) {
        return call(() -> operations.configuration().setSyncNames(value));
    }

    @Override
    public Future<OperationResult> holdClientsOff() {
        return call(operations.configuration()::holdClientsOff);
    }

    @Override
    public Future<OperationResult> admitClients() {
        return call(operations.configuration()::admitClients);
    }

    @Override
    public Future<OperationResult> markEarlierCopy() {
        return call(operations.rejoin()::markEarlierCopy);
    }

    @Override
    public void callback(String name, ServerRole role) {
        operations.callbacks().call(name, role);
    }

    @Override
    public Future<OperationResult> recoverBackup(Cancellation cancellation) {
        return call(() -> operations.recoverBackup(cancellation));
    }

    @Override
    public void stepsDown() {
        operations.callbacks().stepsDown();
    }

    @Override
    public void demoted() {
        operations.callbacks().demoted();
    }

    @Override
    public Future<Void> close() {
        return run(operations::close);
    }
}
