package io.kumki.dcs.etcd;

import io.etcd.jetcd.api.RangeResponse;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.IdentityChange;
import io.kumki.dcs.cluster.LeaderChanges;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.Roster;
import io.kumki.dcs.cluster.SyncState;
import io.kumki.dcs.cluster.TimelineHistory;
import io.kumki.dcs.cluster.Verified;
import io.kumki.dcs.json.ConfigJson;
import io.kumki.dcs.json.FailoverJson;
import io.kumki.dcs.json.FailsafeJson;
import io.kumki.dcs.json.HistoryJson;
import io.kumki.dcs.json.LeaderChangesJson;
import io.kumki.dcs.json.MemberJson;
import io.kumki.dcs.json.ProcedureJson;
import io.kumki.dcs.json.RestoreJson;
import io.kumki.dcs.json.RosterJson;
import io.kumki.dcs.json.StatusJson;
import io.kumki.dcs.json.SyncJson;
import io.kumki.dcs.json.VerifiedJson;
import io.vertx.core.Future;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Function;

/** A cluster's keys and the conditions of their writes, as etcd's transactions and ranges. */
abstract class KeyValueStore implements OperatorStore {

    static final String STORAGE = "storage/";

    private static final Set<String> LARGE_KEYS = Set.of("config", "history");

    final ClusterPath path;
    private final GroupReader groups;

    KeyValueStore(ClusterPath path) {
        this.path = path;
        this.groups = new GroupReader(path);
    }

    /** Reads all keys with this prefix. Calls of {@code parse} never overlap. */
    abstract <T> Future<T> readBelow(String prefix, Function<RangeResponse, T> parse);

    abstract Future<WriteOutcome> perform(Write write);

    @Override
    public Future<SortedMap<Integer, ClusterView>> readGroups() {
        return readGroupsWithout(Set.of());
    }

    @Override
    public Future<SortedMap<Integer, ClusterView>> readGroupMembers() {
        return readGroupsWithout(LARGE_KEYS);
    }

    @Override
    public Future<ClusterView> readUngrouped() {
        return readBelow(
                groups.prefix(),
                keys ->
                        groups.ungrouped(
                                keys.getKvsList(), keys.getHeader().getRevision(), LARGE_KEYS));
    }

    private Future<SortedMap<Integer, ClusterView>> readGroupsWithout(Set<String> skipped) {
        return readBelow(
                groups.prefix(),
                keys -> groups.views(keys.getKvsList(), keys.getHeader().getRevision(), skipped));
    }

    @Override
    public Future<WriteOutcome> acquireLeader(
            MemberName self, long leaseId, long seenRevision, Optional<SyncState> claim) {
        Write take =
                Write.create(
                                path,
                                "leader",
                                self.value(),
                                leaseId,
                                kv ->
                                        kv.getLease() == leaseId
                                                && kv.getValue()
                                                        .equals(EtcdApi.bytes(self.value())))
                        .unlessNewer(path.key("failsafe"), seenRevision)
                        .unlessNewer(path.key("sync"), seenRevision)
                        .unlessNewer(path.key("status"), seenRevision);
        return perform(
                claim.map(state -> take.andPut(path.key("sync"), SyncJson.write(state)))
                        .orElse(take));
    }

    @Override
    public Future<WriteOutcome> reattachLeader(Leadership.Held held, long leaseId) {
        return perform(Write.moveInTerm(path, "leader", held, leaseId));
    }

    @Override
    public Future<WriteOutcome> takeLeaderAfterBootstrap(MemberName self, long leaseId) {
        return perform(Write.put(path, "leader", self.value(), leaseId));
    }

    @Override
    public Future<WriteOutcome> releaseLeader(Leadership.Held held) {
        return perform(Write.deleteAsRead(path, "leader", held));
    }

    @Override
    public Future<WriteOutcome> freeLeader(Leadership.Held held, ClusterView seen) {
        Write free =
                Write.deleteAsRead(path, "leader", held)
                        .andPut(path.key("sync"), SyncJson.write(seen.sync()));
        for (String key : BAR_FREEING) {
            free = free.unlessNewer(path.key(key), seen.revision());
        }
        return perform(free);
    }

    @Override
    public Future<WriteOutcome> putMember(Member member, long leaseId) {
        return perform(
                Write.put(path, "members/" + member.name(), MemberJson.write(member), leaseId));
    }

    @Override
    public Future<WriteOutcome> beginBootstrap() {
        // an empty key doesn't show which member wrote it, so a lost answer stays unknown
        return perform(Write.create(path, "initialize", "", 0, _ -> false));
    }

    @Override
    public Future<WriteOutcome> cancelBootstrap() {
        return perform(Write.delete(path, "initialize").andDelete(path.key(BootstrapClaim.WRITER)));
    }

    @Override
    public Future<WriteOutcome> putInitialize(String systemIdentifier, boolean onlyIfAbsent) {
        return perform(
                onlyIfAbsent
                        ? Write.create(
                                path,
                                "initialize",
                                systemIdentifier,
                                0,
                                kv -> kv.getValue().equals(EtcdApi.bytes(systemIdentifier)))
                        : Write.put(path, "initialize", systemIdentifier, 0)
                                .andDelete(path.key(BootstrapClaim.WRITER)));
    }

    @Override
    public Future<WriteOutcome> putConfig(
            Map<String, Object> values, OptionalLong expectedRevision) {
        return put("config", ConfigJson.write(values), expectedRevision);
    }

    @Override
    public Future<WriteOutcome> putFailover(
            FailoverRequest request, OptionalLong expectedRevision) {
        return put("failover", FailoverJson.write(request), expectedRevision);
    }

    @Override
    public Future<WriteOutcome> putSync(SyncState state, OptionalLong expectedRevision) {
        return put("sync", SyncJson.write(state), expectedRevision);
    }

    @Override
    public Future<WriteOutcome> deleteSync(OptionalLong expectedRevision) {
        return perform(
                expectedRevision.isPresent()
                        ? Write.deleteAtRevision(path, "sync", expectedRevision.getAsLong())
                        : Write.delete(path, "sync"));
    }

    @Override
    public Future<WriteOutcome> putStatus(MemberName leader, ClusterStatus status) {
        return perform(
                Write.putWhileLeader(path, "status", StatusJson.write(status), leader.value()));
    }

    @Override
    public Future<WriteOutcome> putHistory(MemberName leader, TimelineHistory history) {
        return perform(
                Write.putWhileLeader(path, "history", HistoryJson.write(history), leader.value()));
    }

    @Override
    public Future<WriteOutcome> putFailsafe(
            MemberName leader, SortedMap<MemberName, String> members) {
        return perform(
                Write.putWhileLeader(
                        path, "failsafe", FailsafeJson.write(members), leader.value()));
    }

    @Override
    public Future<LeaderChanges> readLeaderChanges() {
        return readBelow(
                path.key(LeaderChangeKeys.PREFIX),
                keys -> LeaderChangeKeys.read(path, keys.getKvsList()));
    }

    @Override
    public Future<WriteOutcome> putLeaderChanges(LeaderChanges changes) {
        return put(
                LeaderChangeKeys.CHANGES,
                LeaderChangesJson.write(changes.entries()),
                OptionalLong.of(changes.modRevision()));
    }

    @Override
    public Future<WriteOutcome> putResignation(LeaderChanges.Resignation resignation) {
        return put(
                LeaderChangeKeys.RESIGNATION,
                LeaderChangesJson.write(resignation),
                OptionalLong.empty());
    }

    @Override
    public Future<Optional<Verified>> readVerified() {
        return readBelow(
                path.key(LeaderChangeKeys.PREFIX),
                keys -> LeaderChangeKeys.readVerified(path, keys.getKvsList()));
    }

    @Override
    public Future<WriteOutcome> putVerified(Verified verified) {
        return put(
                LeaderChangeKeys.VERIFIED,
                VerifiedJson.write(verified),
                OptionalLong.of(verified.modRevision()));
    }

    @Override
    public Future<Optional<String>> readStorage(String name) {
        String key = path.key(STORAGE + name);
        return readBelow(
                path.key(STORAGE),
                keys ->
                        keys.getKvsList().stream()
                                .filter(found -> found.getKey().toStringUtf8().equals(key))
                                .map(found -> found.getValue().toStringUtf8())
                                .findFirst());
    }

    @Override
    public Future<WriteOutcome> putStorage(String name, String place) {
        return put(STORAGE + name, place, OptionalLong.empty());
    }

    @Override
    public Future<Roster> readRoster() {
        return readBelow(
                path.key(LeaderChangeKeys.PREFIX),
                keys -> LeaderChangeKeys.readRoster(path, keys.getKvsList()));
    }

    @Override
    public Future<WriteOutcome> putRoster(Roster roster) {
        return put(
                LeaderChangeKeys.ROSTER,
                RosterJson.write(roster),
                OptionalLong.of(roster.modRevision()));
    }

    @Override
    public Future<WriteOutcome> deleteCluster() {
        return perform(Write.deleteAll(path));
    }

    @Override
    public Future<WriteOutcome> putRestore(RestoreState state) {
        return put("restore", RestoreJson.write(state), OptionalLong.of(state.modRevision()));
    }

    @Override
    public Future<WriteOutcome> putRestores(SortedMap<Integer, RestoreState> states) {
        ClusterPath scope = ClusterPath.of(path.namespace(), path.scope());
        return perform(
                states.entrySet().stream()
                        .map(group ->
                                Write.putAtRevision(
                                        scope,
                                        group.getKey() + "/restore",
                                        RestoreJson.write(group.getValue()),
                                        group.getValue().modRevision()))
                        .reduce(Write::together)
                        .orElseThrow());
    }

    @Override
    public Future<WriteOutcome> putProcedure(
            ProcedureState state, Optional<IdentityChange> change) {
        Write write =
                Write.putAtRevision(
                        path, "procedure", ProcedureJson.write(state), state.modRevision());
        return perform(change.map(keys -> with(write, keys)).orElse(write));
    }

    private Write with(Write write, IdentityChange change) {
        Write all =
                write.whileCreatedAt(path.key("leader"), change.leaderTerm())
                        .andPut(path.key("initialize"), change.systemIdentifier())
                        .andPut(path.key("status"), StatusJson.write(change.status()));
        if (change.sync().isPresent()) {
            all = all.andPut(path.key("sync"), SyncJson.write(change.sync().get()));
        }
        return change.history().known()
                ? all.andPut(path.key("history"), HistoryJson.write(change.history()))
                : all.andDelete(path.key("history"));
    }

    private Future<WriteOutcome> put(String key, String value, OptionalLong expectedRevision) {
        return perform(
                expectedRevision.isPresent()
                        ? Write.putAtRevision(path, key, value, expectedRevision.getAsLong())
                        : Write.put(path, key, value, 0));
    }
}
