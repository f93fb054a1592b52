package io.kumki.agent.features.citus;

import io.kumki.dcs.GroupStore;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.ha.model.Situation;
import io.kumki.restapi.CitusEvent;
import io.kumki.restapi.CitusStatus;
import io.vertx.core.Future;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node of the coordinator group. One virtual thread reads all groups after each turn and each
 * event. While this member leads, the same thread runs the {@link Registrar} and starts the {@link
 * Inspector}.
 */
final class CoordinatorNode implements CitusNode {

    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorNode.class);

    /** The pause between two passes while queries are held back, or after a change. */
    private static final Duration SOON = Duration.ofMillis(500);

    /** A slow etcd must not keep queries waiting long past their deadline. */
    private static final Duration READ_LIMIT = Duration.ofSeconds(5);

    /**
     * Events beyond this are dropped. Their groups are still updated, without holding queries back.
     */
    private static final int MAX_EVENTS = 1_000;

    private final CitusDatabase database;
    private final GroupStore store;
    private final Registrar registrar;
    private final Inspector inspector;
    private final AuthinfoKeeper authinfo;
    private final RecoveredGroups recovered;
    private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>(MAX_EVENTS);
    private final Semaphore wakeUps = new Semaphore(0);
    private final Thread thread;

    /** This member's name while it leads with a running primary. */
    private volatile Optional<MemberName> leader = Optional.empty();

    private volatile CitusStatus status;

    /**
     * @param done completed when the event was handled, or its sender has stopped waiting
     */
    private record Request(CitusEvent event, CompletableFuture<Boolean> done) {}

    CoordinatorNode(CitusDatabase database, GroupStore store) {
        this.database = database;
        this.store = store;
        this.registrar = new Registrar(database, () -> !requests.isEmpty());
        this.inspector = new Inspector(database, wakeUps::release, System::nanoTime);
        this.authinfo = new AuthinfoKeeper(database);
        this.recovered = RecoveredGroups.of(database, wakeUps::release);
        this.status =
                new CitusStatus(
                        COORDINATOR, database.name(), new TreeMap<>(), Optional.empty(), List.of());
        this.thread = Thread.ofVirtual().name("citus").start(this::work);
    }

    @Override
    public void created() throws SQLException {
        database.create(COORDINATOR);
    }

    @Override
    public void afterTurn(Situation s) {
        authinfo.afterTurn(s);
        boolean leads = s.leadsByClock() && s.couldWrite() && s.ongoing().isEmpty();
        leaderIs(leads ? Optional.of(s.me()) : Optional.empty());
    }

    /** No other server holds queries back for the coordinator. */
    @Override
    public Future<Void> beforePlannedStop(Duration limit) {
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> primaryChanged(MemberName primary) {
        wakeUps.release();
        return Future.succeededFuture();
    }

    void leaderIs(Optional<MemberName> self) {
        leader = self;
        wakeUps.release();
    }

    @Override
    public CitusStatus status() {
        return status;
    }

    @Override
    public Future<Void> receive(CitusEvent event) {
        Request request =
                new Request(
                        event,
                        new CompletableFuture<Boolean>()
                                .completeOnTimeout(
                                        false, event.timeout().toMillis(), TimeUnit.MILLISECONDS));
        if (leader.isEmpty() || !requests.offer(request)) {
            return Future.succeededFuture();
        }
        if (event.type() != CitusEvent.Type.AFTER_PROMOTE) {
            registrar.cancelRoutine();
        }
        wakeUps.release();
        return event.type() == CitusEvent.Type.BEFORE_DEMOTE
                ? Future.fromCompletionStage(request.done()).mapEmpty()
                : Future.succeededFuture();
    }

    private void work() {
        try (registrar) {
            while (true) {
                wakeUps.acquire();
                while (guardedPass()) {
                    var _ = wakeUps.tryAcquire(SOON.toMillis(), TimeUnit.MILLISECONDS);
                }
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    /** A defect must not end the thread, or no later failover would reach the table. */
    private boolean guardedPass() throws InterruptedException {
        try {
            return pass();
        } catch (RuntimeException | Error defect) {
            registrar.close();
            LOG.atError()
                    .setCause(defect)
                    .log("updating pg_dist_node failed because of a defect; please report it");
            return false;
        }
    }

    /** Returns whether another pass should follow soon. */
    private boolean pass() throws InterruptedException {
        wakeUps.drainPermits();
        registrar.expire();
        // chosen before the read, so that the view is never older than the event
        Optional<Request> request = nextRequest();
        SortedMap<Integer, ClusterView> groups = read();
        ClusterView own = groups.get(COORDINATOR);
        boolean leads =
                leader.filter(self -> own == null || own.leadership().heldBy(self)).isPresent();
        boolean changed = false;
        if (!leads) {
            registrar.close();
            inspector.forget();
        } else if (own != null && request.isPresent()) {
            registrar.take(request.get().event(), groups);
        } else if (own != null) {
            changed = registrar.reconcile(groups);
            if (registrar.heldBack().isEmpty()) {
                inspector.follow(groups, registrar.registration().registered());
            }
        }
        publish(groups, leads ? Optional.of(registrar.registration()) : Optional.empty());
        request.ifPresent(handled -> {
            handled.done().complete(true);
            wakeUps.release();
        });
        return changed || registrar.heldBack().isPresent() || !requests.isEmpty();
    }

    private Optional<Request> nextRequest() {
        requests.removeIf(request -> request.done().isDone());
        OptionalInt held = registrar.heldBack();
        Optional<Request> next =
                requests.stream()
                        .filter(request ->
                                held.isEmpty() || held.getAsInt() == request.event().group())
                        .findFirst();
        next.ifPresent(requests::remove);
        return next;
    }

    /** Empty if etcd doesn't answer, which the loop reports. */
    private SortedMap<Integer, ClusterView> read() throws InterruptedException {
        try {
            return store.readGroupMembers()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .get(READ_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.toString())
                    .log("can't read the Citus groups from etcd");
            return new TreeMap<>();
        }
    }

    private void publish(
            SortedMap<Integer, ClusterView> groups,
            Optional<CitusStatus.Registration> registration) {
        List<String> before = status.problems();
        List<String> problems =
                Stream.of(
                                registrar.problems(),
                                inspector.problems(),
                                registration.isPresent()
                                        ? recovered.problems(groups)
                                        : List.<String>of())
                        .flatMap(List::stream)
                        .toList();
        problems.stream()
                .filter(problem -> !before.contains(problem))
                .forEach(problem ->
                        LOG.atWarn()
                                .addKeyValue("reason", problem)
                                .log("the Citus cluster has a problem"));
        if (problems.isEmpty() && !before.isEmpty() && registration.isPresent()) {
            LOG.atInfo().log("the Citus cluster's problems are resolved");
        }
        status = new CitusStatus(COORDINATOR, database.name(), groups, registration, problems);
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
