package io.kumki.agent.features.upgrade;

import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.time.Deadline;
import io.kumki.common.sql.Sql;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The primary's replication slots, which the new version must have before a client writes. A
 * consumer's slot is never advanced past a change. Calls block.
 */
record CarriedSlots(int major, List<Slot> slots) {
    /** From this version on, pg_upgrade checks and carries logical slots itself. */
    private static final int CARRIES_LOGICAL = 17;

    /** Most consumers confirm every 10 s. */
    private static final Duration CONSUMER_LIMIT = Duration.ofSeconds(25);

    /** As a position in SQL: the end of the WAL. */
    private static final String END = "NULL";

    private static final Duration STEP = Duration.ofMillis(100);

    /**
     * @param plugin empty for a physical slot
     */
    record Slot(
            String name,
            String plugin,
            String database,
            String confirmed,
            boolean active,
            boolean twoPhase) {
        boolean logical() {
            return !plugin.isEmpty();
        }
    }

    /**
     * Leaves out PostgreSQL's own slot for the conflicts of subscriptions, which pg_upgrade
     * carries.
     */
    static CarriedSlots read(Queries server, int major) throws SQLException {
        return new CarriedSlots(
                major,
                server
                        .rows(
                                "SELECT slot_name, plugin, database, confirmed_flush_lsn, active::text, to_jsonb(s)->>'two_phase' FROM pg_replication_slots s WHERE NOT temporary AND slot_name <> 'pg_conflict_detection'")
                        .stream()
                        .map(row ->
                                new Slot(
                                        row.get(0),
                                        row.get(1),
                                        row.get(2),
                                        row.get(3),
                                        row.get(4).equals("true"),
                                        row.get(5).equals("true")))
                        .toList());
    }

    /** Waits until the consumers have confirmed all changes. */
    static CarriedSlots drained(Queries server, int major, Cancellation cancellation)
            throws IOException, SQLException, InterruptedException {
        Deadline deadline = Deadline.in(CONSUMER_LIMIT);
        // The shutdown waits for connected consumers, but older versions don't save the position
        // that they confirm then. There, they must confirm everything before the shutdown.
        String until =
                major < CARRIES_LOGICAL
                        ? END
                        : Sql.literal(
                                server.column("SELECT pg_current_wal_flush_lsn()").getFirst());
        while (true) {
            CarriedSlots now = read(server, major);
            Optional<String> behind = now.unconsumed(server, _ -> true, until);
            if (behind.isEmpty()) {
                return now;
            }
            if (deadline.passed() || cancellation.cancelled()) {
                throw new IOException(behind.get());
            }
            deadline.pause(STEP);
        }
    }

    /** Describes the first of these logical slots that has changes after its confirmed position. */
    Optional<String> unconsumed(Queries server, Predicate<Slot> which) throws SQLException {
        return unconsumed(server, which, END);
    }

    private Optional<String> unconsumed(Queries server, Predicate<Slot> which, String until)
            throws SQLException {
        for (Slot slot : slots) {
            if (slot.logical() && which.test(slot) && hasChanges(server, slot, until)) {
                return Optional.of(
                        "the logical slot "
                                + slot.name
                                + " has changes that its consumer hasn't confirmed, and the upgrade would lose them. Let the consumer catch up, and stop the writes that bypass the poolers; or drop the slot");
            }
        }
        return Optional.empty();
    }

    /** Decodes a copy, because the slot's own plugin may need options. */
    private static boolean hasChanges(Queries server, Slot slot, String until) throws SQLException {
        try (Connection connection = server.in(slot.database).connect()) {
            // each decoding would log six lines
            Sql.execute(connection, "SELECT set_config('log_min_messages', 'fatal', false)");
            // the operator's list may lack this plugin
            Sql.execute(
                    connection,
                    "SELECT set_config(name, 'test_decoding', false) FROM pg_settings WHERE name = 'output_plugin_libraries'");
            Sql.execute(
                    connection,
                    "SELECT pg_copy_logical_replication_slot("
                            + Sql.literal(slot.name)
                            + ", 'kumki_upgrade', true, 'test_decoding')");
            Sql.execute(
                    connection,
                    "SELECT pg_replication_slot_advance(slot_name, greatest(confirmed_flush_lsn, "
                            + Sql.literal(slot.confirmed)
                            + ")) FROM pg_replication_slots WHERE slot_name = 'kumki_upgrade'");
            boolean found =
                    Sql.exists(
                            connection,
                            "SELECT 1 FROM pg_logical_slot_peek_binary_changes('kumki_upgrade', "
                                    + until
                                    + ", 1, 'skip-empty-xacts', 'on') LIMIT 1");
            Sql.execute(connection, "SELECT pg_drop_replication_slot('kumki_upgrade')");
            return found;
        }
    }

    /** After the stop, because clients that bypass the poolers can write until then. */
    void verifyDrained(Sandbox sandbox, Path old) throws IOException, SQLException {
        Predicate<Slot> unproven =
                slot -> slot.logical() && (major < CARRIES_LOGICAL || !slot.active);
        if (slots.stream().anyMatch(unproven)) {
            sandbox.visit(old, List.of("-b"), server -> finishDraining(server, unproven));
        }
    }

    /**
     * Fails if one of these slots has changes. Otherwise moves it to the end of the WAL, because
     * pg_upgrade also refuses transactions without a change, such as autovacuum's ANALYZE.
     *
     * @param server one that no client can reach
     */
    void finishDraining(Queries server, Predicate<Slot> which) throws IOException, SQLException {
        Optional<String> behind = unconsumed(server, which);
        if (behind.isPresent()) {
            throw new IOException(behind.get());
        }
        for (Slot slot : slots) {
            // The copy that was decoded shows no prepared transaction, but a two-phase consumer
            // needs it.
            if (major >= CARRIES_LOGICAL && slot.logical() && !slot.twoPhase && which.test(slot)) {
                server.in(slot.database)
                        .execute(
                                "SELECT pg_replication_slot_advance("
                                        + Sql.literal(slot.name)
                                        + ", pg_current_wal_flush_lsn())");
            }
        }
    }

    /** In binary upgrade mode, the server leaves the linked files alone. */
    void create(Sandbox sandbox, Path upgraded) throws IOException, SQLException {
        if (slots.isEmpty()) {
            return;
        }
        sandbox.visit(
                upgraded,
                List.of("-b"),
                server -> {
                    for (Slot slot : slots) {
                        String name = Sql.literal(slot.name);
                        if (!slot.logical()) {
                            server.execute(
                                    "SELECT pg_create_physical_replication_slot("
                                            + name
                                            + ", true)");
                        } else if (major < CARRIES_LOGICAL) {
                            server.in(slot.database)
                                    .execute(
                                            "SELECT pg_create_logical_replication_slot("
                                                    + name
                                                    + ", "
                                                    + Sql.literal(slot.plugin)
                                                    + ", false, "
                                                    + slot.twoPhase
                                                    + ")");
                        }
                    }
                });
    }
}
