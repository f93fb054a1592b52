package io.kumki.agent.postgres;

import io.kumki.agent.config.BootstrapConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.process.ShutdownListener;
import io.kumki.agent.postgres.process.StopMode;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.OperationResult;
import io.kumki.agent.postgres.rejoin.copy.CloneProgress;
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
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * The port to the local PostgreSQL server.
 *
 * <p>Futures complete on the context of the caller. Blocking work runs on virtual threads. Each
 * call has a limit of its own; failures that can be expected are values, a failed future is a
 * defect or an I/O error with a message for people. The caller runs at most one of the long
 * operations at a time ({@link #observe}, {@link #reconcileSlots} and {@link #reload} may run
 * beside one). Every operation first checks whether its goal is reached already, so that it may be
 * repeated.
 */
public interface PostgresServer {

    /**
     * Looks at data directory, process and server; answers within about two seconds whatever
     * happens.
     */
    Future<LocalServer> observe();

    /**
     * Sets the cluster's system identifier from etcd. Until then, and in another cluster's data,
     * the search for a crash's cause writes nothing.
     */
    default void clusterIs(String systemIdentifier) {}

    /** Sets the members' names, which distinguish them from other consumers of WAL. */
    default void membersAre(List<MemberName> names) {}

    /**
     * While the lease guard holds the server, an observation doesn't wait for a query, and shows a
     * server that is alive without an answer.
     */
    void isHeld(boolean held);

    /** Whether a lack of CPU time explains an observation that is late. Doesn't block. */
    default boolean isOverloaded() {
        return false;
    }

    /** Begins to end the sessions that the standby's replay waits for, and logs them. */
    default void unblockReplay() {}

    /** Ends the standby's pause between two attempts to connect. Doesn't block. */
    default void reconnect() {}

    /** The stop that is under way doesn't wait for the archive's backlog. Doesn't block. */
    default void stopArchiver() {}

    /**
     * Prepares a standby on this timeline for {@link ArchivePatience#BRIEF}. Call it in every turn.
     */
    default void watchArchive(int timeline) {}

    /** Replaces {@link #watchArchive} while the leader's machine is silent. */
    default void doubtArchive() {}

    /**
     * Calls {@code listener} as soon as the postmaster process has ended, a backend has crashed,
     * the stream has ended or the server accepts connections, and every second while the primary's
     * commits wait.
     */
    void onProcessChange(Runnable listener);

    /**
     * Creates a new cluster in an empty data directory (initdb or custom method) and starts it as a
     * primary. The further steps are those of {@link #afterBootstrap}.
     */
    Future<OperationResult> bootstrap(BootstrapConfig bootstrap, Cancellation cancellation);

    /** Users and {@code post_bootstrap} on the freshly started primary. */
    Future<OperationResult> afterBootstrap(BootstrapConfig bootstrap, Cancellation cancellation);

    /** Stops a failed bootstrap's server and renames its data directory to {@code NAME.failed}. */
    Future<OperationResult> discardFailedBootstrap();

    /**
     * Prepares a clone before anything is stopped or removed. The result is done if there is room
     * for the copy, or if that is unknown. It reserves the slot on {@code follows}, so that the
     * finished copy can stream. A failed reservation is only logged.
     *
     * @param purpose refused if it is to fill a directory in which a cluster has appeared
     */
    Future<OperationResult> prepareClone(
            Optional<Upstream> source, Optional<Upstream> follows, ClonePurpose purpose);

    /** How far the clone that runs now has come; on any thread, doesn't block. */
    Optional<CloneProgress> cloneProgress();

    /**
     * Clones the data directory from {@code source} by the replica methods in order; removes what
     * is in the data directory first. The marker of unfinished work exists meanwhile.
     *
     * @param basebackupOnly ignore the configured methods
     */
    Future<OperationResult> cloneFrom(
            Optional<Upstream> source, boolean basebackupOnly, Cancellation cancellation);

    /**
     * Starts the stopped server as a primary (crash recovery, same timeline). Refused if a marker
     * of unfinished work exists.
     */
    Future<OperationResult> startAsPrimary(Duration limit, Cancellation cancellation);

    /** Runs {@code pre_promote} alone. Empty if the server may become the primary. */
    Future<Optional<OperationResult>> prePromote(Duration limit, Cancellation cancellation);

    /** Starts the stopped server as a standby. Refused if a marker of unfinished work exists. */
    Future<OperationResult> startAsStandby(
            StandbyTarget target, Duration limit, Cancellation cancellation);

    /**
     * As {@link #startAsStandby}, but the server doesn't look for a newer timeline if the archive
     * has one: that would stop it, or it would replay WAL that isn't the cluster's. A server
     * started so follows no promotion before its next start.
     *
     * @param timeline the timeline of its WAL
     */
    Future<OperationResult> startOnTimeline(
            int timeline, StandbyTarget target, Duration limit, Cancellation cancellation);

    /**
     * Restarts the running standby as {@link #startOnTimeline} does, but only if it could replay a
     * newer timeline from the archive.
     */
    Future<OperationResult> keepTimeline(
            int timeline, ArchivePatience patience, Duration limit, Cancellation cancellation);

    /**
     * Stops the server.
     *
     * @param shutDown called when the control file says "shut down", possibly before the postmaster
     *     exits. It gets the position of the last record that standbys can have. No commit can
     *     follow. Not called in {@link StopMode#IMMEDIATE}
     */
    Future<OperationResult> stop(
            StopMode mode, Optional<Duration> limit, ShutdownListener shutDown);

    /**
     * Runs {@code archive_command} for what a primary that was shut down cleanly hasn't archived,
     * its last segment included; does nothing if it doesn't archive.
     */
    Future<OperationResult> archiveEnd(Cancellation cancellation);

    /** Restarts in the role it has. */
    Future<OperationResult> restart(Duration limit, Cancellation cancellation);

    /**
     * Promotes the standby if it can replay all its WAL, and completes when the server takes writes
     * (not in recovery any more). After a failure no promotion is pending: a server that doesn't
     * manage within the limit is stopped.
     */
    Future<OperationResult> promote(Duration limit, Cancellation cancellation);

    /**
     * Lets a running standby stream from another upstream: by reload where PostgreSQL allows it,
     * else by restart.
     */
    Future<OperationResult> follow(StandbyTarget target);

    /**
     * Whether the standby's written and active settings match {@code target}; true while that is
     * unknown. Reads files on another thread.
     */
    Future<Boolean> follows(StandbyTarget target);

    /**
     * Compares the local WAL with the leader's: system identifier, timelines and their switch
     * points.
     */
    Future<Divergence> assess(Upstream leader);

    /** Whether a base backup should replace the rewind to this leader; changes nothing. */
    Future<OperationOutcome.Weighed> weighCopy(Upstream leader);

    /** What following that remote would mean for the data here; changes nothing. */
    Future<RemoteFit> foresee(Upstream remote);

    /**
     * Rewinds the stopped (or running: it is stopped first) server to {@code leader} by pg_rewind.
     */
    Future<OperationResult> rewind(Upstream leader, Cancellation cancellation);

    /**
     * Crash recovery in single-user mode, so that the data directory is cleanly shut down before a
     * rewind.
     */
    Future<OperationResult> recoverInSingleUserMode(Cancellation cancellation);

    /** Whether pg_rewind can be used here: setting, binary, control file. */
    boolean canRewind();

    /** Lets the next {@link #promote} go ahead although the WAL is damaged. */
    default void acceptDamagedWal() {}

    /**
     * Turns {@code wal_recycle} off with the next write of the settings, unless the user has set
     * it.
     */
    default void pauseWalRecycling() {}

    /** Undoes {@link #pauseWalRecycling}. */
    default Future<Void> resumeWalRecycling() {
        return Future.succeededFuture();
    }

    /** Resumes paused WAL replay on a standby. */
    Future<OperationResult> resumeReplay();

    /** Runs {@code CHECKPOINT} on the primary. */
    Future<OperationResult> checkpoint();

    /**
     * Whether the primary's control file already shows the timeline: a checkpoint since the
     * promotion is complete.
     */
    Future<Boolean> checkpointedOn(int timeline);

    /**
     * Copies logical slots from the primary into the standby, which is restarted for it; done if at
     * least one was copied.
     */
    Future<OperationResult> copySlots(
            Upstream primary,
            SortedMap<String, PermanentSlot.Logical> wanted,
            StandbyTarget target,
            Duration limit,
            Cancellation cancellation);

    /**
     * Logical slots of this standby, and whether a promotion now would lose nothing of each; on any
     * thread, doesn't block.
     */
    SortedMap<String, Boolean> slotsReady();

    /**
     * Creates, drops and advances slots; a failure is logged and left for the next loop iteration.
     */
    Future<Void> reconcileSlots(List<SlotChange> changes);

    /** The finished timelines of a primary, from its history file. */
    Future<TimelineHistory> history(int timeline);

    /**
     * Applies a new configuration: writes files, reloads the server, computes what waits for a
     * restart.
     */
    Future<Void> applyConfiguration(PostgresConfig config);

    /**
     * Describes each configured parameter that was corrected or left out. Callable on any thread;
     * doesn't block.
     */
    default List<String> parameterProblems() {
        return List.of();
    }

    /** The {@link #parameterProblems} that say that a value isn't in force. */
    default List<String> rejectedParameters() {
        return List.of();
    }

    /** Writes the files again and reloads the server, as on SIGHUP. */
    Future<Void> reload();

    /** Sets {@code synchronous_standby_names}; empty removes it. */
    Future<OperationResult> setSynchronousStandbyNames(Optional<String> value);

    /**
     * From its next start, the server admits only standbys and the cluster's own roles. That lasts
     * until {@link #admitClients} or a start as a standby, even if the agent restarts. If clients
     * can't be blocked, this is logged and the result is done.
     */
    Future<OperationResult> holdClientsOff();

    /** Admits all clients that the configuration allows again. */
    Future<OperationResult> admitClients();

    /** Puts the marker of an earlier copy into the data directory. A new base backup removes it. */
    Future<OperationResult> markEarlierCopy();

    /**
     * Lets a backup that was restored by hand recover by its own settings, up to its target or the
     * end of the archive, and starts it as a primary.
     */
    Future<OperationResult> recoverBackup(Cancellation cancellation);

    /** Calls the configured callback ({@code on_start}, …) in the background. */
    void callback(String name, ServerRole role);

    /** A leader is about to be stopped for good: {@code on_stop} gets the role demoted. */
    void stepsDown();

    /**
     * The leadership is over and the server is down. Calls {@code on_role_change} unless {@code
     * on_stop} was called for that.
     */
    void demoted();

    /** Ends the agent's connections and helper processes, not the server. */
    Future<Void> close();
}
