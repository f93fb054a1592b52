package io.kumki.agent.features.citus;

import io.kumki.agent.time.Deadline;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.restapi.CitusEvent;
import io.kumki.restapi.CitusStatus;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps {@code pg_dist_node} true on the coordinator's primary. Calls block; one thread only.
 *
 * <p>While a worker group changes its primary, one transaction stays open and its locks hold the
 * group's queries back:
 *
 * <ol>
 *   <li>{@code before_demote} opens it. After a crash, {@code before_promote} does.
 *   <li>{@code before_promote} moves the primary row to the successor.
 *   <li>{@code after_promote} commits. If that event is lost, the successor's member key serves
 *       instead.
 *   <li>At the deadline, or after any error, it is rolled back. {@link Reconciliation} does the
 *       rest.
 * </ol>
 */
final class Registrar implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Registrar.class);

    /**
     * The audit opens a connection between every two primaries, so it runs seldom while all is
     * well.
     */
    private static final Duration AUDIT_INTERVAL = Duration.ofMinutes(5);

    /** The agent's own deadline comes this much before the server's. */
    private static final Duration IDLE_MARGIN = Duration.ofSeconds(2);

    /** How long passes follow each other quickly while the workers lack a new address. */
    private static final Duration SYNC_LIMIT = Duration.ofSeconds(30);

    private final CitusDatabase database;
    private final NodeTable table;
    private final BooleanSupplier eventWaits;
    private Optional<Hold> hold = Optional.empty();
    private Optional<Admission> admission = Optional.empty();
    private Set<Integer> registered = Set.of();
    private List<String> problems = List.of();
    private List<String> audited = List.of();
    private Deadline nextAudit = Deadline.in(Duration.ZERO);

    /** The groups whose new address the workers may lack. A move would still use the old one. */
    private final Set<Integer> unsynced = new TreeSet<>();

    private Deadline syncExpected = Deadline.in(Duration.ZERO);

    /**
     * The open transaction.
     *
     * @param last the group's newest event
     * @param latest later events extend the deadline up to this, because other groups wait
     *     meanwhile
     */
    private record Hold(CitusEvent last, Deadline deadline, Deadline latest) {}

    Registrar(CitusDatabase database, BooleanSupplier eventWaits) {
        this.database = database;
        this.table = new NodeTable(database);
        this.eventWaits = eventWaits;
    }

    /** The group whose queries are held back. Events of other groups must wait meanwhile. */
    OptionalInt heldBack() {
        return hold.stream().mapToInt(open -> open.last().group()).findFirst();
    }

    CitusStatus.Registration registration() {
        return new CitusStatus.Registration(registered, heldBack());
    }

    List<String> problems() {
        return Stream.concat(problems.stream(), audited.stream()).toList();
    }

    /** On any thread; see {@link NodeTable#cancelRoutine}. */
    void cancelRoutine() {
        table.cancelRoutine();
    }

    /** Acts on an event if it comes from the member that leads its group. */
    void take(CitusEvent event, SortedMap<Integer, ClusterView> groups) {
        ClusterView view = groups.getOrDefault(event.group(), ClusterView.EMPTY);
        Optional<GroupLayout> layout = GroupLayout.ofLeader(event.group(), view);
        if (!view.leadership().heldBy(event.leader()) || layout.isEmpty()) {
            LOG.atInfo()
                    .addKeyValue("group", event.group())
                    .addKeyValue("event", event.type().wireName())
                    .log("ignoring a Citus event from a member that doesn't lead its group");
            return;
        }
        try {
            apply(event, layout.get(), groups);
        } catch (SQLException e) {
            failed(e);
        }
    }

    private void apply(CitusEvent event, GroupLayout layout, SortedMap<Integer, ClusterView> groups)
            throws SQLException {
        boolean ends = event.type() == CitusEvent.Type.AFTER_PROMOTE;
        if (ends && hold.isEmpty() || !admits()) {
            return;
        }
        List<NodeRow> rows = table.rows();
        Optional<NodeRow> primary = NodeRow.primaryOf(event.group(), rows);
        if (primary.isEmpty()) {
            return;
        }
        boolean demotes = event.type() == CitusEvent.Type.BEFORE_DEMOTE;
        boolean otherServer = !primary.get().address().real().equals(layout.primary());
        if (!demotes
                && otherServer
                && reconciliation(groups)
                        .refusesSuccessor(primary.get(), layout.primary())
                        .isPresent()) {
            rollBack(); // the next pass reports the reason
            return;
        }
        List<NodeChange> moves =
                demotes
                        ? Transition.demote(primary.get())
                        : Transition.movePrimary(rows, primary.get(), layout);
        Duration idleLimit = event.timeout().plus(IDLE_MARGIN);
        if (hold.isEmpty()) {
            table.endMoves(event.group());
        }
        if (demotes && hold.isEmpty()) {
            table.holdWithReads(event.group(), moves, event.cooldown(), idleLimit);
        } else {
            table.hold(
                    moves,
                    demotes ? event.cooldown() : Reconciliation.LOST_WORKER_COOLDOWN,
                    idleLimit);
        }
        if (ends) {
            release(event);
        } else {
            keepHolding(event);
        }
    }

    private void release(CitusEvent event) throws SQLException {
        table.commit();
        moved(event.group());
        LOG.atInfo()
                .addKeyValue("group", event.group())
                .addKeyValue("leader", event.leader())
                .addKeyValue("tookMs", hold.orElseThrow().latest().elapsed().toMillis())
                .log("queries to the worker group continue on its primary");
        hold = Optional.empty();
        auditSoon();
    }

    private void moved(int group) {
        unsynced.add(group);
        syncExpected = Deadline.in(SYNC_LIMIT);
    }

    private void keepHolding(CitusEvent event) {
        if (hold.isEmpty()) {
            LOG.atInfo()
                    .addKeyValue("group", event.group())
                    .addKeyValue("event", event.type().wireName())
                    .log("queries to the worker group wait until it has a primary again");
        }
        hold =
                Optional.of(
                        new Hold(
                                event,
                                Deadline.in(event.timeout()),
                                hold.map(Hold::latest)
                                        .orElseGet(() ->
                                                Deadline.in(event.timeout().multipliedBy(2)))));
    }

    /** Ends a hold whose time is up. Needs no answer from etcd. */
    void expire() {
        if (hold.filter(open -> open.deadline().passed() || open.latest().passed()).isPresent()) {
            LOG.atWarn()
                    .addKeyValue("group", heldBack().getAsInt())
                    .log(
                            "the worker group got no primary in time; its queries now fail until it has one");
            rollBack();
        }
    }

    /**
     * Brings the table up to date with etcd.
     *
     * @return whether more work may soon be possible, because of a change of the table
     */
    boolean reconcile(SortedMap<Integer, ClusterView> groups) {
        hold.ifPresent(open -> finishIfPromoted(open.last(), groups));
        if (hold.isPresent() || !admits()) {
            return false;
        }
        try {
            Reconciliation pass = reconciliation(groups);
            Reconciliation.Result result = pass.run();
            registered = result.registered();
            problems = result.problems();
            result.moved().forEach(this::moved);
            if (result.settled() && result.moved().isEmpty()) {
                unsynced.forEach(table::endMoves);
                unsynced.clear();
            }
            if (result.changed() || !result.settled()) {
                auditSoon();
            }
            if (!result.changed() && nextAudit.passed()) {
                audit(pass, result);
            }
            if (!problems().isEmpty()) {
                admission = Optional.empty(); // the remedy may be an update of the local extension
            }
            return result.changed() || !unsynced.isEmpty() && !syncExpected.passed();
        } catch (SQLException e) {
            failed(e);
            return false;
        }
    }

    private void audit(Reconciliation pass, Reconciliation.Result result) throws SQLException {
        List<String> found = pass.audit();
        boolean interrupted = eventWaits.getAsBoolean();
        // an unsettled group hides the links too, but that is a problem of its own
        if (!interrupted || !found.isEmpty()) {
            audited = found;
        }
        if (result.settled() && !interrupted && found.isEmpty()) {
            nextAudit = Deadline.in(AUDIT_INTERVAL);
        }
    }

    private void auditSoon() {
        nextAudit = Deadline.in(Duration.ZERO);
    }

    /** The key of a primary that is about to stop may still say "running", so it proves nothing. */
    private void finishIfPromoted(CitusEvent last, SortedMap<Integer, ClusterView> groups) {
        CitusStatus.primaryOf(groups.getOrDefault(last.group(), ClusterView.EMPTY))
                .map(Member::name)
                .filter(leader ->
                        last.type() == CitusEvent.Type.BEFORE_PROMOTE
                                || !leader.equals(last.leader()))
                .ifPresent(leader ->
                        take(
                                new CitusEvent(
                                        CitusEvent.Type.AFTER_PROMOTE,
                                        last.group(),
                                        leader,
                                        last.timeout(),
                                        last.cooldown()),
                                groups));
    }

    private Reconciliation reconciliation(SortedMap<Integer, ClusterView> groups)
            throws SQLException {
        return new Reconciliation(table, database, admission.orElseThrow(), groups, eventWaits);
    }

    /**
     * Whether the local server is a coordinator that can admit others. If not, that is the problem.
     */
    private boolean admits() {
        if (admission.isPresent()) {
            return true;
        }
        ServerReport report = database.askLocal();
        if (report instanceof ServerReport.Citus citus && citus.group() == CitusNode.COORDINATOR) {
            admission =
                    Optional.of(
                            new Admission(database.name(), database.superuser(), citus.version()));
            return true;
        }
        problems = List.of(Admission.notACoordinator(database.name(), report));
        return false;
    }

    private void failed(SQLException e) {
        rollBack();
        problems =
                List.of("pg_dist_node can't be updated; trying again: " + CitusDatabase.oneLine(e));
    }

    private void rollBack() {
        table.close();
        hold = Optional.empty();
    }

    /** Forgets everything, because this member no longer leads. It can be used again afterwards. */
    @Override
    public void close() {
        rollBack();
        admission = Optional.empty();
        registered = Set.of();
        problems = List.of();
        audited = List.of();
        unsynced.clear();
        auditSoon();
    }
}
