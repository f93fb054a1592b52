package io.kumki.agent.features.health;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.ha.model.LocalServer.Slot;
import io.kumki.ha.model.PermanentSlot;
import io.kumki.ha.model.Self.SlotPolicy;
import io.kumki.health.Finding;
import io.kumki.health.Finding.Check;
import io.kumki.health.UnloggedTables;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/** What only the primary has, so that a change of leader loses it. Calls block. */
final class Losses {

    private static final Duration SQL_LIMIT = Duration.ofSeconds(2);

    /**
     * Without those of a table's or a shard's copy. The last column says whether PostgreSQL should
     * copy it itself.
     */
    private static final String LOGICAL_SLOTS =
            """
            SELECT slot_name, database, plugin, to_jsonb(s) ->> 'failover' = 'true' FROM pg_replication_slots s
            WHERE slot_type = 'logical' AND NOT temporary AND slot_name !~ '^(pg_[0-9]+_sync_|citus_shard_)'
            ORDER BY 1
            """;

    private Losses() {}

    static List<Finding> ofUnloggedTables(Connection primary, PostgresConfig config)
            throws SQLException {
        List<String> databases = Sql.column(primary, UnloggedTables.DATABASES);
        if (databases.isEmpty()) {
            return List.of();
        }
        String tables =
                UnloggedTables.described(
                        databases,
                        database -> {
                            try (Connection inside =
                                    PgConnections.open(
                                            Target.local(config, "health").to(database),
                                            SQL_LIMIT)) {
                                return Sql.value(inside, UnloggedTables.NAMES).orElse("");
                            }
                        });
        String problem = "a change of leader or a restore empties the unlogged tables";
        return List.of(
                Check.standbys
                        .note(problem + ": " + tables, UnloggedTables.REMEDY + ".")
                        .withCode(UnloggedTables.CODE)
                        .openly(problem));
    }

    /** The database of each. */
    static Map<String, String> logicalSlots(Connection primary) throws SQLException {
        Map<String, String> slots = new TreeMap<>();
        Sql.rows(
                        primary,
                        row -> Map.entry(row.getString(1), row.getString(2)),
                        "SELECT slot_name, database FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT temporary")
                .forEach(slot -> slots.put(slot.getKey(), slot.getValue()));
        return slots;
    }

    /**
     * A slot in {@code ignore_slots} is known to the operator, so it is only a note.
     *
     * @param copies the slots of which a standby that may lead has a lasting copy. It is asked only
     *     if there is an unlisted slot
     */
    static List<Finding> ofSlots(
            Connection primary, SlotPolicy policy, Supplier<List<String>> copies)
            throws SQLException {
        List<Slot> unlisted =
                Sql.rows(primary, Losses::slot, LOGICAL_SLOTS).stream()
                        .filter(slot ->
                                !policy.used()
                                        || !(policy.permanent().get(slot.name())
                                                instanceof PermanentSlot.Logical))
                        .toList();
        List<String> copied = unlisted.isEmpty() ? List.of() : copies.get();
        return unlisted.stream()
                .filter(slot -> !copied.contains(slot.name()) || isNeverCopied(slot, policy))
                .map(slot -> loss(slot, policy))
                .toList();
    }

    private static Slot slot(ResultSet row) throws SQLException {
        return new Slot(
                row.getString(1),
                true,
                row.getString(2),
                row.getString(3),
                false,
                Lsn.ZERO,
                Lsn.ZERO,
                false,
                "",
                row.getBoolean(4) ? Slot.Sync.FAILOVER : Slot.Sync.NONE,
                Slot.Mark.NONE);
    }

    /** A standby's slot of that name is then left from its time as the primary. */
    private static boolean isNeverCopied(Slot slot, SlotPolicy policy) {
        return slot.sync() == Slot.Sync.NONE && (!policy.used() || isIgnored(slot, policy));
    }

    private static boolean isIgnored(Slot slot, SlotPolicy policy) {
        return policy.ignored().stream().anyMatch(entry -> entry.matches(slot));
    }

    private static Finding loss(Slot slot, SlotPolicy policy) {
        String problem =
                "a change of leader loses the logical slot "
                        + slot.name()
                        + ", so its consumer would need a new copy of the data";
        String remedy = remedy(slot, policy);
        return (isIgnored(slot, policy)
                        ? Check.slots.note(problem, remedy)
                        : Check.slots.warning(problem, remedy))
                .openly("a change of leader loses a logical slot");
    }

    private static String remedy(Slot slot, SlotPolicy policy) {
        if (slot.sync() == Slot.Sync.FAILOVER) {
            return "No standby shows it as synced. Set sync_replication_slots and hot_standby_feedback to on, and let its consumer advance.";
        }
        if (!policy.used()) {
            return "To keep it, set postgresql.use_slots to true.";
        }
        return isIgnored(slot, policy)
                ? "To keep it, remove its entry from ignore_slots."
                : "No standby has copied it yet. If that takes over two minutes, their logs say why.";
    }
}
