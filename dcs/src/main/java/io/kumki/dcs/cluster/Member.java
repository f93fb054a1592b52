package io.kumki.dcs.cluster;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a member publishes about itself.
 *
 * @param name unique in the cluster
 * @param addresses where its server and its REST API are reached
 * @param status what its server does
 * @param wal its server's WAL positions; missing values are normal
 * @param tags effective tags
 * @param leaseId the etcd lease that its key is attached to; 0 if it isn't stored yet
 * @param volumes its approximate free space; unknown for Patroni members
 * @param site its zone or data centre
 * @param unfit why it couldn't do all of a leader's job, as its self-tests show. Others are
 *     preferred then. A leader has it only if its pages are damaged
 * @param noReaders why its standby gets no readers; empty for Patroni members
 * @param divergedWal a sentence for each piece of diverged WAL that it keeps
 * @param walOrigin which leader wrote the WAL that it has received. A primary keeps the value from
 *     before its promotion. Empty if that isn't known
 */
@RecordBuilder
public record Member(
        MemberName name,
        Addresses addresses,
        Status status,
        WalProgress wal,
        Tags tags,
        long leaseId,
        Volumes volumes,
        Optional<Site> site,
        Optional<String> unfit,
        Optional<NoReaders> noReaders,
        List<String> divergedWal,
        Optional<Lineage> walOrigin)
        implements MemberBuilder.With {

    public Member {
        divergedWal = List.copyOf(divergedWal);
    }

    /** A member that doesn't report its volumes, and has no site. */
    public Member(
            MemberName name,
            Addresses addresses,
            Status status,
            WalProgress wal,
            Tags tags,
            long leaseId) {
        this(
                name,
                addresses,
                status,
                wal,
                tags,
                leaseId,
                Volumes.UNKNOWN,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Optional.empty());
    }

    /**
     * @param connUrl {@code postgres://HOST:PORT/DATABASE}, without user and password
     * @param apiUrl {@code http(s)://HOST:PORT/patroni}
     * @param proxyUrl like {@code connUrl}, if clients should go through a proxy
     * @param apiToken admits a client to the REST API. Patroni and older agents have none
     */
    public record Addresses(
            Optional<String> connUrl,
            Optional<String> apiUrl,
            Optional<String> proxyUrl,
            Optional<ApiToken> apiToken) {

        public static final Addresses NONE =
                new Addresses(Optional.empty(), Optional.empty(), Optional.empty());

        /** Without a token. */
        public Addresses(
                Optional<String> connUrl, Optional<String> apiUrl, Optional<String> proxyUrl) {
            this(connUrl, apiUrl, proxyUrl, Optional.empty());
        }

        /** The part that stays the same when the agent restarts. */
        public Addresses withoutToken() {
            return new Addresses(connUrl, apiUrl, proxyUrl);
        }
    }

    /**
     * @param version the agent's version, dotted integers; empty if unknown
     * @param checkpointAfterPromoteDue whether this leader has yet to complete a checkpoint on its
     *     timeline, so pg_rewind can't use it
     * @param pendingRestart parameters that wait for a restart. Empty if none does
     * @param pause whether this member has entered maintenance mode
     * @param guard present if this member supports {@code fast_failover}, and has read that it is
     *     on
     * @param seenRevision in failsafe mode, etcd's revision at the agent's first read; otherwise 0.
     *     The leader publishes the highest of all members, and so shows that it has reached etcd
     *     since they started
     */
    public record Status(
            ServerState state,
            ServerRole role,
            String version,
            boolean checkpointAfterPromoteDue,
            boolean restartPending,
            SortedMap<String, ParameterChange> pendingRestart,
            Optional<ScheduledRestart> scheduledRestart,
            boolean pause,
            Optional<GuardStatus> guard,
            long seenRevision) {

        public static final Status NONE = of(ServerState.NONE, ServerRole.NONE, "");

        public Status {
            pendingRestart = Collections.unmodifiableSortedMap(new TreeMap<>(pendingRestart));
        }

        public boolean running() {
            return state.is(ServerState.RUNNING);
        }

        /** The role alone: the server may have stopped. */
        public boolean primary() {
            return role.is(ServerRole.PRIMARY);
        }

        public static Status of(ServerState state, ServerRole role, String version) {
            return new Status(
                    state,
                    role,
                    version,
                    false,
                    false,
                    new TreeMap<>(),
                    Optional.empty(),
                    false,
                    Optional.empty(),
                    0);
        }
    }

    /**
     * @param location primary: flushed position; standby: the larger of received and replayed
     * @param received standby only
     * @param replayed standby only
     * @param replicationState standby only
     * @param timeline 0 if unknown
     */
    public record WalProgress(
            Optional<Lsn> location,
            Optional<Lsn> received,
            Optional<Lsn> replayed,
            Optional<ReplicationState> replicationState,
            int timeline) {

        public static final WalProgress UNKNOWN =
                new WalProgress(
                        Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), 0);
    }

    /** Patroni reports no volumes. Neither does an agent before its first look at them. */
    public boolean runsKumki() {
        return status.guard().isPresent() || volumes.known();
    }

    /** See {@link GuardStatus#key}. */
    public Optional<String> guardKey() {
        return status.guard().flatMap(GuardStatus::key);
    }

    public boolean streams() {
        return wal.replicationState().equals(Optional.of(ReplicationState.STREAMING));
    }

    /** Returns a copy with this WAL position. */
    public Member at(Lsn location) {
        return withWal(
                new WalProgress(
                        Optional.of(location),
                        wal.received(),
                        wal.replayed(),
                        wal.replicationState(),
                        wal.timeline()));
    }

    /** A member of which only the REST address is known. */
    public static Member reachedBy(MemberName name, String apiUrl) {
        return new Member(
                name,
                new Addresses(Optional.empty(), Optional.of(apiUrl), Optional.empty()),
                Status.NONE,
                WalProgress.UNKNOWN,
                Tags.NONE,
                0);
    }

    /** A member known by name only: it holds a key but published nothing (readable). */
    public static Member nameOnly(MemberName name) {
        return new Member(name, Addresses.NONE, Status.NONE, WalProgress.UNKNOWN, Tags.NONE, 0);
    }
}
