package io.kumki.agent.postgres.slots;

import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.files.SlotMarkFile;
import io.kumki.agent.postgres.process.Heartbeat;
import io.kumki.agent.postgres.process.ServerProcess;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.background.Background;
import io.kumki.common.sql.Sql;
import io.kumki.ha.model.LocalServer.Slot.Mark;
import io.kumki.ha.model.SlotChange;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Creates, drops and advances slots; what fails is logged and left for the next loop iteration. */
public final class SlotReconciler {

    private static final Logger LOG = LoggerFactory.getLogger(SlotReconciler.class);

    /** A physical slot's change is a matter of milliseconds unless the disk is stuck. */
    public static final Duration STATEMENT_LIMIT = Duration.ofSeconds(10);

    private static final String CREATE =
            "SELECT pg_create_physical_replication_slot(?, ?::boolean) WHERE NOT EXISTS"
                    + " (SELECT FROM pg_replication_slots WHERE slot_name = ?)";
    private static final String DROP =
            "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots"
                    + " WHERE slot_name = ? AND NOT active";
    private static final String ADVANCE =
            "SELECT pg_replication_slot_advance(slot_name, ?::pg_lsn) FROM pg_replication_slots"
                    + " WHERE slot_name = ? AND NOT active AND restart_lsn < ?::pg_lsn";

    private static final String CREATE_LOGICAL =
            "SELECT pg_create_logical_replication_slot(?, ?) WHERE NOT EXISTS"
                    + " (SELECT FROM pg_replication_slots WHERE slot_name = ?)";

    /** Only in recovery. On a primary, only the consumer advances the slot. */
    private static final String ADVANCE_LOGICAL =
            "SELECT pg_replication_slot_advance(slot_name, ?::pg_lsn) FROM pg_replication_slots"
                    + " WHERE slot_name = ? AND NOT active AND confirmed_flush_lsn < ?::pg_lsn"
                    + " AND pg_is_in_recovery()";

    /** An invalidated slot can't replace the standby's, which may still serve its consumer. */
    private static final String WITH_FAILOVER =
            "SELECT slot_name FROM pg_replication_slots WHERE failover AND NOT temporary"
                    + " AND invalidation_reason IS NULL";

    private static final Duration PRIMARY_LIMIT = Duration.ofSeconds(2);

    /** WAL that the slot needs is gone, or the slot was invalidated. */
    private static final Set<String> USELESS = Set.of("58P01", "55000");

    /** SQLSTATE {@code configuration_limit_exceeded}: all slots are in use. */
    private static final String NO_PLACE = "53400";

    private static final Duration FULL_PAUSE = Duration.ofMinutes(1);

    /** Each takes a connection of its own. */
    private static final int ADVANCED_AT_ONCE = 4;

    private final ServerProcess process;
    private final Heartbeat connection;
    private final ServerSetup installation;
    private final SlotReadiness readiness;
    private final Set<String> advancing = ConcurrentHashMap.newKeySet();
    private final Set<String> skipped = new TreeSet<>();
    private SortedSet<String> withoutPlace = new TreeSet<>();
    private boolean comparisonFails;
    private boolean blockingUnknown;
    private long fullUntilNanos = System.nanoTime();

    public SlotReconciler(ServerSetup installation, ServerProcess process, Heartbeat connection) {
        this.installation = installation;
        this.process = process;
        this.connection = connection;
        this.readiness = new SlotReadiness(installation);
    }

    public SlotReadiness readiness() {
        return readiness;
    }

    public void reconcile(List<SlotChange> changes) {
        Optional<ProcessIdentity> server = process.postmaster();
        if (server.isEmpty()) {
            return;
        }
        advance(
                changes.stream()
                        .filter(SlotChange.AdvanceLogical.class::isInstance)
                        .map(SlotChange.AdvanceLogical.class::cast)
                        .toList());
        for (SlotChange change : changes) {
            if (creates(change) && System.nanoTime() - fullUntilNanos < 0) {
                continue;
            }
            try {
                connection.ask(server.get(), STATEMENT_LIMIT, jdbc -> apply(jdbc, change));
                LOG.atDebug().addKeyValue("action", change).log("slot changed");
            } catch (SQLException e) {
                if (NO_PLACE.equals(e.getSQLState())) {
                    isFull(changes);
                    continue;
                }
                LOG.atWarn()
                        .addKeyValue("action", change)
                        .addKeyValue("error", e.getMessage())
                        .log("slot can't be changed; trying again in the next loop iteration");
                if (Heartbeat.broken(e)) {
                    return;
                }
            }
        }
        verify(
                server.get(),
                changes.stream()
                        .filter(SlotChange.Verify.class::isInstance)
                        .map(SlotChange.Verify.class::cast)
                        .toList());
        dropBlocking(
                server.get(),
                changes.stream()
                        .filter(SlotChange.DropIfBlocking.class::isInstance)
                        .map(SlotChange.DropIfBlocking.class::cast)
                        .toList());
    }

    private void dropBlocking(ProcessIdentity server, List<SlotChange.DropIfBlocking> slots) {
        if (slots.isEmpty()) {
            return;
        }
        try (Connection primary =
                PgConnections.open(
                        SlotCopier.target(installation, slots.getFirst().primary()),
                        PRIMARY_LIMIT)) {
            List<String> synchronised = Sql.column(primary, WITH_FAILOVER);
            for (SlotChange.DropIfBlocking slot : slots) {
                if (synchronised.contains(slot.name())) {
                    LOG.atInfo()
                            .addKeyValue("slot", slot.name())
                            .log(
                                    "dropping this standby's slot, so that PostgreSQL can synchronise the primary's failover slot of that name");
                    connection.ask(
                            server, STATEMENT_LIMIT, jdbc -> Sql.exists(jdbc, DROP, slot.name()));
                }
            }
            blockingUnknown = false;
        } catch (SQLException e) {
            LOG.atLevel(blockingUnknown ? Level.DEBUG : Level.WARN)
                    .addKeyValue("error", e.getMessage())
                    .log(
                            "can't check whether a slot blocks PostgreSQL's slot synchronisation; trying again in each loop iteration");
            blockingUnknown = true;
        }
    }

    private static boolean creates(SlotChange change) {
        return change instanceof SlotChange.Create
                || change instanceof SlotChange.CreateLogical
                || change instanceof SlotChange.CreatePlaceholder;
    }

    /**
     * PostgreSQL logs each refusal, and slots are rarely freed, so the agent doesn't retry in each
     * loop iteration.
     */
    private void isFull(List<SlotChange> changes) {
        fullUntilNanos = System.nanoTime() + FULL_PAUSE.toNanos();
        SortedSet<String> missing =
                changes.stream()
                        .filter(SlotReconciler::creates)
                        .map(SlotChange::name)
                        .collect(Collectors.toCollection(TreeSet::new));
        if (!missing.equals(withoutPlace)) {
            withoutPlace = missing;
            LOG.atError()
                    .addKeyValue("count", missing.size())
                    .addKeyValue("first", missing.first())
                    .log(
                            "replication slots can't be created, since max_replication_slots is reached: raise it, or"
                                    + " list fewer in \"slots\"");
        }
    }

    /** Last, as it waits for the primary, which may be gone. */
    private void verify(ProcessIdentity server, List<SlotChange.Verify> slots) {
        if (slots.isEmpty()) {
            readiness.forget();
            return;
        }
        try {
            connection.ask(
                    server,
                    STATEMENT_LIMIT,
                    jdbc -> {
                        readiness.verify(server, slots, jdbc);
                        return true;
                    });
            comparisonFails = false;
        } catch (SQLException e) {
            // once: the primary may be gone for long
            LOG.atLevel(comparisonFails ? Level.DEBUG : Level.WARN)
                    .addKeyValue("slots", readiness.ready().keySet())
                    .addKeyValue("error", e.getMessage())
                    .log(
                            "logical slots can't be compared with the primary's; trying again in each loop iteration");
            comparisonFails = true;
        }
    }

    private boolean apply(Connection jdbc, SlotChange change) throws SQLException {
        return switch (change) {
            case SlotChange.Create(String name) -> Sql.exists(jdbc, CREATE, name, true, name);
            case SlotChange.CreatePlaceholder(String name) -> createPlaceholder(jdbc, name);
            case SlotChange.Drop(String name) -> drop(jdbc, name);
            case SlotChange.Advance(String name, var to) ->
                    Sql.exists(jdbc, ADVANCE, to.toString(), name, to.toString());
            case SlotChange.CreateLogical logical -> createLogical(logical);
            case SlotChange.AdvanceLogical _ -> true; // runs beside
            case SlotChange.Verify _, SlotChange.DropIfBlocking _ ->
                    true; // all at once, afterwards
            case SlotChange.Lost(String name, var confirmed, var now) -> {
                if (skipped.add(name + confirmed)) {
                    LOG.atError()
                            .addKeyValue("slot", name)
                            .addKeyValue("confirmed", confirmed)
                            .addKeyValue("lsn", now)
                            .log(
                                    "logical slot is lost: its consumer has the changes up to \"confirmed\", and a new"
                                            + " slot would begin at \"lsn\". Copy the consumer's data again. For a new slot,"
                                            + " remove it from \"slots\" and add it back, or drop an unlisted one with pg_drop_replication_slot");
                }
                yield false;
            }
            case SlotChange.Report(String name, String why) -> {
                if (skipped.add(name + why)) {
                    LOG.atError()
                            .addKeyValue("slot", name)
                            .addKeyValue("reason", why)
                            .log("replication slot needs attention");
                }
                yield false;
            }
            case SlotChange.Skip(String name, String why) -> {
                if (skipped.add(name + why)) {
                    LOG.atError()
                            .addKeyValue("slot", name)
                            .addKeyValue("reason", why)
                            .log("replication slot can't be managed; skipping it");
                }
                yield false;
            }
        };
    }

    private boolean createPlaceholder(Connection jdbc, String name) throws SQLException {
        if (!Sql.exists(jdbc, CREATE, name, false, name)) {
            return false;
        }
        try {
            SlotMarkFile.write(installation.dataDir(), name, Mark.PLACEHOLDER);
        } catch (IOException e) {
            throw new SQLException("the placeholder can't be marked: " + e, e);
        }
        return true;
    }

    /** Logs the reason, for an operator who misses the slot. */
    private static boolean drop(Connection jdbc, String name) throws SQLException {
        if (!Sql.exists(jdbc, DROP, name)) {
            return false;
        }
        LOG.atInfo()
                .addKeyValue("slot", name)
                .log(
                        "replication slot dropped: its member, its entry in \"slots\" or its original on the primary is gone, it was lost, or it was a copy that kept too much WAL");
        return true;
    }

    /**
     * Waits for running transactions, so it uses a separate connection with its own statement
     * limit.
     */
    private boolean createLogical(SlotChange.CreateLogical slot) throws SQLException {
        try (Connection jdbc =
                PgConnections.open(
                        PgConnections.Target.local(installation.config(), "slots")
                                .to(slot.database()),
                        STATEMENT_LIMIT)) {
            return Sql.exists(jdbc, CREATE_LOGICAL, slot.name(), slot.plugin(), slot.name());
        }
    }

    /** Runs in the background, separately for each slot, because decoding can take long. */
    private void advance(List<SlotChange.AdvanceLogical> slots) {
        for (SlotChange.AdvanceLogical slot : slots) {
            if (advancing.size() >= ADVANCED_AT_ONCE || !advancing.add(slot.name())) {
                continue;
            }
            Background.virtual("advance-logical-slot")
                    .run(() -> advance(slot))
                    .onFailure(failure ->
                            LOG.atError()
                                    .addKeyValue("slot", slot.name())
                                    .setCause(failure)
                                    .log("can't advance a logical slot; trying again"))
                    .onComplete(_ -> advancing.remove(slot.name()));
        }
    }

    private void advance(SlotChange.AdvanceLogical slot) {
        try (Connection jdbc =
                PgConnections.open(
                        PgConnections.Target.local(installation.config(), "slots")
                                .to(slot.database()),
                        Duration.ZERO)) {
            try {
                Sql.exists(
                        jdbc,
                        ADVANCE_LOGICAL,
                        slot.to().toString(),
                        slot.name(),
                        slot.to().toString());
            } catch (SQLException e) {
                if (!USELESS.contains(String.valueOf(e.getSQLState()))) {
                    throw e;
                }
                LOG.atWarn()
                        .addKeyValue("slot", slot.name())
                        .addKeyValue("error", e.getMessage())
                        .log("logical slot can't be advanced here; it is dropped and copied again");
                Sql.exists(jdbc, DROP, slot.name());
            }
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("slot", slot.name())
                    .addKeyValue("error", e.getMessage())
                    .log("logical slot can't be advanced; trying again in the next loop iteration");
        }
    }
}
