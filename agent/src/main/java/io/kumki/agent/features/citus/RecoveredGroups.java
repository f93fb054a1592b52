package io.kumki.agent.features.citus;

import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.ReportPhrases;
import io.kumki.restapi.CitusStatus;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports each group that went back in time without the others, until an operator accepts that. The
 * coordinator's leader reads each group's {@link RecoveryNote}, on a thread of its own. It ends the
 * {@link ClientBlock} when the coordinator's note is gone.
 */
final class RecoveredGroups {

    private static final Logger LOG = LoggerFactory.getLogger(RecoveredGroups.class);

    private static final Duration INTERVAL = Duration.ofSeconds(3);
    private static final Duration LIMIT = Duration.ofSeconds(5);

    /** Connects to the Citus database of a group's primary. */
    @FunctionalInterface
    interface Connector {
        Connection connect(int group, NodeAddress address) throws SQLException;
    }

    /** A recovery begins a new timeline, so a primary without a note isn't asked again. */
    private record Primary(NodeAddress address, int timeline) {}

    private final Connector connector;
    private final Runnable changed;
    private final PeriodicWork looks =
            new PeriodicWork(
                    Background.virtual("citus-recoveries"),
                    LOG,
                    "can't record that all Citus groups were recovered at the same point");
    private final Map<Integer, Primary> withoutNote = new TreeMap<>();
    private final SortedMap<Integer, RecoveryNote> notes = new TreeMap<>();
    private volatile List<String> problems = List.of();

    /**
     * @param changed called on any thread when {@link #problems} has another answer
     */
    RecoveredGroups(Connector connector, Runnable changed) {
        this.connector = connector;
        this.changed = changed;
    }

    static RecoveredGroups of(CitusDatabase database, Runnable changed) {
        return new RecoveredGroups(
                (group, address) ->
                        PgConnections.open(
                                group == CitusNode.COORDINATOR
                                        ? database.local()
                                        : database.at(address),
                                LIMIT),
                changed);
    }

    /** What the last look found. Begins the next one, and doesn't block. */
    List<String> problems(SortedMap<Integer, ClusterView> groups) {
        if (!groups.isEmpty()) {
            looks.startIfDue(INTERVAL, () -> look(groups));
        }
        return problems;
    }

    /** Blocks. */
    void look(SortedMap<Integer, ClusterView> groups) throws SQLException {
        SortedMap<Integer, Primary> primaries = primaries(groups);
        notes.keySet().retainAll(groups.keySet());
        withoutNote.entrySet().retainAll(primaries.entrySet());
        primaries.forEach((group, primary) -> {
            if (!withoutNote.containsKey(group)) {
                read(group, primary);
            }
        });
        if (allAtOnePoint(notes) && primaries.keySet().containsAll(notes.keySet())) {
            removeNotes(primaries);
        }
        List<String> found = judge(notes, List.copyOf(withoutNote.keySet()));
        if (!found.equals(problems)) {
            problems = found;
            changed.run();
        }
    }

    private static SortedMap<Integer, Primary> primaries(SortedMap<Integer, ClusterView> groups) {
        SortedMap<Integer, Primary> primaries = new TreeMap<>();
        groups.forEach((group, view) ->
                CitusStatus.primaryOf(view)
                        .flatMap(leader ->
                                NodeAddress.of(leader)
                                        .map(address ->
                                                new Primary(address, leader.wal().timeline())))
                        .ifPresent(primary -> primaries.put(group, primary)));
        return primaries;
    }

    /** The audit reports a primary that can't be asked. */
    private void read(int group, Primary primary) {
        try (Connection connection = connector.connect(group, primary.address())) {
            Optional<RecoveryNote> note = RecoveryNote.read(connection);
            if (note.isPresent()) {
                notes.put(group, note.get());
            } else {
                if (group == CitusNode.COORDINATOR) {
                    ClientBlock.end(connection);
                }
                notes.remove(group);
                withoutNote.put(group, primary);
            }
        } catch (SQLException e) {
            LOG.atDebug()
                    .addKeyValue("group", group)
                    .addKeyValue("error", CitusDatabase.oneLine(e))
                    .log("can't find out whether the group was recovered; trying again");
        }
    }

    private static boolean allAtOnePoint(SortedMap<Integer, RecoveryNote> notes) {
        RecoveryNote coordinator = notes.get(CitusNode.COORDINATOR);
        return coordinator != null
                && coordinator.point().isPresent()
                && notes.keySet().containsAll(coordinator.workers())
                && notes.values().stream()
                        .allMatch(note -> note.point().equals(coordinator.point()));
    }

    /**
     * If the notes stayed, one group could return to this point again later, unnoticed. After an
     * interruption, the remaining notes still agree.
     */
    private void removeNotes(Map<Integer, Primary> primaries) throws SQLException {
        try (Connection connection = connect(CitusNode.COORDINATOR, primaries)) {
            RecoveryNote.forgetWorkers(connection);
        }
        for (int group : List.copyOf(notes.keySet()).reversed()) {
            try (Connection connection = connect(group, primaries)) {
                RecoveryNote.remove(connection);
                if (group == CitusNode.COORDINATOR) {
                    ClientBlock.end(connection);
                }
            }
            notes.remove(group);
        }
        LOG.info("all Citus groups were recovered at the same restore point");
    }

    private Connection connect(int group, Map<Integer, Primary> primaries) throws SQLException {
        return connector.connect(
                group, Optional.ofNullable(primaries.get(group)).orElseThrow().address());
    }

    /**
     * Pure. A group that hasn't answered may still return to the same point as the others.
     *
     * @param withoutNote the groups that are known to have none
     */
    static List<String> judge(SortedMap<Integer, RecoveryNote> notes, List<Integer> withoutNote) {
        List<String> found = new ArrayList<>();
        notes.forEach((group, note) -> {
            List<Integer> others =
                    group == CitusNode.COORDINATOR
                            ? note.workers()
                            : List.of(CitusNode.COORDINATOR);
            boolean alone =
                    note.point().isEmpty()
                            || others.stream()
                                    .anyMatch(other ->
                                            withoutNote.contains(other)
                                                    || notes.containsKey(other)
                                                            && !notes.get(other)
                                                                    .point()
                                                                    .equals(note.point()));
            if (alone) {
                found.add(problem(group, note));
            }
        });
        return found;
    }

    private static String problem(int group, RecoveryNote note) {
        return ReportPhrases.about(group)
                + "it was recovered from its backups, and lacks the commits after "
                + note.point()
                        .map(point -> "the restore point " + point)
                        .or(note::lastCommit)
                        .orElse("its last backup")
                + ". Other groups may have their parts of those transactions. "
                + (group == CitusNode.COORDINATOR ? "Only superusers can connect meanwhile. " : "")
                + "Check your data, then run kumkictl citus accept "
                + group;
    }
}
