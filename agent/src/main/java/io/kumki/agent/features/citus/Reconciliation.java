package io.kumki.agent.features.citus;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.ReportPhrases;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pass that makes {@code pg_dist_node} match etcd. It starts from the table as it is, so it
 * also repairs whatever a lost event, an earlier coordinator or an operator has left.
 *
 * <p>Primary rows are moved first, beginning with the coordinator's. Adding and removing rows can
 * wait. The rows of a group without a running primary are never touched.
 */
final class Reconciliation {

    private static final Logger LOG = LoggerFactory.getLogger(Reconciliation.class);

    private static final Duration COOLDOWN = Duration.ofSeconds(10);

    /** A transaction that needs a worker's former primary can only fail, so waiting helps none. */
    static final Duration LOST_WORKER_COOLDOWN = Duration.ofSeconds(1);

    private final NodeTable table;
    private final CitusDatabase database;
    private final Admission admission;
    private final SortedMap<Integer, ClusterView> groups;
    private final BooleanSupplier eventWaits;
    private final SortedMap<Integer, GroupLayout> layouts = new TreeMap<>();
    private final List<String> problems = new ArrayList<>();
    private final Set<Integer> moved = new TreeSet<>();
    private List<NodeRow> rows;
    private boolean changed;

    /**
     * @param registered groups whose primary row names their running primary
     * @param moved groups whose primary row has got another address
     * @param settled whether all workers run and have the current metadata
     */
    record Result(
            Set<Integer> registered,
            Set<Integer> moved,
            List<String> problems,
            boolean changed,
            boolean settled) {}

    @FunctionalInterface
    private interface Step {
        void run(GroupLayout layout) throws SQLException;
    }

    /**
     * @param eventWaits whether a worker's event is waiting, which goes before work that can wait
     */
    Reconciliation(
            NodeTable table,
            CitusDatabase database,
            Admission admission,
            SortedMap<Integer, ClusterView> groups,
            BooleanSupplier eventWaits)
            throws SQLException {
        this.table = table;
        this.database = database;
        this.admission = admission;
        this.groups = groups;
        this.eventWaits = eventWaits;
        this.rows = table.rows();
        groups.forEach((group, view) ->
                GroupLayout.ofRunning(group, view).ifPresent(layout -> layouts.put(group, layout)));
    }

    Result run() throws SQLException {
        demoteMisdirected();
        forEachGroup(this::movePrimary);
        forEachGroup(this::addPrimary);
        forEachGroup(this::correctSecondaries);
        return new Result(
                layouts.keySet().stream().filter(this::registered).collect(Collectors.toSet()),
                Set.copyOf(moved),
                List.copyOf(problems),
                changed,
                unsettledGroup().isEmpty());
    }

    /**
     * Takes away each address at which another group's server now answers, in one transaction.
     * After any move, Citus would write the row's group number into that server.
     */
    private void demoteMisdirected() throws SQLException {
        List<NodeChange> moves =
                rows.stream()
                        .filter(row -> row.role() == NodeRow.Role.PRIMARY && misdirected(row))
                        .flatMap(row -> Transition.demote(row).stream())
                        .toList();
        if (!moves.isEmpty()) {
            table.hold(moves, COOLDOWN, COOLDOWN);
            table.commit();
            rows = table.rows();
        }
    }

    private boolean misdirected(NodeRow row) {
        return layouts.values().stream()
                .filter(layout ->
                        layout.group() != row.group() && layout.primary().equals(row.address()))
                .anyMatch(layout ->
                        database.ask(row.address()) instanceof ServerReport.Citus citus
                                && citus.group() == layout.group());
    }

    /** A failure in one group doesn't hold up the others. */
    private void forEachGroup(Step step) throws SQLException {
        for (GroupLayout layout : layouts.values()) {
            try {
                step.run(layout);
            } catch (SQLException e) {
                table.close();
                problem(
                        layout,
                        NodeTable.isBusy(e)
                                ? "a change of pg_dist_node is waiting for other work, such as a long transaction or a shard move"
                                : "pg_dist_node can't be changed: " + CitusDatabase.oneLine(e));
                rows = table.rows();
            }
        }
    }

    private void movePrimary(GroupLayout layout) throws SQLException {
        Optional<NodeRow> primary = NodeRow.primaryOf(layout.group(), rows);
        if (primary.isEmpty() || registered(layout.group())) {
            return;
        }
        Optional<String> refusal = refusesSuccessor(primary.get(), layout.primary());
        if (refusal.isPresent()) {
            problem(layout, refusal.get());
            return;
        }
        List<NodeChange> moves = Transition.movePrimary(rows, primary.get(), layout);
        table.endMoves(layout.group());
        table.hold(
                moves,
                layout.group() == CitusNode.COORDINATOR ? COOLDOWN : LOST_WORKER_COOLDOWN,
                COOLDOWN);
        table.commit();
        moved.add(layout.group());
        applied(layout, moves.getLast());
    }

    /** Why this primary row must not be moved to that address. */
    Optional<String> refusesSuccessor(NodeRow primary, NodeAddress address) {
        ServerReport report = database.ask(address);
        boolean proven =
                report instanceof ServerReport.Citus citus && Admission.hasDataOf(primary, citus);
        return proven
                ? Optional.empty()
                : taken(primary.group(), address)
                        .or(() -> admission.refusesSuccessor(primary, address, report));
    }

    private Optional<String> taken(int group, NodeAddress address) {
        return Transition.rowAt(address, rows)
                .filter(row -> row.group() != group)
                .map(row ->
                        address
                                + " is registered for group "
                                + row.group()
                                + ". Give each node a postgresql.connect_address of its own");
    }

    private void addPrimary(GroupLayout layout) throws SQLException {
        if (NodeRow.primaryOf(layout.group(), rows).isPresent() || eventWaits.getAsBoolean()) {
            return;
        }
        NodeAddress address = layout.primary();
        Optional<String> refusal =
                taken(layout.group(), address)
                        .or(() ->
                                unsettledGroup()
                                        .or(this::groupThatCannotCommit)
                                        .map(other ->
                                                "it can be registered once group "
                                                        + other
                                                        + " takes writes and has the current metadata"))
                        .or(() ->
                                layout.group() == CitusNode.COORDINATOR
                                        ? Optional.empty()
                                        : admission.refusesNew(address, database.ask(address)));
        if (refusal.isPresent()) {
            problem(layout, refusal.get());
            return;
        }
        // Citus silently skips an address that still has a secondary row
        Optional<NodeRow> leftOver = Transition.rowAt(address, rows);
        if (leftOver.isPresent()) {
            apply(layout, new NodeChange.Remove(leftOver.get()));
        }
        apply(layout, new NodeChange.Add(layout.group(), address, NodeRow.Role.PRIMARY));
    }

    private void correctSecondaries(GroupLayout layout) throws SQLException {
        if (!registered(layout.group())
                || unsettledGroup().isPresent()
                || eventWaits.getAsBoolean()) {
            return;
        }
        List<NodeChange> changes =
                Transition.secondaries(
                        rows, layout.withSecondaries(address -> admitted(layout, address)));
        if (changes.isEmpty() || groupThatCannotCommit().isPresent()) {
            return;
        }
        for (NodeChange change : changes) {
            apply(layout, change);
        }
    }

    /**
     * Adding or removing a row writes to every primary, and would wait there with the table locked.
     */
    private Optional<Integer> groupThatCannotCommit() {
        return layouts.values().stream()
                .filter(layout -> registered(layout.group()))
                .filter(layout ->
                        (layout.group() == CitusNode.COORDINATOR
                                                ? database.askLocal()
                                                : database.ask(layout.primary()))
                                        instanceof ServerReport.Citus citus
                                && citus.commitsWait())
                .map(GroupLayout::group)
                .findFirst();
    }

    private boolean admitted(GroupLayout layout, NodeAddress secondary) {
        Optional<String> refusal =
                Transition.rowAt(secondary, rows).isPresent()
                        ? taken(layout.group(), secondary)
                        : admission.unusable(secondary, database.ask(secondary));
        refusal.ifPresent(why -> problem(layout, why));
        return refusal.isEmpty();
    }

    /** Checks the data and version of each registered primary, and the access between them. */
    List<String> audit() throws SQLException {
        List<String> found = new ArrayList<>();
        for (NodeRow row : rows) {
            if (row.role() == NodeRow.Role.PRIMARY
                    && registered(row.group())
                    && !eventWaits.getAsBoolean()) {
                ServerReport report = database.ask(row.address());
                admission
                        .refusesSuccessor(row, row.address(), report)
                        .or(() -> admission.unusable(row.address(), report))
                        .ifPresent(why -> found.add(ReportPhrases.about(row.group()) + why));
            }
        }
        if (found.isEmpty() && unsettledGroup().isEmpty() && !eventWaits.getAsBoolean()) {
            table.brokenLinks()
                    .forEach(link -> found.add(admission.noAccess(link.from(), link.to())));
        }
        return found;
    }

    private boolean registered(int group) {
        GroupLayout layout = layouts.get(group);
        return layout != null
                && NodeRow.primaryOf(group, rows)
                        .filter(row -> row.address().equals(layout.primary()))
                        .isPresent();
    }

    /** A worker group that would make Citus fail to add or remove a row. */
    private Optional<Integer> unsettledGroup() {
        return rows.stream()
                .filter(row ->
                        row.group() != CitusNode.COORDINATOR
                                && row.metadata() != NodeRow.Metadata.NONE)
                .filter(row ->
                        row.metadata() == NodeRow.Metadata.BEHIND
                                || groups.containsKey(row.group()) && !registered(row.group()))
                .map(NodeRow::group)
                .findFirst();
    }

    private void apply(GroupLayout layout, NodeChange change) throws SQLException {
        table.apply(change);
        applied(layout, change);
    }

    private void applied(GroupLayout layout, NodeChange change) throws SQLException {
        LOG.atInfo()
                .addKeyValue("group", layout.group())
                .addKeyValue("action", change.text())
                .log("changed pg_dist_node");
        changed = true;
        rows = table.rows();
    }

    private void problem(GroupLayout layout, String text) {
        problems.add(ReportPhrases.about(layout.group()) + text);
    }
}
