package io.kumki.ctl;

import io.kumki.ctl.session.StoreOpener;
import io.kumki.dcs.ClusterStore.ChangeListener;
import io.kumki.dcs.LeaseRenewal;
import io.kumki.dcs.OperatorStore;
import io.kumki.dcs.OperatorStore.Scope;
import io.kumki.dcs.OperatorStore.StoreHealth;
import io.kumki.dcs.StoreUnavailableException;
import io.kumki.dcs.WriteOutcome;
import io.kumki.dcs.cluster.ClusterSettings.Timing;
import io.kumki.dcs.cluster.ClusterStatus;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.DynamicConfig;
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
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** One cluster's keys in memory; what a client may not write is refused loudly. */
public final class FakeStore implements OperatorStore {

    private ClusterView view = ClusterView.EMPTY;
    private UnaryOperator<ClusterView> beforeRead = UnaryOperator.identity();
    private Consumer<ClusterView> afterRead = _ -> {};
    private boolean silent;
    private boolean full;
    private boolean deleted;
    private final SortedMap<Integer, ClusterView> workers = new TreeMap<>();
    private LeaderChanges changes = LeaderChanges.NONE;
    private StoreHealth health =
            new StoreHealth(
                    3,
                    Collections.nCopies(
                            3, new ServerHealth("e", Optional.of(Duration.ZERO), List.of())));

    @Override
    public Future<Optional<Verified>> readVerified() {
        return Future.succeededFuture(Optional.empty());
    }

    @Override
    public Future<WriteOutcome> putVerified(Verified verified) {
        throw notForClients();
    }

    @Override
    public Future<Optional<String>> readStorage(String name) {
        throw notForClients();
    }

    @Override
    public Future<WriteOutcome> putStorage(String name, String place) {
        throw notForClients();
    }

    @Override
    public Future<Roster> readRoster() {
        return Future.succeededFuture(Roster.NONE);
    }

    @Override
    public Future<WriteOutcome> putRoster(Roster other) {
        throw notForClients();
    }

    public void worker(int group, ClusterView other) {
        workers.put(group, other);
    }

    public void health(StoreHealth other) {
        health = other;
    }

    public void changed(LeaderChanges.Entry entry) {
        changes = changes.with(entry);
    }

    public void resigned(LeaderChanges.Resignation resignation) {
        changes = new LeaderChanges(changes.entries(), 1, Optional.of(resignation));
    }

    /** This store for the cluster batman, and an empty one for other names. */
    public StoreOpener asBatman() {
        return (_, _, scope, _) -> scope.equals("batman") ? this : new FakeStore();
    }

    public void set(ClusterView other) {
        view = other;
    }

    /** What the cluster does by itself between two reads. */
    public void beforeEachRead(UnaryOperator<ClusterView> change) {
        beforeRead = change;
    }

    /** What others do between a read and the write that follows from it. */
    public void afterEachRead(Consumer<ClusterView> action) {
        afterRead = action;
    }

    public void runOutOfSpace() {
        full = true;
    }

    public void fallSilent() {
        silent = true;
    }

    public ClusterView view() {
        return view;
    }

    public boolean deleted() {
        return deleted;
    }

    @Override
    public Future<ClusterView> read() {
        if (silent) {
            return Future.failedFuture(
                    new StoreUnavailableException("etcd at 10.0.0.5:2379 gave no answer", null));
        }
        view = beforeRead.apply(view);
        ClusterView seen = view;
        afterRead.accept(seen);
        return Future.succeededFuture(seen);
    }

    @Override
    public Future<WriteOutcome> putConfig(Map<String, Object> values, OptionalLong expected) {
        if (full) {
            return Future.succeededFuture(
                    new WriteOutcome.Rejected("etcd at e:1 refused: no space", true));
        }
        long revision = view.config().map(DynamicConfig::modRevision).orElse(0L);
        if (expected.isPresent() && expected.getAsLong() != revision) {
            return Future.succeededFuture(new WriteOutcome.Rejected("revision is " + revision));
        }
        view = Views.withConfig(view, new DynamicConfig(values, revision + 1));
        return Future.succeededFuture(new WriteOutcome.Applied(revision + 1));
    }

    @Override
    public Future<WriteOutcome> putFailover(FailoverRequest request, OptionalLong expected) {
        if (expected.isPresent() && expected.getAsLong() != view.failover().modRevision()) {
            return Future.succeededFuture(new WriteOutcome.Rejected("changed"));
        }
        view = Views.withFailover(view, request);
        return Future.succeededFuture(new WriteOutcome.Applied(1));
    }

    @Override
    public Future<WriteOutcome> putRestore(RestoreState state) {
        if (state.modRevision() != view.restore().modRevision()) {
            return Future.succeededFuture(new WriteOutcome.Rejected("changed"));
        }
        long revision = state.modRevision() + 1;
        view = view.withRestore(new RestoreState(state.current(), state.request(), revision));
        return Future.succeededFuture(new WriteOutcome.Applied(revision));
    }

    @Override
    public Future<WriteOutcome> putProcedure(
            ProcedureState state, Optional<IdentityChange> change) {
        if (state.modRevision() != view.procedures().modRevision()) {
            return Future.succeededFuture(new WriteOutcome.Rejected("changed"));
        }
        long revision = state.modRevision() + 1;
        view = view.withProcedures(new ProcedureState(state.run(), state.upgrade(), revision));
        return Future.succeededFuture(new WriteOutcome.Applied(revision));
    }

    @Override
    public Future<WriteOutcome> putRestores(SortedMap<Integer, RestoreState> states) {
        return putRestore(states.firstEntry().getValue());
    }

    @Override
    public Future<WriteOutcome> deleteCluster() {
        view = ClusterView.EMPTY;
        deleted = true;
        return Future.succeededFuture(new WriteOutcome.Applied(1));
    }

    @Override
    public Future<LeaseRenewal> refreshLease(OptionalLong current) {
        throw notForClients();
    }

    @Override
    public Future<WriteOutcome> acquireLeader(
            MemberName self, long leaseId, long seenRevision, Optional<SyncState> claim) {
        throw notForClients();
    }

    @Override
    public Future<WriteOutcome> reattachLeader(Leadership.Held held, long leaseId) {
        throw notForClients();
    }

    @Override
    public Future<WriteOutcome> takeLeaderAfterBootstrap(MemberName self, long leaseId) {
        throw notForClients();
    }

    @Override
    public Future<WriteOutcome> releaseLeader(Leadership.Held held) {
        throw notForClients();
    }

    @Override
    public Future<WriteOutcome> freeLeader(Leadership.Held held, ClusterView seen) {
        throw notForClients();
    }

    @Override
    public Future<WriteOutcome> putMember(Member member, long leaseId) {
        throw notForClients();
    }

    @Override
    public Future<WriteOutcome> beginBootstrap() {
        throw notForClients();
    }

    @Override
    public Future<WriteOutcome> cancelBootstrap() {
        throw notForClients();
    }

    @Override
    public Future<WriteOutcome> putInitialize(String systemIdentifier, boolean onlyIfAbsent) {
        throw notForClients();
    }

    @Override
    public Future<WriteOutcome> putSync(SyncState state, OptionalLong expectedRevision) {
        throw notForClients();
    }

    @Override
    public Future<WriteOutcome> deleteSync(OptionalLong expectedRevision) {
        throw notForClients();
    }

    @Override
    public Future<WriteOutcome> putStatus(MemberName leader, ClusterStatus status) {
        throw notForClients();
    }

    @Override
    public Future<WriteOutcome> putHistory(MemberName leader, TimelineHistory history) {
        throw notForClients();
    }

    @Override
    public Future<WriteOutcome> putFailsafe(
            MemberName leader, SortedMap<MemberName, String> members) {
        throw notForClients();
    }

    @Override
    public void watch(ChangeListener listener) {
        throw notForClients();
    }

    @Override
    public void configure(Timing timing) {
        throw notForClients();
    }

    @Override
    public Future<SortedMap<Integer, ClusterView>> readGroups() {
        return read().map(coordinator -> {
            SortedMap<Integer, ClusterView> all = new TreeMap<>(workers);
            all.put(0, coordinator);
            return all;
        });
    }

    @Override
    public Future<SortedMap<Integer, ClusterView>> readGroupMembers() {
        return readGroups();
    }

    @Override
    public Future<ClusterView> readUngrouped() {
        throw notForClients();
    }

    @Override
    public Future<LeaderChanges> readLeaderChanges() {
        return Future.succeededFuture(changes);
    }

    @Override
    public Future<WriteOutcome> putLeaderChanges(LeaderChanges other) {
        throw notForClients();
    }

    @Override
    public Future<WriteOutcome> putResignation(LeaderChanges.Resignation resignation) {
        throw notForClients();
    }

    @Override
    public Future<List<Scope>> readScopes() {
        return Future.succeededFuture(List.of(new Scope("batman", !workers.isEmpty())));
    }

    @Override
    public Future<StoreHealth> checkHealth() {
        return Future.succeededFuture(health);
    }

    @Override
    public String describe() {
        return "fake";
    }

    @Override
    public Future<Void> close() {
        return Future.succeededFuture();
    }

    private static AssertionError notForClients() {
        return new AssertionError("a client never does this");
    }
}
