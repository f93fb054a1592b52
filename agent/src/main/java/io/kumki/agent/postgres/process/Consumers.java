package io.kumki.agent.postgres.process;

import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.time.Deadline;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.ApplicationNames;
import io.kumki.dcs.cluster.MemberName;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the WAL senders that delay a clean stop and serve no member. PostgreSQL waits without a
 * limit for a consumer that answers but confirms nothing. Its slot keeps the unconfirmed WAL. One
 * thread only.
 */
final class Consumers {
    private static final Logger LOG = LoggerFactory.getLogger(Consumers.class);

    /** A logical consumer doesn't need the shutdown checkpoint, so this counts from the signal. */
    private static final Duration LOGICAL = Duration.ofSeconds(3);

    /** A physical one needs it, so it stays until neither checkpointer nor senders work. */
    private static final Duration PHYSICAL_IDLE = Duration.ofSeconds(5);

    /** For a physical consumer that reads slowly, and for senders that couldn't be listed. */
    private static final Duration LONGEST = Duration.ofSeconds(60);

    /** A sender with a full socket blocks in its last message, and needs a second signal. */
    private static final Duration INTERVAL = Duration.ofMillis(250);

    private static final String SENDERS =
            """
            SELECT a.pid, a.application_name, s.slot_name, a.datid
            FROM pg_stat_activity a LEFT JOIN pg_replication_slots s ON s.active_pid = a.pid
            WHERE a.backend_type = 'walsender'
            """;

    enum Kind {
        MEMBER,
        LOGICAL,
        PHYSICAL,
        UNKNOWN
    }

    record Sender(Kind kind, String application, String slot) {}

    private final ServerProcess process;
    private final long postmaster;
    private final Map<Long, Sender> senders;
    private final StopProgress progress;
    private final Set<Long> ended = new TreeSet<>();
    private final Deadline longest = Deadline.in(LONGEST);
    private Deadline nextLook = Deadline.in(LOGICAL);

    /** Create it right after the stop signal. */
    Consumers(ServerProcess process, long postmaster, Map<Long, Sender> senders) {
        this.process = process;
        this.postmaster = postmaster;
        this.senders = senders;
        this.progress = StopProgress.ofSending(postmaster, PHYSICAL_IDLE);
    }

    /**
     * The senders by process ID. Call it before the signal, because a stopping server answers no
     * query.
     */
    static Map<Long, Sender> list(
            Heartbeat heartbeat, ProcessIdentity server, List<MemberName> members) {
        Map<Long, Sender> senders = new TreeMap<>();
        try {
            for (List<Optional<String>> row :
                    heartbeat.ask(
                            server,
                            Duration.ofSeconds(1),
                            connection -> Sql.textRows(connection, SENDERS))) {
                String name = row.get(1).orElse("");
                Kind physical =
                        members.stream().anyMatch(member -> ApplicationNames.same(member, name))
                                ? Kind.MEMBER
                                : Kind.PHYSICAL;
                senders.put(
                        Long.valueOf(row.getFirst().orElseThrow()),
                        new Sender(
                                row.get(3).isPresent() ? Kind.LOGICAL : physical,
                                name,
                                row.get(2).orElse("")));
            }
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log(
                            "can't list the WAL senders, so a consumer may delay this stop by a minute");
        }
        return senders;
    }

    void endOverdue() {
        if (!nextLook.passed()) {
            return;
        }
        nextLook = Deadline.in(INTERVAL);
        boolean idle = progress.isIdle();
        for (long pid : StopProgress.children(postmaster, StopProgress::isSender)) {
            Sender sender = senders.getOrDefault(pid, new Sender(Kind.UNKNOWN, "", ""));
            boolean overdue =
                    switch (sender.kind()) {
                        case MEMBER -> false;
                        case LOGICAL -> true;
                        case PHYSICAL -> idle || longest.passed();
                        case UNKNOWN -> longest.passed();
                    };
            if (overdue) {
                ProcessIdentity.of(pid).ifPresent(running -> end(running, sender));
            }
        }
    }

    private void end(ProcessIdentity running, Sender sender) {
        if (process.signal(running, ServerProcess.Signal.TERM) && ended.add(running.pid())) {
            LOG.atWarn()
                    .addKeyValue("slot", sender.slot())
                    .addKeyValue("application", sender.application())
                    .addKeyValue("pid", running.pid())
                    .log(
                            "disconnected a consumer that delayed the server's stop, because it hadn't confirmed the last WAL");
        }
    }
}
