package io.kumki.agent.features.citus;

import io.kumki.dcs.GroupStore;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.Operation;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.CitusEvent;
import io.kumki.restapi.CitusStatus;
import io.vertx.core.Future;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node of a worker group. Its leader reports changes of the primary to the coordinator.
 *
 * <p>Only a planned stop waits for the coordinator's answer. A lost event is never repeated,
 * because the coordinator also follows etcd.
 */
final class WorkerNode implements CitusNode {

    private static final Logger LOG = LoggerFactory.getLogger(WorkerNode.class);

    /** For the events that the coordinator answers at once. */
    private static final Duration QUICK_LIMIT = Duration.ofSeconds(2);

    private final int group;
    private final CitusDatabase database;
    private final GroupStore store;
    private final Messenger messenger;
    private final AuthinfoKeeper authinfo;

    private volatile Optional<Situation> last = Optional.empty();
    private volatile CitusStatus status;

    /**
     * The last event since this member began to lead. On the loop's context, like {@link #sent}.
     */
    private Optional<CitusEvent.Type> reported = Optional.empty();

    /** Events are chained, so that none overtakes another. */
    private Future<Void> sent = Future.succeededFuture();

    WorkerNode(int group, CitusDatabase database, GroupStore store, Messenger messenger) {
        this.group = group;
        this.database = database;
        this.store = store;
        this.messenger = messenger;
        this.authinfo = new AuthinfoKeeper(database);
        this.status = statusWith(Map.of());
    }

    @Override
    public void created() throws SQLException {
        database.create(group);
    }

    @Override
    public void afterTurn(Situation s) {
        last = Optional.of(s);
        authinfo.afterTurn(s);
        status = statusWith(s.etcdSilent() ? Map.of() : Map.of(group, s.cluster()));
        if (!s.iHoldKey()) {
            reported = Optional.empty();
        } else if (s.ongoing()
                .filter(work -> work.operation() instanceof Operation.Promote)
                .isPresent()) {
            report(CitusEvent.Type.BEFORE_PROMOTE, s, QUICK_LIMIT);
        }
    }

    @Override
    public Future<Void> beforePlannedStop(Duration limit) {
        last.ifPresent(s -> report(CitusEvent.Type.BEFORE_DEMOTE, s, limit));
        return sent;
    }

    @Override
    public Future<Void> primaryChanged(MemberName primary) {
        last.filter(s -> s.me().equals(primary))
                .ifPresent(s -> report(CitusEvent.Type.AFTER_PROMOTE, s, QUICK_LIMIT));
        return sent;
    }

    private void report(CitusEvent.Type type, Situation s, Duration limit) {
        if (reported.equals(Optional.of(type))) {
            return;
        }
        reported = Optional.of(type);
        CitusEvent event =
                new CitusEvent(
                        type,
                        group,
                        s.me(),
                        s.settings().timing().ttl(),
                        s.settings().timing().retryTimeout());
        sent =
                sent.compose(_ -> store.readGroupMembers())
                        .compose(groups -> send(event, groups, limit))
                        .recover(failure -> {
                            LOG.atWarn()
                                    .addKeyValue("event", type.wireName())
                                    .addKeyValue("error", CitusDatabase.oneLine(failure))
                                    .log(
                                            "can't notify the Citus coordinator, so queries to this group may fail until it reads the change from etcd");
                            return Future.succeededFuture();
                        });
    }

    /** Without a coordinator there are no queries to hold back. */
    private Future<Void> send(
            CitusEvent event, SortedMap<Integer, ClusterView> groups, Duration limit) {
        return groups.getOrDefault(COORDINATOR, ClusterView.EMPTY)
                .leaderMember()
                .filter(leader -> leader.addresses().apiUrl().isPresent())
                .map(leader -> messenger.send(leader, event, limit))
                .orElseGet(Future::succeededFuture);
    }

    @Override
    public CitusStatus status() {
        return status;
    }

    private CitusStatus statusWith(Map<Integer, ClusterView> groups) {
        return new CitusStatus(
                group, database.name(), new TreeMap<>(groups), Optional.empty(), List.of());
    }

    /** Only the coordinator acts on events. */
    @Override
    public Future<Void> receive(CitusEvent event) {
        return Future.succeededFuture();
    }

    @Override
    public void close() {
        last = Optional.empty();
    }
}
