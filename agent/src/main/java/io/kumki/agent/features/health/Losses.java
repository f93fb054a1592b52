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
     * @param synced the slots of which a standby that may lead has a lasting copy. It is asked only
     *     if there is a failover slot
     */
    static List<Finding> ofSlots(
            Connection primary, SlotPolicy policy, Supplier<List<String>> synced)
            throws SQLException {
        List<String> failover =
                Sql.column(
                        primary,
                        "SELECT name FROM ("
                                + LOGICAL_SLOTS
                                + ") s (name, database, plugin, failover) WHERE failover");
        List<String> copied = failover.isEmpty() ? List.of() : synced.get();
        return Sql.rows(
                        primary,
                        row ->
                                new Slot(
                                        row.getString(1),
                                        true,
                                        row.getString(2),
                                        row.getString(3),
                                        false,
                                        Lsn.ZERO,
                                        Lsn.ZERO,
                                        false,
                                        "",
                                        Slot.Sync.NONE),
                        LOGICAL_SLOTS)
                .stream()
                .filter(slot -> !copied.contains(slot.name()))
                .filter(slot ->
                        !policy.used()
                                || !(policy.permanent().get(slot.name())
                                        instanceof PermanentSlot.Logical))
                .map(slot -> {
                    String problem =
                            "a change of leader loses the logical slot "
                                    + slot.name()
                                    + ", so its consumer would miss changes";
                    String remedy =
                            failover.contains(slot.name())
                                    ? "No standby shows it as synced. Set sync_replication_slots and hot_standby_feedback to on, and let its consumer advance."
                                    : policy.used()
                                            ? "To keep it, run kumkictl edit-config -s 'slots.%s={type: logical, database: %s, plugin: %s}'."
                                                    .formatted(
                                                            slot.name(),
                                                            inYaml(slot.database()),
                                                            inYaml(slot.plugin()))
                                            : "To keep it, set postgresql.use_slots to true, and list it in slots.";
                    return (policy.ignored().stream().anyMatch(entry -> entry.matches(slot))
                                    ? Check.slots.note(problem, remedy)
                                    : Check.slots.warning(problem, remedy))
                            .openly("a change of leader loses a logical slot");
                })
                .toList();
    }

    /** Quotes a name for YAML that stands within the single quotes of a shell. */
    private static String inYaml(String name) {
        return '"' + name.replace("\\", "\\\\").replace("\"", "\\\"").replace("'", "\\x27") + '"';
    }
}
