package io.kumki.restapi.probes;

import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ReplicationState;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.ServerState;
import io.kumki.restapi.BackupStatus;
import io.kumki.restapi.CitusStatus;
import io.kumki.restapi.DumpStatus;
import io.kumki.restapi.Lease;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.NodeSnapshot.Wal;
import io.kumki.restapi.NodeView;
import io.kumki.restapi.PoolerStatus;
import io.kumki.restapi.http.Query;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Computes the results of health checks from one snapshot, without I/O.
 *
 * <p>Leadership depends only on the lease's deadline at the time of the request. After the deadline
 * {@code /primary} is 503, even if the loop hangs.
 *
 * @param nowNanos monotonic
 */
public record Probes(
        NodeSnapshot node,
        long nowNanos,
        Optional<CitusStatus> citus,
        Optional<BackupStatus> backup,
        Optional<DumpStatus> dumps,
        Optional<PoolerStatus> pooler,
        Optional<Boolean> slicesFailing) {

    /** Without the pooler's counts, which health checks omit. */
    public Probes(
            NodeSnapshot node,
            long nowNanos,
            Optional<CitusStatus> citus,
            Optional<BackupStatus> backup,
            Optional<DumpStatus> dumps) {
        this(node, nowNanos, citus, backup, dumps, Optional.empty(), Optional.empty());
    }

    /** For a node without Citus and backups. */
    public Probes(NodeSnapshot node, long nowNanos) {
        this(node, nowNanos, Optional.empty(), Optional.empty(), Optional.empty());
    }

    public static Probes of(NodeView view) {
        return new Probes(
                view.snapshot(),
                view.nowNanos(),
                view.citus(),
                view.backup(),
                view.dumpStatus(),
                Optional.empty(),
                view.slicesFailing());
    }

    /** The documented health checks. Other paths may be treated as one of them. */
    public static final List<String> CHECKS =
            List.of(
                    "/",
                    "/primary",
                    "/master",
                    "/read-write",
                    "/leader",
                    "/standby-leader",
                    "/standby_leader",
                    "/replica",
                    "/read-only",
                    "/health",
                    "/sync",
                    "/synchronous",
                    "/quorum",
                    "/async",
                    "/asynchronous",
                    "/read-only-sync",
                    "/read-only-synchronous",
                    "/read-only-quorum");

    private static final Set<String> SYNCHRONOUS =
            Set.of("/sync", "/synchronous", "/quorum", "/async", "/asynchronous");

    /** The inputs of an answer. Equal inputs give the same answer, except for remaining times. */
    public record Moment(
            NodeSnapshot node,
            boolean clusterKnown,
            boolean failsafe,
            boolean leads,
            Optional<List<String>> citusProblems) {

        /**
         * Compares snapshots by identity, because they are immutable and {@code equals} is slow.
         */
        @SuppressWarnings("ReferenceEquality")
        public boolean matches(Probes probes) {
            return node == probes.node
                    && clusterKnown == probes.cluster().isPresent()
                    && failsafe == probes.failsafeActive()
                    && leads == probes.leads()
                    && citusProblems.equals(probes.citus.map(CitusStatus::problems));
        }
    }

    public Probes withPooler(Optional<PoolerStatus> status) {
        return new Probes(node, nowNanos, citus, backup, dumps, status, slicesFailing);
    }

    public Moment moment() {
        return new Moment(
                node,
                cluster().isPresent(),
                failsafeActive(),
                leads(),
                citus.map(CitusStatus::problems));
    }

    /** The members of this cluster, including those of the other Citus groups. */
    public Stream<Member> allMembers() {
        return Stream.concat(
                        cluster().stream(),
                        citus.stream().flatMap(status -> status.groups().values().stream()))
                .flatMap(view -> view.members().values().stream());
    }

    /** Logical slots that this leader can't serve, with the position their consumer confirmed. */
    public SortedMap<String, Lsn> lostSlots() {
        return cluster()
                .filter(view -> view.leadership().heldBy(new MemberName(node.name())))
                .map(view -> view.status().lostSlots())
                .orElseGet(TreeMap::new);
    }

    /** The cached view of the store, unless it is too old to rely on. */
    public Optional<ClusterView> cluster() {
        return node.cluster()
                .filter(cached -> nowNanos - cached.validUntilNanos() < 0)
                .map(NodeSnapshot.CachedCluster::view);
    }

    public boolean leads() {
        return node.leadership().held(nowNanos);
    }

    /** Empty if this node doesn't lead. */
    public Optional<Lease> lease() {
        OptionalLong until = node.leadership().validUntilNanos();
        return leads()
                ? Optional.of(
                        new Lease(
                                Duration.ofNanos(until.orElseThrow() - nowNanos),
                                node.settings().timing().ttl()))
                : Optional.empty();
    }

    public boolean failsafeActive() {
        OptionalLong until = node.failsafeActiveUntilNanos();
        return until.isPresent() && nowNanos - until.getAsLong() < 0;
    }

    /** A standby that commits wait for, in synchronous mode {@code mode}. */
    public boolean synchronous(SynchronousMode mode) {
        return node.settings().synchronousMode() == mode
                && standby().isPresent()
                && cluster()
                        .filter(view -> view.sync().namesStandby(new MemberName(node.name())))
                        .isPresent();
    }

    /**
     * Whether a health check is answered with 200.
     *
     * @param path with its leading slash, without the query
     */
    public boolean healthy(String path, Query query) {
        if (path.equals("/")) {
            return primary();
        }
        if (path.contains("standby_leader") || path.contains("standby-leader")) {
            return standbyLeader();
        }
        if (path.contains("leader")) {
            return leader();
        }
        if (path.contains("master") || path.contains("primary") || path.contains("read-write")) {
            return primary();
        }
        return untagged(path, query) && tagsMatch(query);
    }

    /** Whether a health check is for reading, so that it may wait for a position. */
    public static boolean forReading(String path) {
        if (path.contains("leader")
                || path.contains("master")
                || path.contains("primary")
                || path.contains("read-write")) {
            return false;
        }
        return path.contains("replica") || path.contains("read-only") || SYNCHRONOUS.contains(path);
    }

    private boolean untagged(String path, Query query) {
        if (path.contains("replica")) {
            return replica(query);
        }
        if (path.contains("read-only") && !path.contains("sync") && !path.contains("quorum")) {
            return leaderServesReads() || replica(query);
        }
        if (path.contains("health")) {
            return running();
        }
        return cluster().isPresent() && synchronousFamily(path, query);
    }

    private boolean synchronousFamily(String path, Query query) {
        boolean sync = synchronous(SynchronousMode.ON);
        boolean quorum = synchronous(SynchronousMode.QUORUM);
        return switch (path) {
            case "/sync", "/synchronous" -> sync && replica(query);
            case "/quorum" -> quorum && replica(query);
            case "/async", "/asynchronous" -> !sync && !quorum && replica(query);
            case "/read-only-sync", "/read-only-synchronous" ->
                    leaderServesReads() || (sync && replica(query));
            case "/read-only-quorum" -> leaderServesReads() || (quorum && replica(query));
            default -> false;
        };
    }

    private boolean primary() {
        return leadsAsPrimary() && mayCommit();
    }

    /** Like {@code /primary}, but also while the leader prepares a planned stop. */
    boolean primaryUntilItsStop() {
        return (leadsAsPrimary() || node.leadership().handsOver(nowNanos)) && mayCommit();
    }

    private boolean mayCommit() {
        boolean awaitsPromotion = role(ServerRole.REPLICA) || role(ServerRole.STANDBY_LEADER);
        return !awaitsPromotion && node.condition().stall().isEmpty();
    }

    private boolean leaderServesReads() {
        return leadsAsPrimary() || (standbyLeader() && node.server().noReaders().isEmpty());
    }

    /** A primary that can't commit may still serve reads. */
    private boolean leadsAsPrimary() {
        return pausedWithoutStore()
                ? role(ServerRole.PRIMARY)
                : leads() && node.settings().standbyCluster().isEmpty();
    }

    private boolean leader() {
        return pausedWithoutStore()
                ? role(ServerRole.PRIMARY) || role(ServerRole.STANDBY_LEADER)
                : leads();
    }

    private boolean standbyLeader() {
        return pausedWithoutStore()
                ? role(ServerRole.STANDBY_LEADER)
                : leads()
                        && node.settings().standbyCluster().isPresent()
                        && (role(ServerRole.REPLICA) || role(ServerRole.STANDBY_LEADER));
    }

    private boolean replica(Query query) {
        boolean leadsStandbyCluster =
                !pausedWithoutStore() && leads() && node.settings().standbyCluster().isPresent();
        return role(ServerRole.REPLICA)
                && running()
                && !leadsStandbyCluster
                && !node.tags().noloadbalance()
                && !lags(query)
                && standstill().isEmpty()
                && node.server().noReaders().isEmpty()
                && query.get("replication_state")
                        .map(ReplicationState::new)
                        .map(wanted -> replicationState().filter(wanted::equals).isPresent())
                        .orElse(true);
    }

    /** Present if the standby has been stalled for too long. */
    public Optional<NodeSnapshot.Standstill> standstill() {
        return node.server().standstill().filter(NodeSnapshot.Standstill::unhealthy);
    }

    private boolean lags(Query query) {
        OptionalLong limit = query.lag();
        if (limit.isEmpty()) {
            return false;
        }
        long replayed = standby().flatMap(Wal.Standby::replayed).map(Lsn::bytes).orElse(0L);
        return leaderPosition() > 0 && leaderPosition() - replayed > limit.getAsLong();
    }

    /** {@code GET /liveness}: the loop is running. */
    public boolean live() {
        NodeSnapshot.LoopState loop = node.loop();
        return node.settings().pause()
                || nowNanos - (loop.nextRunNanos() + loop.livenessLimitNanos()) < 0;
    }

    /** {@code GET /readiness}: this node leads, or follows closely. */
    public boolean ready(Query query) {
        if (leads()) {
            return true;
        }
        if (!running() || !replicationState().equals(Optional.of(ReplicationState.STREAMING))) {
            return false;
        }
        if (cluster().isEmpty() && leaderEnd().isEmpty()) {
            return failsafeActive();
        }
        boolean written = query.get("mode").filter("write"::equals).isPresent();
        long position =
                standby()
                        .flatMap(written ? Wal.Standby::received : Wal.Standby::replayed)
                        .map(Lsn::bytes)
                        .orElse(0L);
        long limit = query.lag().orElse(node.settings().maximumLagOnFailover());
        return leaderPosition() - position <= limit;
    }

    /** The leader's latest known position: as published, or as the WAL receiver reported it. */
    private long leaderPosition() {
        long published =
                cluster().flatMap(view -> view.status().leaderLsn()).map(Lsn::bytes).orElse(0L);
        return Math.max(published, leaderEnd().map(Lsn::bytes).orElse(0L));
    }

    private Optional<Lsn> leaderEnd() {
        return node.server().answer().flatMap(NodeSnapshot.Answer::leaderEndLsn);
    }

    public Optional<ReplicationState> replicationState() {
        return standby().isPresent()
                ? node.server().answer().flatMap(NodeSnapshot.Answer::replicationState)
                : Optional.empty();
    }

    public Optional<Wal.Standby> standby() {
        return node.server()
                .answer()
                .map(NodeSnapshot.Answer::wal)
                .filter(Wal.Standby.class::isInstance)
                .map(Wal.Standby.class::cast);
    }

    private boolean tagsMatch(Query query) {
        for (Map.Entry<String, String> parameter : query.parameters().entrySet()) {
            if (parameter.getKey().startsWith("tag_")) {
                String key = parameter.getKey().substring(4);
                Object tag = node.configuredTags().values().get(key);
                if (tag == null || !text(tag).equals(parameter.getValue())) {
                    return false;
                }
            }
        }
        return true;
    }

    private static String text(Object tag) {
        return tag instanceof String string ? string : tag.toString().toLowerCase(Locale.ROOT);
    }

    private boolean pausedWithoutStore() {
        return node.settings().pause() && cluster().isEmpty();
    }

    private boolean role(ServerRole role) {
        return node.server().role().equals(role);
    }

    public boolean running() {
        return node.server().state().is(ServerState.RUNNING);
    }

    /** Whole seconds since the epoch of the last good read of the store, 0 without one. */
    public long dcsLastSeenSeconds() {
        return node.loop().dcsLastSeen().getEpochSecond();
    }
}
