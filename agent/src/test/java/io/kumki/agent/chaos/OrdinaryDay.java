package io.kumki.agent.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Takes one cluster with the default timing through each {@link DayEvent}, and prints how long its
 * clients waited. No event may cause a failover, a failed statement or an ended session. The run
 * continues after one that does, so that the table is complete.
 */
final class OrdinaryDay {

    /** The sessions stay for this long after an event, because a failover would take as long. */
    private static final Duration AFTERMATH = Duration.ofSeconds(4);

    private static final String READ = "SELECT 1";
    private static final String WRITE = "INSERT INTO chaos VALUES (0, '', '')";

    /** These begin with etcd's leader on the primary's machine, which is the worst place. */
    private static final Set<DayEvent> HIT_ETCD_TOO =
            Set.of(DayEvent.ETCD_LEADER_LOST, DayEvent.PAUSES, DayEvent.BLACKOUTS);

    private final Options options;
    private final Options.Day day;
    private final ChaosCluster cluster;
    private final List<DayEvent> harmful = new ArrayList<>();
    private final StringBuilder table =
            new StringBuilder(
                    """
                    | Event | Port 5000: longest read, s | Longest write, s | Direct: longest read, s | Longest write, s | Harm |
                    |---|---|---|---|---|---|
                    """);

    OrdinaryDay(Options options) {
        this.options = options;
        this.day = options.day().orElseThrow();
        this.cluster = new ChaosCluster(options);
    }

    void run() throws SQLException, IOException {
        try {
            cluster.startForClients();
            try (ChaosHaproxy haproxy = new ChaosHaproxy(cluster.nodes)) {
                for (DayEvent event : day.events()) {
                    table.append(measure(event, haproxy));
                }
            }
        } finally {
            System.out.print(table);
            Files.writeString(options.home().resolve("logs/ordinary-day.md"), table);
            if (options.hasVolumes()) {
                cluster.nodes.forEach(ChaosNode::saveLog);
            }
        }
        if (!harmful.isEmpty()) {
            throw new IllegalStateException("these events did harm: " + harmful);
        }
        System.out.println("all held");
    }

    /** Returns the event's row of the table. */
    private String measure(DayEvent event, ChaosHaproxy haproxy) throws SQLException, IOException {
        if (HIT_ETCD_TOO.contains(event)) {
            cluster.moveEtcdLeaderTo(cluster.awaitComplete().name);
        }
        TableFault.Cast cast = TableFault.Cast.of(cluster);
        ChaosNode primary = cast.primary();
        LeaderKey key = new LeaderKey(cluster);
        String term = key.awaitTerm();
        Optional<Long> postmaster = primary.postmaster();
        Map<String, LongSession> sessions = open(haproxy, primary);
        System.out.printf("%s %s begins; %s leads%n", ChaosCluster.clock(), event, primary.name);

        List<String> harm = new ArrayList<>();
        try {
            new DayFaults(options, cast).run(event);
        } catch (SQLException failed) {
            harm.add(failed.toString());
        }
        ChaosCluster.pause(AFTERMATH);
        String termAfter = key.awaitTerm();
        if (cluster.awaitComplete() != primary) {
            harm.add("a failover");
        } else if (!termAfter.equals(term)) {
            harm.add("the leader key was lost");
        } else if (event != DayEvent.CRASH && !primary.postmaster().equals(postmaster)) {
            harm.add("the primary was restarted");
        }

        List<String> cells = new ArrayList<>(List.of(event.title(day.percent())));
        sessions.forEach((name, session) -> {
            LongSession.Outcome outcome = session.end();
            cells.add(
                    outcome.failure().isPresent()
                            ? "failed"
                            : String.format(
                                    Locale.ROOT, "%.1f", outcome.longestWait().toMillis() / 1e3));
            outcome.failure()
                    .filter(_ -> event != DayEvent.CRASH)
                    .ifPresent(failure -> harm.add(name + ": " + failure));
        });
        cells.add(harm.isEmpty() ? "none" : String.join("; ", harm).replaceAll("[\\s|]+", " "));
        if (!harm.isEmpty()) {
            harmful.add(event);
        }
        String row = "| " + String.join(" | ", cells) + " |";
        System.out.printf("%s %s load %s%n", ChaosCluster.clock(), row, ChaosCluster.load());
        return row + "\n";
    }

    /** In the order of the table's columns. */
    private static Map<String, LongSession> open(ChaosHaproxy haproxy, ChaosNode primary)
            throws SQLException {
        String balanced = haproxy.awaitPrimary();
        String direct = Client.url(primary, 5432);
        Map<String, LongSession> sessions = new LinkedHashMap<>();
        sessions.put("the reader on port 5000", new LongSession(balanced, READ));
        sessions.put("the writer on port 5000", new LongSession(balanced, WRITE));
        sessions.put("the direct reader", new LongSession(direct, READ));
        sessions.put("the direct writer", new LongSession(direct, WRITE));
        return sessions;
    }
}
