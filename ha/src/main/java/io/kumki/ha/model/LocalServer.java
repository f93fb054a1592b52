package io.kumki.ha.model;

import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.ParameterChange;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The local PostgreSQL as observed at one moment.
 *
 * @param data the data directory
 * @param postmaster the server process
 * @param answer what the server said; empty if it isn't running, is starting, or didn't answer in
 *     time ("not known", never "no")
 * @param pendingRestart parameters that wait for a restart
 * @param slotsReady logical slots of a standby, and whether a promotion now would lose nothing of
 *     each
 * @param health its volumes, and the cause of its last crash
 * @param clientsHeldOff whether the server's {@code pg_hba.conf} lets in only the cluster's own
 *     roles
 * @param refuses whether it is alive, although it gave no answer in time. It has sent an error or a
 *     late answer, works on a login, writes WAL, or waits for the CPU
 * @param promotionAsked whether an agent has asked this standby for a promotion. The request can't
 *     be withdrawn, and may take effect minutes later
 */
@RecordBuilder
public record LocalServer(
        DataDirectory data,
        Postmaster postmaster,
        Optional<Answer> answer,
        SortedMap<String, ParameterChange> pendingRestart,
        SortedMap<String, Boolean> slotsReady,
        Health health,
        boolean clientsHeldOff,
        boolean refuses,
        boolean promotionAsked)
        implements LocalServerBuilder.With {

    public LocalServer {
        pendingRestart = Collections.unmodifiableSortedMap(new TreeMap<>(pendingRestart));
        slotsReady = Collections.unmodifiableSortedMap(new TreeMap<>(slotsReady));
    }

    /** Without logical slots. */
    public LocalServer(
            DataDirectory data,
            Postmaster postmaster,
            Optional<Answer> answer,
            SortedMap<String, ParameterChange> pendingRestart) {
        this(
                data,
                postmaster,
                answer,
                pendingRestart,
                new TreeMap<>(),
                Health.UNKNOWN,
                false,
                false,
                false);
    }

    /** A copy for a server that answered with an error. */
    public LocalServer refusing() {
        return withRefuses(true);
    }

    /** A copy for a server that was asked for a promotion. */
    public LocalServer askedForPromotion() {
        return withPromotionAsked(true);
    }

    /** The state of the postmaster. */
    public enum Postmaster {
        /** No process of the server. */
        STOPPED,
        /** No postmaster, but processes that it left behind: a session may continue and commit. */
        ORPHANED,
        /**
         * Only killed processes that wait for the disk. None can commit again, but their last
         * writes may still arrive, so the data directory can't be used yet.
         */
        KILLED,
        /** A postmaster that doesn't accept connections yet. */
        STARTING,
        /**
         * A postmaster that accepts connections (or did a moment ago: see {@link
         * LocalServer#answer}).
         */
        RUNNING,
        /** A postmaster that is shutting down. */
        STOPPING
    }

    /** The data directory. */
    public sealed interface DataDirectory {
        /** No observation has finished in time. This says nothing about the data or the server. */
        record NotObserved() implements DataDirectory {}

        /** Missing or empty. */
        record Empty() implements DataDirectory {}

        /** The directory is unreadable or isn't a data directory. It is never overwritten. */
        record Unreadable(String why) implements DataDirectory {}

        /** Work has begun in it and not ended: it must never be started. */
        record Unfinished(UnfinishedWork work) implements DataDirectory {}

        /** A data directory. */
        record Initialized(ControlData control) implements DataDirectory {}
    }

    /** What left its marker in the data directory. */
    public enum UnfinishedWork {
        CLONE,
        REWIND,
        /** A new cluster whose creation was interrupted. */
        BOOTSTRAP
    }

    /**
     * The control file, as {@code pg_controldata} prints it.
     *
     * @param standbySignal whether a recovery configuration is there: it would start as a standby
     * @param alone whether that configuration names no upstream
     * @param backupLabel whether a {@code backup_label} file is there
     * @param canRewind {@code wal_log_hints} on or data checksums: pg_rewind can work with it
     * @param restored a backup that was restored by hand ({@code recovery.signal} alone): it would
     *     recover from the archive and then take writes
     * @param earlierCopy it has the marker of an {@code EarlierCopy}
     * @param demoted an agent started this primary's data as a standby, which has had no upstream
     *     since
     * @param checkpointLsn latest checkpoint's location
     * @param minRecoveryEnd minimum recovery ending location, zero if none
     */
    @RecordBuilder
    public record ControlData(
            String systemIdentifier,
            ClusterState state,
            int timeline,
            Lsn checkpointLsn,
            Lsn minRecoveryEnd,
            int minRecoveryEndTimeline,
            boolean standbySignal,
            boolean alone,
            boolean backupLabel,
            boolean canRewind,
            boolean restored,
            boolean earlierCopy,
            boolean demoted)
            implements LocalServerControlDataBuilder.With {

        /** A copy for a backup that was restored by hand. */
        public ControlData asRestored() {
            return withRestored(true);
        }

        public ControlData asEarlierCopy() {
            return withEarlierCopy(true);
        }

        /** Whether a server on these data takes writes sooner or later, if nothing prevents it. */
        public boolean startsAsPrimary() {
            return !standbySignal || restored;
        }

        /** Whether a primary wrote this data last, and ended with a shutdown checkpoint. */
        public boolean isShutDownPrimary() {
            return state == ClusterState.SHUT_DOWN && !standbySignal && !backupLabel && !restored;
        }

        public ControlData asDemoted() {
            return withDemoted(true);
        }

        /** A copy without a recovery configuration. */
        ControlData asPrimary() {
            return withStandbySignal(false).withAlone(false).withRestored(false).withDemoted(false);
        }
    }

    /** {@code Database cluster state} of the control file. */
    public enum ClusterState {
        STARTING_UP,
        SHUT_DOWN,
        SHUT_DOWN_IN_RECOVERY,
        SHUTTING_DOWN,
        IN_CRASH_RECOVERY,
        IN_ARCHIVE_RECOVERY,
        IN_PRODUCTION,
        UNKNOWN;

        /** The server was (or is) writing as a primary and did not finish cleanly. */
        public boolean unclean() {
            return this == IN_PRODUCTION || this == SHUTTING_DOWN || this == IN_CRASH_RECOVERY;
        }
    }

    /** What the running server answered to the monitoring query. */
    public sealed interface Answer {
        ServerInfo info();

        /** The server isn't in recovery. {@code flushedLsn} is the end of what is safe on disk. */
        record Primary(ServerInfo info, int timeline, Lsn flushedLsn, List<Slot> slots)
                implements Answer {
            public Primary {
                slots = List.copyOf(slots);
            }
        }

        /**
         * The server is in recovery.
         *
         * @param timeline the timeline it replays, 0 if not known
         * @param receivedLsn larger of received and written position; zero if nothing was received
         *     since the start
         * @param replayedLsn zero if nothing was replayed yet
         * @param replayedTimestamp ISO 8601 with offset
         * @param receiver the WAL receiver, if it runs
         * @param restoreCommand whether WAL may come from an archive
         * @param delayed whether it waits before it applies ({@code recovery_min_apply_delay}).
         *     PostgreSQL then opens a lost stream again only when it has applied what it has
         * @param confirms whether it is connected, or may connect, under a name that commits can
         *     wait for
         */
        @RecordBuilder
        record Standby(
                ServerInfo info,
                int timeline,
                Lsn receivedLsn,
                Lsn replayedLsn,
                Optional<String> replayedTimestamp,
                boolean replayPaused,
                Optional<Receiver> receiver,
                boolean restoreCommand,
                boolean delayed,
                List<Slot> slots,
                boolean confirms)
                implements Answer, LocalServerAnswerStandbyBuilder.With {
            public Standby {
                slots = List.copyOf(slots);
            }

            /** The end of this standby's WAL. */
            public Lsn position() {
                return receivedLsn.max(replayedLsn);
            }
        }
    }

    /**
     * @param postmasterStartTime {@code YYYY-MM-DD HH:MM:SS.ffffff+HH:MM}, as the wire has it
     * @param version such as 150020
     * @param senders WAL senders
     * @param sync what it demands of them
     * @param memoryStart when its processes began, which is later than the postmaster if a
     *     backend's crash made it start them again; empty if unknown
     * @param oldestTransaction the age of the oldest open transaction of a client
     */
    @RecordBuilder
    public record ServerInfo(
            String postmasterStartTime,
            int version,
            List<Sender> senders,
            SyncSetting sync,
            String memoryStart,
            Optional<Duration> oldestTransaction)
            implements LocalServerServerInfoBuilder.With {

        public ServerInfo {
            senders = List.copyOf(senders);
        }
    }

    /**
     * {@code synchronous_standby_names}.
     *
     * @param inForce the value as a session sees it
     * @param written the value that the next reload or start would put into force; empty if the
     *     server would refuse its files. It is checked only while a value is in force
     * @param confirmation what commits wait for
     * @param commitsWait whether one waited at that moment
     */
    @RecordBuilder
    public record SyncSetting(
            String inForce,
            String written,
            Checkpointer checkpointer,
            Confirmation confirmation,
            boolean commitsWait)
            implements LocalServerSyncSettingBuilder.With {
        public static final SyncSetting NONE = new SyncSetting("", Checkpointer.BUSY);

        /** The process that makes commits wait, once it has read that the value isn't empty. */
        public enum Checkpointer {
            /** It writes a checkpoint at full speed, or its state is unknown. */
            BUSY,
            /** It seems to wait for work, but may not have run since the last reload. */
            IDLE,
            /** There is evidence that it has read the value in force. */
            HAS_READ
        }

        /** As written, and with PostgreSQL's default for {@code synchronous_commit}. */
        public SyncSetting(String inForce, Checkpointer checkpointer) {
            this(inForce, inForce, checkpointer, Confirmation.FLUSHED, false);
        }

        /** False if any reload or restart could change the value. */
        public boolean isAsWritten() {
            return written.equals(inForce);
        }
    }

    /**
     * A WAL receiver.
     *
     * @param status as PostgreSQL reports it; {@code streaming} when WAL flows
     * @param senderHost host of its connection string, empty if unknown
     * @param senderPort port of its connection string, 0 if unknown
     * @param slotName the slot it uses, empty if none
     * @param latestEndLsn the leader's latest position that it reported; zero if none
     */
    public record Receiver(
            String status, String senderHost, int senderPort, String slotName, Lsn latestEndLsn) {

        public boolean streaming() {
            return status.equals("streaming");
        }
    }

    /**
     * One row of {@code pg_stat_replication}; positions zero if null.
     *
     * @param slotName the slot that this connection uses, empty if none
     */
    public record Sender(
            String usename,
            String applicationName,
            Optional<String> clientAddr,
            String state,
            String syncState,
            int syncPriority,
            Lsn writtenLsn,
            Lsn flushedLsn,
            Lsn replayedLsn,
            String slotName) {

        public boolean streams() {
            return state.equals("streaming");
        }

        /** This is also true while the standby is still catching up. */
        public boolean sendsWal() {
            return streams() || state.equals("catchup");
        }
    }

    /**
     * A replication slot. A temporary one is listed only while PostgreSQL synchronises it.
     *
     * @param database of a logical slot, else empty
     * @param plugin of a logical slot, else empty
     * @param restartLsn zero if no WAL is reserved
     * @param xmin whether a physical slot holds back vacuum
     * @param walStatus as PostgreSQL reports it, empty if unknown; {@code lost} means that the slot
     *     is useless
     * @param mark whether Kumki made or manages it
     */
    @RecordBuilder
    public record Slot(
            String name,
            boolean logical,
            String database,
            String plugin,
            boolean active,
            Lsn restartLsn,
            Lsn confirmedFlushLsn,
            boolean xmin,
            String walStatus,
            Sync sync,
            Mark mark)
            implements LocalServerSlotBuilder.With {

        /** What Kumki has noted in the slot's directory. */
        public enum Mark {
            /** The slot is a user's. */
            NONE,
            /** A member's slot, or a listed physical one. */
            PHYSICAL,
            /** A logical slot that survives a change of leader. On a standby, it is a copy. */
            LOGICAL,
            /** It occupies the name of a logical slot that this server lacks. */
            PLACEHOLDER
        }

        /** The slot's part in PostgreSQL's own synchronisation of slots, since version 17. */
        public enum Sync {
            NONE,
            /**
             * The slot has the {@code failover} option, and isn't PostgreSQL's copy on a standby.
             */
            FAILOVER,
            /** PostgreSQL's copy on a standby. */
            SYNCED,
            /** Any other logical slot on a standby that synchronises slots. */
            UNSYNCED
        }
    }

    /** Whether the server is known to be a primary: it said so. */
    public boolean primary() {
        return answer.isPresent() && answer.get() instanceof Answer.Primary;
    }

    /** Whether the server is known to be a standby: it said so. */
    public boolean standby() {
        return answer.isPresent() && answer.get() instanceof Answer.Standby;
    }

    /**
     * What remains valid of an observation after an operation, until the next one. The server's
     * answer is dropped. A server that may have become a primary counts as running, and a replaced
     * data directory as unknown.
     */
    public LocalServer unseenSince(Operation ended) {
        boolean restarted =
                ended instanceof Operation.Restart
                        && control().filter(control -> !control.standbySignal()).isPresent();
        if (ended.makesPrimary() || restarted) {
            return new LocalServer(
                            data instanceof DataDirectory.Initialized(ControlData control)
                                    ? new DataDirectory.Initialized(control.asPrimary())
                                    : data,
                            Postmaster.RUNNING,
                            Optional.empty(),
                            pendingRestart)
                    .withHealth(health)
                    .withClientsHeldOff(clientsHeldOff);
        }
        DataDirectory left = ended.replacesData() ? new DataDirectory.NotObserved() : data;
        return new LocalServer(left, postmaster, Optional.empty(), pendingRestart)
                .withHealth(health)
                .withClientsHeldOff(clientsHeldOff);
    }

    public boolean notObserved() {
        return data instanceof DataDirectory.NotObserved;
    }

    public boolean running() {
        return postmaster == Postmaster.RUNNING;
    }

    /** Whether no process of the server can run again. */
    public boolean ended() {
        return postmaster == Postmaster.STOPPED || postmaster == Postmaster.KILLED;
    }

    /** Whether its processes exist but give neither an answer nor another sign of life. */
    public boolean silent() {
        return running() && answer.isEmpty() && !refuses;
    }

    /** The last WAL record of a primary that was stopped cleanly. */
    public Optional<Lsn> shutdownCheckpoint() {
        return control().filter(ControlData::isShutDownPrimary).map(ControlData::checkpointLsn);
    }

    public Optional<ControlData> control() {
        return data instanceof DataDirectory.Initialized initialized
                ? Optional.of(initialized.control())
                : Optional.empty();
    }
}
