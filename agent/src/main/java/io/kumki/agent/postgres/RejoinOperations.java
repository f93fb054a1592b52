package io.kumki.agent.postgres;

import io.kumki.agent.postgres.files.ControlFile;
import io.kumki.agent.postgres.files.EarlierCopyMarker;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ShellWords;
import io.kumki.agent.postgres.rejoin.HistoryFile;
import io.kumki.agent.postgres.rejoin.archive.BacklogArchiver;
import io.kumki.agent.postgres.rejoin.archive.EarlyArchiving;
import io.kumki.agent.postgres.rejoin.archive.LastSegment;
import io.kumki.agent.postgres.rejoin.compare.DivergenceCheck;
import io.kumki.agent.postgres.rejoin.compare.RemoteProspect;
import io.kumki.agent.postgres.rejoin.copy.Clone;
import io.kumki.agent.postgres.rejoin.copy.CloneProgress;
import io.kumki.agent.postgres.rejoin.copy.CopyOrRewind;
import io.kumki.agent.postgres.rejoin.data.SingleUserRecovery;
import io.kumki.agent.postgres.rejoin.data.WorkPlace;
import io.kumki.agent.postgres.rejoin.rewind.Rewind;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.common.machine.JavaDefaults;
import io.kumki.dcs.cluster.TimelineHistory;
import io.kumki.ha.model.ClonePurpose;
import io.kumki.ha.model.Divergence;
import io.kumki.ha.model.LocalServer.Postmaster;
import io.kumki.ha.model.OperationOutcome;
import io.kumki.ha.model.RemoteFit;
import io.kumki.ha.model.Upstream;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/** The operations that prepare a data directory to follow the leader. Calls block. */
final class RejoinOperations {

    private final ServerSetup installation;
    private final FullStop stopper;
    private final Clone clone;
    private final DivergenceCheck check;
    private final Rewind rewind;
    private final SingleUserRecovery recovery;
    private final BacklogArchiver backlog;
    private final EarlyArchiving archiving;
    private final AtomicBoolean canRewind = new AtomicBoolean();
    private final AtomicReference<Optional<String>> cluster =
            new AtomicReference<>(Optional.empty());

    /** Stops the server and reports the stop. */
    @FunctionalInterface
    interface FullStop {
        OperationResult stop(StopMode mode, Optional<Duration> limit, ShutdownListener shutDown)
                throws InterruptedException;
    }

    RejoinOperations(ServerSetup installation, FullStop stopper, Supplier<Postmaster> postmaster) {
        this.installation = installation;
        this.stopper = stopper;
        PgPrograms programs = installation.programs();
        archiving = new EarlyArchiving(installation::config, programs);
        clone = new Clone(installation::config, cluster::get, programs, ShellWords::split);
        check = new DivergenceCheck(installation::config, programs, postmaster);
        rewind =
                new Rewind(
                        installation::config, programs, () -> stopped(StopMode.FAST_NO_CHECKPOINT));
        recovery = new SingleUserRecovery(installation::config, programs);
        backlog = new BacklogArchiver(installation::config, programs);
    }

    BacklogArchiver backlog() {
        return backlog;
    }

    /** The identifier of the cluster that this member belongs to. */
    void clusterIs(String systemIdentifier) {
        cluster.set(Optional.of(systemIdentifier));
    }

    OperationResult prepareClone(
            Optional<Upstream> source, Optional<Upstream> follows, ClonePurpose purpose) {
        return clone.prepare(source, follows, purpose);
    }

    /** What the last clone made. */
    Optional<WorkPlace> copied() {
        return clone.copied();
    }

    void forgetCopied() {
        clone.forgetCopied();
    }

    Optional<CloneProgress> cloneProgress() {
        return clone.progress();
    }

    /** The running server's data isn't needed any more, so it gets the quickest stop. */
    OperationResult cloneFrom(
            Optional<Upstream> source, boolean basebackupOnly, Cancellation cancellation)
            throws IOException {
        archiving.finish();
        OperationResult stopped = stopped(StopMode.IMMEDIATE);
        return stopped.done() ? clone.run(source, basebackupOnly, cancellation) : stopped;
    }

    OperationResult markEarlierCopy() throws IOException {
        EarlierCopyMarker.write(installation.dataDir());
        return new OperationResult.Done("marked");
    }

    RemoteFit foresee(Upstream remote) {
        return new RemoteProspect(installation::config, installation.programs(), check).of(remote);
    }

    Divergence assess(Upstream leader) {
        return check.assess(leader);
    }

    OperationOutcome.Weighed weighCopy(Upstream leader) {
        archiving.begin();
        return new CopyOrRewind(installation.config(), installation.programs()).weigh(leader);
    }

    /** A server that starts archives by itself, or has a {@link BacklogArchiver}. */
    void endEarlyArchiving() throws IOException {
        archiving.cancel();
    }

    OperationResult rewind(Upstream leader, Cancellation cancellation) throws IOException {
        archiving.finish();
        clone.settleFirst();
        return rewind.run(leader, cancellation);
    }

    OperationResult recoverInSingleUserMode(Cancellation cancellation) {
        clone.settleFirst();
        archiving.begin();
        return recovery.run(cancellation);
    }

    OperationResult archiveEnd(Cancellation cancellation) throws IOException {
        return LastSegment.archive(installation.programs(), installation.config(), cancellation);
    }

    /**
     * Checks whether pg_rewind can be used, and finishes the work of a killed agent. It reads
     * files, so it runs with each observation.
     */
    void look() {
        clone.settleIfFree();
        canRewind.set(rewind.possible());
    }

    /** What {@link #look} found last; doesn't block. */
    boolean canRewind() {
        return canRewind.get();
    }

    boolean checkpointedOn(int timeline) throws IOException {
        return ControlFile.read(installation.programs(), installation.dataDir()).timeline()
                == timeline;
    }

    TimelineHistory history(int timeline) throws IOException {
        return HistoryFile.read(
                installation.dataDir(),
                timeline,
                installation.config().memberName(),
                JavaDefaults.localZone());
    }

    private OperationResult stopped(StopMode mode) {
        try {
            OperationResult stopped =
                    stopper.stop(
                            mode,
                            Optional.of(installation.config().pgCtlTimeout()),
                            ShutdownListener.NONE);
            backlog.putBack();
            return stopped;
        } catch (IOException e) {
            return new OperationResult.Postponed(
                    "unarchived WAL can't be returned to pg_wal: " + e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new OperationResult.Cancelled();
        }
    }
}
